using System.Collections.Concurrent;
using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Assertions.Store;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class RangeSyncerTests
{
    /// <summary>Else it would never be compared again, and the node would ask others for ever before it answers.</summary>
    [Fact]
    public async Task A_range_whose_comparison_failed_inside_is_told_of_and_compared_again()
    {
        var (clock, faults, asked) = (new FakeClock(), new ConcurrentQueue<Exception>(), 0);
        using var service = LoneService.Open(clock, self: Member(1));
        using var cluster = new SilentCluster(service, () => MapOf(new RangeCluster(2, [1, 2]), 1), clock);
        var sides = new SyncSides(
            new SyncTurns(Member(1), clock), service.AnswerAsync,
            (_, request, _) => Interlocked.Increment(ref asked) <= 2 ? throw new InvalidOperationException("a mistake of ours") : service.AnswerAsync(request));

        await using (new RangeSyncer(cluster.View, service.Ranges, sides, new Prng(1), clock, (_, _, _) => { }, faults.Enqueue))
        {
            await Eventually.True("every range is compared", () =>
            {
                clock.Advance(TimeSpan.FromMilliseconds(100));
                return cluster.View.AnswersAlone;
            }, TimeSpan.FromSeconds(20));
        }

        Assert.Equal(["a mistake of ours", "a mistake of ours"], faults.Select(fault => fault.Message));
    }

    [Fact]
    public async Task A_wiped_owner_reports_its_copy_and_answers_nothing_alone_until_it_has_it()
    {
        var (clock, ranges, isCut) = (new FakeClock(), new RangeCluster(2, [1, 2]), true);
        using var wiped = LoneService.Open(clock, self: Member(1));
        using var full = LoneService.Open(clock, self: Member(2));
        await using var peer = await PolledNode.StartAsync(MapOf(ranges, 2).Ownership);
        using var cluster = new SilentCluster(wiped, () => MapOf(ranges, 1), clock, polled: peer.Address);
        await full.Pump.PostAsync([.. Enumerable.Range(0, 2000).Select(i => StoreWorld.Claim($"s/{i}", "p", "v", 1))]);
        full.Ranges.Follow(cluster.View.Map.Ranges);
        full.Ranges.Build();
        var sides =
            new SyncSides(new SyncTurns(Member(1), clock), wiped.AnswerAsync, (_, request, _) => AskAsync(request));
        await using var syncer = new RangeSyncer(
            cluster.View, wiped.Ranges, sides, new Prng(1), clock, (_, _, _) => { }, fault => throw fault);
        Assert.NotNull(syncer.Progress);

        var ticks = 0;
        await PassAsync(
            "the copy is stuck", () => ++ticks > 100 && syncer.Progress?.Obstacle?.Contains("cut off") == true);
        Assert.StartsWith("copying", syncer.Progress!.Step);
        Assert.False(cluster.View.AnswersAlone);

        Volatile.Write(ref isCut, false);
        await PassAsync("the copy is complete", () => syncer.Progress is null && cluster.View.AnswersAlone);
        Assert.Equal(2000, wiped.Counts.Claims);

        Task<SyncAnswer> AskAsync(SyncRequest request) => request is SyncRequest.ScanRecords && Volatile.Read(ref isCut)
            ? Task.FromResult<SyncAnswer>(new SyncAnswer.Refused("cut off"))
            : full.AnswerAsync(request);

        Task PassAsync(string phase, Func<bool> isSo) => Eventually.True(phase, () =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            return isSo();
        }, TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task Ranges_are_copied_while_their_promotions_wait_for_a_raft_leader()
    {
        var (ranges, proposed) = (new RangeCluster(2, [2], [2], [2], [2], [2], [2]), 0);
        foreach (var range in ranges.Map.Ranges.ToList())
        {
            ranges.Move(range.Id, 1, 2);
        }

        using var joining = LoneService.Open(TimeProvider.System, self: Member(1));
        using var full = LoneService.Open(TimeProvider.System, self: Member(2));
        await using var peer = await PolledNode.StartAsync(MapOf(ranges, 2).Ownership);
        using var cluster = new SilentCluster(joining, () => MapOf(ranges, 1), new FakeClock(), async (_, ended) =>
        {
            Interlocked.Increment(ref proposed);
            await new TaskCompletionSource().Task.WaitAsync(ended);
            return CommandResult.Ok;
        }, peer.Address);
        await full.Pump.PostAsync([.. Enumerable.Range(0, 200).Select(i => StoreWorld.Claim($"s/{i}", "p", "v", 1))]);
        full.Ranges.Follow(cluster.View.Map.Ranges);
        full.Ranges.Build();
        var sides = new SyncSides(
            new SyncTurns(Member(1), TimeProvider.System), joining.AnswerAsync,
            (_, request, _) => full.AnswerAsync(request));

        await using var syncer = new RangeSyncer(
            cluster.View, joining.Ranges, sides, new Prng(1), TimeProvider.System, (_, _, _) => { }, _ => { });

        await Eventually.True("every range is proposed", () => Volatile.Read(ref proposed) == 6, TimeSpan.FromSeconds(60));
        Assert.Equal(200, joining.Counts.Claims);
    }
}
