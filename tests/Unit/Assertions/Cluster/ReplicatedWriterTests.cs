using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Node 1 writes; the others do as a test says.</summary>
public sealed class ReplicatedWriterTests : IDisposable
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);
    private readonly AssertionService _service = LoneService.Open(TimeProvider.System);
    private readonly BarrierDriver _barriers = NodeBarriers.Of(RangeKind.Assertions, () => Ownership.None, _ => null);
    private readonly List<(NodeId Node, int Records)> _sent = [];

    public void Dispose()
    {
        _barriers.Dispose();
        _service.Dispose();
    }

    [Fact]
    public async Task A_quorum_is_this_node_and_the_first_other_owner()
    {
        var never = new TaskCompletionSource<bool>();
        var write = WriteTo(new RangeCluster(3, [1, 2, 3]), out var map);

        var outcome = await Writer(node => node == Member(2) ? never.Task : Task.FromResult(true)).WriteAsync(map, AckLevel.Quorum, [write], Long, TestContext.Current.CancellationToken);

        Assert.True(outcome.IsEnough);
        Assert.Equal([Member(1), Member(3)], write.Copies);
        Assert.Equal([(Member(2), 1), (Member(3), 1)], _sent);
    }

    [Fact]
    public async Task For_an_owner_that_does_not_take_it_another_member_keeps_a_copy()
    {
        var write = WriteTo(new RangeCluster(4, [1, 2]), out var map);

        var outcome = await Writer(node => Task.FromResult(node == Member(4))).WriteAsync(map, AckLevel.Quorum, [write], Long, TestContext.Current.CancellationToken);

        Assert.True(outcome.IsEnough);
        Assert.Equal([Member(1), Member(4)], write.Copies);
        Assert.Equal([Member(2), Member(3), Member(4)], _sent.Select(sent => sent.Node));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_slow_owner_causes_a_hint_and_whichever_copy_is_durable_first_counts(int first)
    {
        var write = WriteTo(new RangeCluster(3, [1, 2]), out var map);
        var answers = map.Peers.ToDictionary(peer => peer.Id, _ => new TaskCompletionSource<bool>());
        var hinted = new TaskCompletionSource<NodeId>();
        var clock = new FakeClock();
        var writer = new ReplicatedWriter(_service, _barriers, async (copy, _) =>
        {
            if (copy.To.Id == Member(3))
            {
                hinted.SetResult(copy.HintFor);
            }

            return await answers[copy.To.Id].Task ? 0 : null;
        }, NoNewerMap, clock);

        var writing = writer.WriteAsync(map, AckLevel.Quorum, [write], Long, TestContext.Current.CancellationToken);
        await Eventually.True("the write waits", () => clock.HasTimerIn(TimeSpan.FromSeconds(1.5)), Long);
        Assert.False(hinted.Task.IsCompleted);
        clock.Advance(TimeSpan.FromSeconds(1.5));
        Assert.Equal(Member(2), await hinted.Task.WaitAsync(Long, TestContext.Current.CancellationToken));
        answers[Member(first)].SetResult(true);

        Assert.True((await writing).IsEnough);
        Assert.Equal([Member(1), Member(first)], write.Copies);
    }

    [Fact]
    public async Task All_means_the_owners_and_says_so_when_one_does_not_take_it()
    {
        var write = WriteTo(new RangeCluster(3, [1, 2]), out var map);

        var outcome = await Writer(_ => Task.FromResult(false)).WriteAsync(map, AckLevel.All, [write], Long, TestContext.Current.CancellationToken);

        Assert.False(outcome.IsEnough);
        Assert.IsType<PostResult.Stored>(outcome.Result);
        Assert.Equal([Member(1)], write.Copies);
        Assert.Equal([Member(2)], _sent.Select(sent => sent.Node));
    }

    [Fact]
    public async Task Where_nobody_shares_ranges_this_node_is_all_owners()
    {
        var write = WriteTo(new RangeCluster(1), out var map);

        var outcome = await Writer(_ => Task.FromResult(false)).WriteAsync(map, AckLevel.All, [write], Long, TestContext.Current.CancellationToken);

        Assert.True(outcome.IsEnough);
        Assert.Equal([Member(1)], write.Copies);
    }

    [Fact]
    public async Task It_waits_no_longer_than_its_client()
    {
        var write = WriteTo(new RangeCluster(2, [1, 2]), out var map);

        var outcome = await Writer(_ => new TaskCompletionSource<bool>().Task).WriteAsync(map, AckLevel.Quorum, [write], TimeSpan.FromMilliseconds(20), TestContext.Current.CancellationToken);

        Assert.False(outcome.IsEnough);
    }

    [Fact]
    public async Task Each_owner_gets_the_records_of_its_ranges()
    {
        var cluster = new RangeCluster(3, [1, 2, 3]);
        cluster.Split(1, "m");
        cluster.Move(1, 1, 2);
        var (left, right) = (Write(cluster, "a"), Write(cluster, "z"));

        var outcome = await Writer(_ => Task.FromResult(true)).WriteAsync(MapOf(cluster, 1), AckLevel.All, [left, right], Long, TestContext.Current.CancellationToken);

        Assert.True(outcome.IsEnough);
        Assert.Equal([(Member(2), 2), (Member(3), 1)], _sent);
        Assert.Equal([2, 3], [left.Copies.Count, right.Copies.Count]);
    }

    [Fact]
    public async Task What_is_removed_for_all_goes_to_those_too_who_do_not_keep_the_range()
    {
        var cluster = new RangeCluster(3, [1, 2]);
        var write = new RangeWrite(cluster.Map.Find(RangeCluster.Bytes("a")), (clock, records) => records.Add(new Trefoil.Assertions.Records.Record.Redaction(Claim("a", "p", "1", 1).Id, clock()))) { IsForAll = true };

        await Writer(_ => Task.FromResult(true)).WriteAsync(MapOf(cluster, 1), AckLevel.All, [write], Long, TestContext.Current.CancellationToken);

        Assert.Equal([(Member(2), 1), (Member(3), 1)], _sent);
    }

    [Fact]
    public void Nothing_is_stored_where_the_copies_cannot_be_made()
    {
        var two = new RangeCluster(2, [1, 2]);
        var write = Write(two, "a");

        Assert.False(ReplicatedWriter.CanReach(MapOf(two, 1, dead: 2), AckLevel.Quorum, write));
        Assert.True(ReplicatedWriter.CanReach(MapOf(two, 1, dead: 2), AckLevel.Local, write));
        Assert.True(ReplicatedWriter.CanReach(MapOf(two, 1), AckLevel.Quorum, write));
        var three = new RangeCluster(3, [1, 2]);
        Assert.True(ReplicatedWriter.CanReach(MapOf(three, 1, dead: 2), AckLevel.Quorum, Write(three, "a")));
        Assert.False(ReplicatedWriter.CanReach(MapOf(three, 1, dead: 2), AckLevel.All, Write(three, "a")));
    }

    private static RangeWrite WriteTo(RangeCluster cluster, out ClusterMap map)
    {
        map = MapOf(cluster, 1);
        return Write(cluster, "a");
    }

    private static RangeWrite Write(RangeCluster cluster, string subject) => new(
        cluster.Map.Find(System.Text.Encoding.UTF8.GetBytes(subject)), (clock, records) => records.Add(Claim(subject, "p", "1", clock().PhysicalMs)));

    private static ClusterMap NoNewerMap() => throw new InvalidOperationException("The owners do not change here.");

    private ReplicatedWriter Writer(Func<NodeId, Task<bool>> take) => new(_service, _barriers, async (copy, _) =>
    {
        _sent.Add((copy.To.Id, copy.Records.Count));
        return await take(copy.To.Id) ? 0 : null;
    }, NoNewerMap, TimeProvider.System);
}
