using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Hosting;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

public sealed class ReplicationTests
{
    private const int MiB = 1 << 20;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_join_from_a_snapshot_leave_and_are_replaced()
    {
        await using var members = new Members();
        var all = await Task.WhenAll(Enumerable.Range(0, 3).Select(i => members.StartAsync(i, Journal.Add)));
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => all[i % 3].AppendAsync('a', MiB)));
        var rejected = await Assert.ThrowsAsync<InvalidOperationException>(() => all[1].AppendAsync('x', bytes: 0));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => all[1].AppendAsync('x', MiB + 1));
        var text = new string('a', 20);

        var fourth = await members.StartAsync(3, Journal.Add, "Bootstrap=false");
        Assert.Equal(text + "b", await fourth.AppendAsync('b'));
        await all[0].Get<IReplicated<Journal>>().LeaveAsync(Cancellation);
        await Assert.ThrowsAsync<InvalidOperationException>(() => all[0].AppendAsync('x'));
        await all[0].StopAsync();
        await VotersAsync(all[1], 3);

        await all[1].StopAsync();
        Directory.Delete($"{members.Folder}/1", recursive: true);
        var successor = await members.StartAsync(1, Journal.Add);
        Assert.Equal(text + "bc", await successor.AppendAsync('c'));
        await Task.WhenAny(new[] { all[2], fourth, successor }.Select(
            member => member.LogsAsync($"removing 127.0.0.1:{members.Ports[1] + 1}"))).Unwrap();
        await all[2].StopAsync();

        Assert.Equal(text + "bcd", await fourth.AppendAsync('d'));
        Assert.Equal("The state machine rejected the command: it is empty", rejected.Message);
    }

    [Fact]
    public async Task Without_enough_nodes_a_request_times_out_and_says_why()
    {
        await using var members = new Members();
        var alone = await members.StartAsync(0, Journal.Add, "RequestTimeout=00:00:01");
        var joiner = await members.StartAsync(3, Journal.Add, "Seeds=", "Voters=1", "Bootstrap=false");
        var waiting = joiner.AppendAsync('a');

        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => alone.AppendAsync('a'));
        await Assert.ThrowsAsync<TimeoutException>(alone.ReadAsync);
        Assert.EndsWith("It may not found one", await joiner.HealthAsync());
        await joiner.StopAsync();

        Assert.EndsWith("sees 0 others. Founding one takes 3 nodes.", timeout.Message);
        Assert.Contains("has stopped", (await Assert.ThrowsAsync<TimeoutException>(() => waiting)).Message);
    }

    [Fact]
    public async Task A_directory_or_port_that_cannot_be_used_stops_the_start()
    {
        await using var members = new Members();
        var first = await members.StartAsync(0, Journal.Add, "Voters=1");
        Assert.Equal("a", await first.AppendAsync('a'));
        await RefusedAsync("in use", 1, $"DataDir={members.Folder}/0");
        await RefusedAsync("Change Port", 1, $"Port={members.Ports[0]}");
        var last = await Assert.ThrowsAsync<InvalidOperationException>(
            () => first.Get<IReplicated<Journal>>().LeaveAsync(Cancellation));
        await first.StopAsync();

        await RefusedAsync("belongs to the cluster 'default'", 0, "Name=other");
        Directory.Move($"{members.Folder}/0/raft", $"{members.Folder}/aside");
        await RefusedAsync("Raft log in 'raft' is missing", 0);
        Directory.Move($"{members.Folder}/aside", $"{members.Folder}/0/raft");
        File.Move($"{members.Folder}/0/member", $"{members.Folder}/aside");
        await RefusedAsync("'member' is missing", 0);
        File.Move($"{members.Folder}/aside", $"{members.Folder}/0/member");

        Assert.Equal("a", await (await members.StartAsync(0, Journal.Add, "Voters=1")).ReadAsync());
        Assert.StartsWith("The last member cannot leave", last.Message);

        async Task RefusedAsync(string message, int index, params string[] settings) => Assert.Contains(
            message,
            (await Assert.ThrowsAsync<IOException>(() => members.StartAsync(index, Journal.Add, settings))).Message);
    }

    [Fact]
    public async Task A_state_machine_that_cannot_make_a_snapshot_stops_its_host()
    {
        await using var members = new Members();
        var member = await members.StartAsync(0, Journal.Add, "Voters=1");
        var stopping = new TaskCompletionSource();
        member.Get<IHostApplicationLifetime>().ApplicationStopping.Register(stopping.SetResult);

        // The proposals are made while the state machine is busy, so that they are open when the snapshot fails.
        member.Hooks.Close("read");
        var read = member.Get<IReplicated<Journal>>().ReadAsync(_ => member.Hooks.Pass("read"), Cancellation);
        await member.Hooks.ReachedAsync();
        var appends = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => member.AppendAsync('!', MiB)));
        member.Hooks.Open();
        await read;
        await Assert.ThrowsAsync<TimeoutException>(() => appends);

        await stopping.Task.WaitAsync(SeededNodes.Deadline, Cancellation);
        Assert.Equal("Unhealthy: Raft has failed: The state machine failed: no snapshot", await member.HealthAsync());
    }

    [Fact]
    public async Task A_leader_service_is_run_again_after_a_failure_and_cancelled_without_a_majority()
    {
        await using var members = new Members();
        var all = await Task.WhenAll(Enumerable.Range(0, 3).Select(
            i => members.StartAsync(i, cluster => cluster.AddLeaderService<Moody>(), "ElectionTimeout=00:00:02")));

        var leader = await await Task.WhenAny(all.Select(async member =>
        {
            await member.LogsAsync("Moody runs");
            return member;
        }));
        await Task.WhenAll(all.Except([leader]).Select(member => member.StopAsync()));

        await leader.LogsAsync("Moody was cancelled");
        Assert.True(Moody.Runs > 1);
    }

    private static Task VotersAsync(Member member, long expected) => Eventually.Equals(
        "trefoil.raft.voters", $"{expected}", () => Task.FromResult($"{member.Gauge("trefoil.raft.voters")}"),
        SeededNodes.Deadline);

    /// <summary>Its first run fails.</summary>
    private sealed class Moody(ILogger<Moody> log) : ILeaderService
    {
        private static int _runs;

        public static int Runs => _runs;

        public async Task RunAsync(long fencingToken, CancellationToken cancellationToken)
        {
            Assert.True(Interlocked.Increment(ref _runs) > 1);
            log.Log(LogLevel.Information, default, "Moody runs", null, (text, _) => text);
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            log.Log(LogLevel.Information, default, "Moody was cancelled", null, (text, _) => text);
        }
    }
}
