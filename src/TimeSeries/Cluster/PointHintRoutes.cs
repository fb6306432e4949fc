using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Hints;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Where hints of points go. Orphaned ones are divided by shard again, and keep their versions.</summary>
internal sealed class PointHintRoutes(Func<ShardRouter> router, Func<NodeId, bool> isUp) : IHintRoutes
{
    private readonly PointBatch _scratch = new();

    /// <summary>The writes to send to a peer. Those of dropped databases are left out: it would refuse them forever.</summary>
    public static PointWrite[] ToSend(IReadOnlyList<ReadOnlyMemory<byte>> hints, TimeSeriesStore store) =>
        [.. hints.Select(hint => AsHint(PointWrite.Parser.ParseFrom(hint.Span)))
            .Where(write => store.Find(write.Database, write.RetentionPolicy, out _) is not null)];

    /// <summary>Stores hints whose owner is now this node; true once they are durable, or their database was dropped.</summary>
    public static async Task<bool> StoreHereAsync(TimeSeriesPump pump, IReadOnlyList<ReadOnlyMemory<byte>> hints)
    {
        var results = new List<WriteResult>();
        foreach (var some in Read(hints).Chunk(TimeSeriesPump.WritesAtOnce))
        {
            results.AddRange(await Task.WhenAll(some.Select(hint =>
                pump.MergeAsync(hint.Write.Database, hint.Write.RetentionPolicy, hint.Points, hint.Write.Version))));
        }

        return results.All(result => result is WriteResult.Stored or WriteResult.NoDatabase or WriteResult.NoPolicy);
    }

    public bool IsMember(NodeId node) => router().Find(node) is not null;

    public bool IsUp(NodeId node) => isUp(node);

    public bool IsReadable(ReadOnlyMemory<byte> hint) =>
        TryParse(hint.Span) is { } write && _scratch.TryLoad(write.Points.Span);

    public IReadOnlyList<HintParcel>? ToOwners(HintBatch batch)
    {
        var groups = new OwnerGroups(router());
        var parcels = new List<(NodeId To, ReadOnlyMemory<byte> Hint)>();
        foreach (var (write, points) in Read(batch.Hints))
        {
            foreach (var part in new BatchSplitter(groups).Split(points))
            {
                // These points were acknowledged, so they go to a ReadOnly or Offline shard too.
                if (part.Owners.Owners.Count == 0)
                {
                    return null;
                }

                var redirected = PointMessages.Write(write.Database, write.RetentionPolicy, write.Version, part.Batch);
                redirected.HasAcceptedTypes = write.HasAcceptedTypes;
                ReadOnlyMemory<byte> hint = redirected.ToByteArray();
                parcels.AddRange(part.Owners.Owners.Concat(part.Owners.Joining).Select(owner => (owner, hint)));
            }
        }

        return [.. parcels.GroupBy(each => each.To, (to, all) => new HintParcel(to, [.. all.Select(each => each.Hint)]))];
    }

    private static IEnumerable<(PointWrite Write, PointBatch Points)> Read(IReadOnlyList<ReadOnlyMemory<byte>> hints) =>
        from hint in hints
        let write = TryParse(hint.Span)
        let points = new PointBatch()
        where write is not null && PointMessages.TryLoad(write, points)
        select (write, points);

    private static PointWrite AsHint(PointWrite write)
    {
        write.Tag = UnsafeByteOperations.UnsafeWrap(WriteTag.ForHint(write.Tag.Memory));
        return write;
    }

    private static PointWrite? TryParse(ReadOnlySpan<byte> hint)
    {
        try
        {
            return PointWrite.Parser.ParseFrom(hint);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
