using Trefoil.Cli.Bench;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Unit.Client;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class BenchTests
{
    private static readonly BenchPlan Plan =
        new("id", Clients: 1, null, Requests: 10, null, null, ReadPercent: 0, 1000, null);

    [Fact]
    public void Percentiles_are_at_most_one_percent_too_high_and_ignore_errors()
    {
        var tally = new Tally();
        Assert.Null(tally.Milliseconds(500));
        Enumerable.Range(1, 1000).ToList().ForEach(ms => tally.Record(TimeSpan.FromMilliseconds(ms), null));
        tally.Record(TimeSpan.FromHours(1), "first");
        tally.Record(TimeSpan.Zero, "second");

        Assert.All([500, 950, 990, 999], perMille =>
            Assert.InRange(tally.Milliseconds(perMille)!.Value, perMille, perMille * 1.01));
        Assert.Equal((1000, 1000, 2, "first"), (tally.Milliseconds(1000), tally.Requests, tally.Errors, tally.FirstError));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(33)]
    [InlineData(100)]
    public void The_share_of_reads_is_exact(int percent) =>
        Assert.Equal(
            percent, Enumerable.Range(0, 100).Count(number => (Plan with { ReadPercent = percent }).IsRead(number)));

    [Theory]
    [InlineData(null, 100)]
    [InlineData(100, 910)] // The tenth request is due at 90 ms and ends at 1000 ms.
    public async Task With_a_rate_latency_includes_the_wait_for_a_free_client(int? rate, int slowestMs)
    {
        var time = new FakeClock();
        var run = new LoadRun(Plan with { Rate = rate }, new SlowWorkload(time), time);

        await run.RunAsync(TestContext.Current.CancellationToken);

        Assert.Equal(
            (10, slowestMs, TimeSpan.FromSeconds(1)), (run.Writes.Requests, run.Writes.Milliseconds(1000), run.Elapsed));
    }

    [Fact]
    public async Task Keys_are_not_written_to_a_node_that_would_evict_others()
    {
        await using var full = new ScriptedNode(_ => "$31\r\nused_memory:900\r\nmaxmemory:1000\r\n");
        await using var node = new ScriptedNode(_ => ScriptedNode.Slots((0, 16383, full.Address)));
        await using var keys =
            new KeyWorkload(Plan, ServerAccess.Plain with { NamedNode = node.Address }, TimeProvider.System);

        var failure = await keys.PrepareAsync(TestContext.Current.CancellationToken);

        Assert.Contains("maxmemory", failure?.Message, StringComparison.Ordinal);
        Assert.Equal(["INFO memory"], full.Heard);
    }

    private sealed class SlowWorkload(FakeClock time) : IWorkload
    {
        public int Nodes => 1;

        public int ItemsOf(bool isRead) => 1;

        public Task<CliFailure?> PrepareAsync(CancellationToken cancellation) => Task.FromResult<CliFailure?>(null);

        public Task<string?> RequestAsync(int client, long number, bool isRead, CancellationToken cancellation)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            return Task.FromResult<string?>(null);
        }

        public Task<string?> CleanUpAsync(CancellationToken cancellation) => Task.FromResult<string?>(null);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
