using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Export;

namespace Trefoil.Backup.Points;

/// <summary>The archive has what a node committed after one Unix time and up to another, and up to an LSN.</summary>
internal readonly record struct NodeCursor(ulong Lsn, long SinceMs, long ThroughMs);

/// <summary>How far the archive has read each node, and up to when that amounts to every acknowledged write.</summary>
/// <remarks>Encoded as varints: the time, then for each node its 16-byte id and its <see cref="NodeCursor"/>.</remarks>
internal sealed class PointCursor
{
    /// <summary>For so long, a silent node is expected to return with changes that others have lost.</summary>
    private const long SilenceMs = 60_000;

    private readonly SortedDictionary<NodeId, NodeCursor> _nodes = [];

    /// <summary>0 until <see cref="TryStart"/>.</summary>
    public long ThroughMs { get; private set; }

    public IEnumerable<StoredLog> Logs =>
        _nodes.Select(node => new StoredLog(HoldReport.Points, node.Key, node.Value.Lsn));

    public static PointCursor Read(ref ByteReader reader)
    {
        var cursor = new PointCursor { ThroughMs = (long)reader.Varint() };
        while (reader is { Remaining: > 0, Failed: false })
        {
            cursor._nodes[reader.Node()] = new(reader.Varint(), (long)reader.Varint(), (long)reader.Varint());
        }

        return cursor;
    }

    public void Write(ByteWriter writer)
    {
        writer.Varint((ulong)ThroughMs);
        foreach (var (node, (lsn, sinceMs, throughMs)) in _nodes)
        {
            writer.Node(node);
            writer.Varint(lsn);
            writer.Varint((ulong)sinceMs);
            writer.Varint((ulong)throughMs);
        }
    }

    /// <summary>Where to read a node: from now at the start, and from its beginning if it appears later.</summary>
    public ulong? LsnOf(NodeId node) => ThroughMs == 0 ? null : _nodes.GetValueOrDefault(node).Lsn;

    public void Add(NodeId node, ChangePage page)
    {
        var sinceMs = ThroughMs == 0 ? page.ThroughMs + 1 : Math.Max(
            page.LostUntilMs, _nodes.GetValueOrDefault(node).SinceMs);
        _nodes[node] = new(page.Lsn, sinceMs, page.ThroughMs);
    }

    public void ForgetExcept(IEnumerable<NodeId> members) =>
        _nodes.Keys.Except(members).ToList().ForEach(node => _nodes.Remove(node));

    /// <summary>Begins after the first pages; false if too few owners of a shard sent one.</summary>
    public bool TryStart(OwnerMap map)
    {
        ThroughMs = _nodes.Values.Max(node => node.SinceMs);
        return map.Shards.All(shard => Known(shard).Count() >= shard.Needed);
    }

    /// <summary>Moves on as far as enough owners of every shard were read, and across what too many of them lost.</summary>
    public ArchiveGap? Advance(OwnerMap map, IReadOnlyCollection<NodeId> answered)
    {
        var (fromMs, newestMs) = (ThroughMs, _nodes.Values.Max(node => node.ThroughMs));
        var expected = _nodes.Where(node => answered.Contains(node.Key) || newestMs - node.Value.ThroughMs < SilenceMs).ToDictionary();
        var toMs = Math.Max(fromMs, map.Shards.Max(shard => shard.Nodes.Where(expected.ContainsKey)
            .Select(node => expected[node].SinceMs).Order().ElementAtOrDefault(shard.Needed - 1)));
        ThroughMs = Math.Max(toMs, map.Shards.Min(shard => Known(shard).Where(node => node.SinceMs <= toMs)
            .Select(node => node.ThroughMs).OrderDescending().ElementAtOrDefault(shard.Needed - 1)));
        return toMs == fromMs ? null
            : new(fromMs, toMs, "too many owners of a shard of points have lost its changes; see archive_wal_size");
    }

    private IEnumerable<NodeCursor> Known(ShardOwners shard) =>
        shard.Nodes.Where(_nodes.ContainsKey).Select(node => _nodes[node]);
}
