using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Cluster;

/// <summary>The queue of a slow owner counts the bytes of points, so a write that waits there may hold little else.</summary>
[Collection(nameof(Exclusive))] // It measures the heap.
public sealed class WaitingWriteTests
{
    [Fact]
    public void The_parts_of_a_write_hold_at_most_twice_the_bytes_of_their_points()
    {
        var nodes = Enumerable.Range(1, 5).Select(i => new NodeId(1, (ulong)i)).ToArray();
        var groups = new OwnerGroups(new ShardRouter(
            nodes[0],
            new ShardPlacement(new ShardingStrategy.BySeries(), nodes.Length),
            ReplicationMode.Quorum,
            nodes.Select(id => new ShardNode(id, $"{id}", new NodeEndpoints("127.0.0.1", RpcPort: 1))),
            nodes.Select((id, shard) => new Shard(shard, id, new HostPort("127.0.0.1", 1), [], ShardState.Active))));
        using var world = new SeriesWorld();
        var batch = world.Batch([.. Enumerable.Range(0, 5000).Select(i => $"m,host=h{i} v=1 1")]);

        // Any collection may free what earlier tests have left, as in pools. So the heap must return to its size.
        var ratio = Enumerable.Range(0, 20).Select(_ => Measure()).First(each => each.IsSteady).Ratio;

        Assert.InRange(ratio, 0.5, 2);

        (double Ratio, bool IsSteady) Measure()
        {
            var before = GC.GetTotalMemory(forceFullCollection: true);
            var (heap, bytes) = Split();
            var after = GC.GetTotalMemory(forceFullCollection: true);
            return ((heap - before) / (double)bytes, Math.Abs(after - before) < bytes / 10);
        }

        (long Heap, int Bytes) Split()
        {
            var parts = Enumerable.Range(0, 100).SelectMany(_ => new BatchSplitter(groups).Split(batch)).ToList();
            var heap = GC.GetTotalMemory(forceFullCollection: true);
            Assert.Equal(500, parts.Count);
            return (heap, parts.Sum(part => part.Batch.Bytes.Length));
        }
    }
}
