using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>The wall clock of a process jumps, through libfaketime. Its monotonic clocks are left alone.</summary>
[Interop]
public sealed class ClockJumpTests : IDisposable
{
    private readonly WallClocks _clocks = new();

    /// <summary>Within a retention of an hour, unless a clock is an hour fast.</summary>
    private readonly long _pointTime = TimeProvider.System.GetUtcNow().AddMinutes(-30).ToUnixTimeSeconds();

    public static TheoryData<string, string> Jumps => Soak.IsOn
        ? new MatrixTheoryData<string, string>([AckModes.Default, AckModes.Received], ["+1h", "-1h"])
        : new TheoryData<string, string> { { AckModes.Default, "+1h" } };

    public void Dispose() => _clocks.Dispose();

    [Theory]
    [MemberData(nameof(Jumps))]
    [Trait(Soak.Trait, "yes")]
    public async Task A_clock_that_jumps_and_is_corrected_leaves_no_trace(string ack, string offset)
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, AckModes.Flags(ack));
        nodes.All.ForEach(_clocks.Attach);
        var ledger = await FoundAsync(nodes, nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (wrong, right) = (shard[0], shard[1..]);
        Assert.Equal("OK", await wrong.CallAsync("SET", "before", "1", "EX", "1800"));
        await wrong.QueryAsync("CREATE RETENTION POLICY brief ON d DURATION 1h REPLICATION 3");
        await OverwriteAsync(wrong, 1);
        await using (var load = new MachineLoad(ledger, nodes.All))
        {
            await load.AwaitWritesAsync(nodes.All);

            _clocks.Set(wrong, offset);

            Assert.Contains("clock", (await AwaitReadinessAsync(wrong, 503)).Body);
            await load.AwaitWritesAsync(right);
            await load.AwaitKeysAsync(20, wrong);
            Assert.Equal("OK", await wrong.CallAsync("SET", "during", "1", "EX", "1800"));
            await OverwriteAsync(right[0], 2);

            _clocks.Set(wrong, "+0");

            await load.AwaitWritesAsync(nodes.All);
        }

        await AwaitWellAsync(nodes, ledger);
        Assert.Equal("2", await wrong.CallAsync("EXISTS", "before", "during"));
        await OverwriteAsync(wrong, 3);
        await OverwriteAsync(right[1], 4);

        async Task OverwriteAsync(SeededNode node, int value)
        {
            await Eventually.See("a point", "204", () => NodeCalls.PostAsync(
                    $"{node.Influx}/write?db=d&rp=brief&precision=s", $"one v={value} {_pointTime}"),
                answer => answer.Status == 204, Deadline);
            await Task.WhenAll(nodes.All.Select(each => Eventually.See(
                $"the point on {each.Port}", $"{value}", () => each.QueryAsync("SELECT v FROM brief.one"),
                answer => answer.Body.Contains($",{value}]]"), Deadline)));
        }
    }

    [Theory]
    [InlineData("+1h")]
    [InlineData("-1h")]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_node_that_starts_with_a_wrong_clock_recovers_when_it_is_set(string offset)
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        _clocks.Attach(nodes[0]);
        var ledger = await FoundAsync(nodes, nodes.All);
        await nodes[0].StopAsync();
        _clocks.Set(nodes[0], offset);
        await nodes[1].SignalAsync("-STOP"); // a peer that is slow to tell its time
        var starting = StartAsync(nodes[0]);
        await nodes[0].LogsAsync(" keys in ");
        await starting.WaitAsync(TimeSpan.FromSeconds(3), TestContext.Current.CancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await nodes[1].SignalAsync("-CONT");
        await starting;
        await nodes[0].LogsAsync("this node's clock is");

        _clocks.Set(nodes[0], "+0");

        await AwaitWellAsync(nodes, ledger);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_jump_of_all_clocks_is_followed()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes.All.ForEach(_clocks.Attach);
        var ledger = await FoundAsync(nodes, nodes.All);
        Assert.Equal("OK", await nodes[0].CallAsync("SET", "brief", "1", "EX", "1800"));

        nodes.All.ForEach(node => _clocks.Set(node, "+1h"));

        await Eventually.Equals("the expiry", "0", () => nodes[0].CallAsync("EXISTS", "brief"), Deadline);
        await AwaitWellAsync(nodes, ledger);
    }
}
