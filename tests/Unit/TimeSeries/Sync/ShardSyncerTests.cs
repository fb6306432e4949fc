using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>Stores that compare their shards over gRPC.</summary>
public sealed class ShardSyncerTests : IAsyncLifetime
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(30);
    private readonly List<PointsNode> _nodes = [];

    public async ValueTask InitializeAsync()
    {
        for (var number = 1; number <= 3; number++)
        {
            _nodes.Add(await PointsNode.StartAsync(number));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task Two_stores_that_missed_batches_of_each_other_have_the_same_after_a_session_each()
    {
        var random = new Prng(7);
        for (var i = 0; i < 60; i++)
        {
            // Minutes apart, some late, some over others: some fields of a point come from one batch and some from another.
            string[] points = [.. Enumerable.Range(0, 1 + random.Below(20)).Select(_ =>
                $"m{random.Below(2)},host={random.Below(4)} {(random.Chance(0.5) ? "a=1,s=text" : $"b={random.Below(9)}")} {60_000_000_000L * random.Below(300)}")];
            var to = random.Below(3);
            await (to != 0 ? _nodes[0].MergeAsync((ulong)i + 1, points) : Task.CompletedTask);
            await (to != 1 ? _nodes[1].MergeAsync((ulong)i + 1, points) : Task.CompletedTask);
            await _nodes[2].MergeAsync((ulong)i + 1, points);
        }

        var report = await _nodes[0].TakeAsync(_nodes[1]);
        Assert.Null(report.Failure);
        Assert.Equal(2, report.Differing);
        Assert.Null((await _nodes[1].TakeAsync(_nodes[0])).Failure);

        Assert.Equal(_nodes[2].Show(), _nodes[0].Show());
        Assert.Equal(await _nodes[2].DigestAsync(), await _nodes[0].DigestAsync());
        Assert.Equal(await _nodes[2].DigestAsync(), await _nodes[1].DigestAsync());
        Assert.Equal((0, 0), ((await _nodes[0].TakeAsync(_nodes[1])).Differing, (int)(await _nodes[1].TakeAsync(_nodes[2])).Batches));
    }

    [Fact]
    public async Task A_stored_point_that_is_longer_than_a_message_is_copied()
    {
        var random = new Prng(1);
        var text = string.Concat(Enumerable.Range(0, 1 << 19).Select(_ => $"{random.Next():x16}"));
        await _nodes[1].MergeAsync(1, $"m s={text} 1", "m,host=a v=1 2");

        Assert.Null((await _nodes[0].TakeAsync(_nodes[1])).Failure);

        Assert.Equal(await _nodes[1].DigestAsync(), await _nodes[0].DigestAsync());
    }

    [Fact]
    public async Task Points_that_have_expired_on_one_node_only_are_not_taken_again_and_again()
    {
        await using var later = await PointsNode.StartAsync(4, nowMs: 30 * 3_600_000);
        await _nodes[0].MergeAsync(1, "m v=1 1", "m v=2 100000000000000");
        var taken = new TakenWindows();

        Assert.Equal(1, (await later.TakeAsync(_nodes[0], taken)).Refused);
        Assert.Equal(0, (await later.TakeAsync(_nodes[0], taken)).Batches);
        Assert.Equal("m v: 100000000000000=2", later.Show());
    }

    [Fact]
    public async Task Points_of_a_database_that_is_not_known_yet_are_taken_when_it_is()
    {
        await _nodes[1].MergeAsync(1, "m v=1 1");
        await _nodes[0].Service.Pump.ChangeAsync(new StoreChange.DropDatabase("db"));

        Assert.Equal("points cannot be stored now: NoDatabase", (await _nodes[0].TakeAsync(_nodes[1])).Failure);
    }

    [Fact]
    [Slow]
    public async Task Owners_become_equal_by_themselves_and_who_is_none_gives_away_what_it_has()
    {
        await _nodes[0].MergeAsync(1, "m,host=a v=1 1", "m,host=b v=1 1", "m,host=c v=1 1", "m,host=d v=1 1");
        await _nodes[2].MergeAsync(2, "m,host=a v=2 1", "m,host=b v=1 2", "m,host=c v=1 2", "m,host=d v=1 2");
        var owners = _nodes.Take(2).Select(node => node.Record.Id).ToArray();
        _nodes.ForEach(node => node.Compare(new ShardRouter(
            node.Record.Id, PointsNode.Placement, ReplicationMode.Quorum, _nodes.Select(other => other.Record),
            Enumerable.Range(0, 2).Select(shard => new Shard(shard, owners[0], new HostPort("127.0.0.1", 0), [owners[1]], ShardState.Active)))));

        var expected = "m,host=a v: 1=2\nm,host=b v: 1=1 2=1\nm,host=c v: 1=1 2=1\nm,host=d v: 1=1 2=1";
        await Eventually.True("comparing", () => _nodes[0].Show() == expected && _nodes[1].Show() == expected && _nodes[2].Show().Length == 0, Within);
        Assert.Equal(await _nodes[0].DigestAsync(), await _nodes[1].DigestAsync());
        await Eventually.True("catching up", () => _nodes.TrueForAll(node => node.HasCaughtUp), Within);
    }

    [Fact]
    public async Task A_session_that_throws_is_retried()
    {
        await _nodes[1].MergeAsync(1, "m v=1 1");
        var (self, peer, calls) = (_nodes[0].Record, _nodes[1].Record, 0);
        var shards = Enumerable.Range(0, 2).Select(shard => new Shard(shard, self.Id, default, [peer.Id], ShardState.Active));

        _nodes[0].Compare(
            new ShardRouter(self.Id, PointsNode.Placement, ReplicationMode.Quorum, [self, peer], shards),
            () => ObjectDisposedException.ThrowIf(Interlocked.Increment(ref calls) == 1, this));

        await Eventually.True("the point is repaired", () => _nodes[0].Show() == "m v: 1=1", Within);
    }

    [Fact]
    public async Task A_node_does_not_answer_the_handoff_for_another()
    {
        var request = new ShardRequest.GetDigests(DigestLevel.Shards, 0, 0, 0, 0, 0) { Addressee = _nodes[1].Record.Id };

        Assert.IsType<ShardAnswer.Digests>(await _nodes[0].AskAsync(_nodes[1], request));
        Assert.IsType<ShardAnswer.Refused>(await _nodes[0].AskAsync(_nodes[0], request));
    }

    [Fact]
    public async Task Points_that_came_since_they_were_compared_do_not_go_with_the_others()
    {
        var store = _nodes[0].Service;
        await _nodes[0].MergeAsync(1, "m v=1 1");
        var shard = store.Store.Shards().Single();
        var digest = store.Store.DigestWindows(shard, ulong.MaxValue, TestContext.Current.CancellationToken).Values.Single();
        await _nodes[0].MergeAsync(2, "m v=1 2");

        Assert.False(await store.Pump.LetGoAsync(shard, digest));
        Assert.Equal("m v: 1=1 2=1", _nodes[0].Show());
        Assert.True(await store.Pump.LetGoAsync(shard, store.Store.DigestWindows(shard, ulong.MaxValue, TestContext.Current.CancellationToken).Values.Single()));
        Assert.Equal(("", ""), (_nodes[0].Show(), await _nodes[0].DigestAsync()));
    }
}
