using Trefoil.Assertions.Export;
using Trefoil.Assertions.Records;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;

namespace Trefoil.Backup.Claims;

/// <summary>Follows the arrivals of every node. One call at a time.</summary>
/// <remarks>
/// The stores themselves are the backlog, so there is never a gap. A cursor is stored as the byte 1 and then, for each
/// node, its id and its position (<see cref="ArrivalScan"/>) behind a varint length. A node that it does not name is
/// read from its beginning. What it has copied from a peer's files is skipped once that peer has been read
/// to its end.
/// </remarks>
internal sealed class ClaimChanges(IClusterLink link, TimeProvider time, int pageBytes)
{
    private const byte Version = 1;
    private const int MaxRemembered = 1 << 18;

    private readonly ByteWriter _record = new();

    // The records that were returned lately, which the other owners will bring again.
    private HashSet<UInt128> _recent = [];
    private HashSet<UInt128> _older = [];
    private byte[] _returned = [];

    public async Task<ChangeBatch> ReadAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation)
    {
        var continues = cursor.Span.SequenceEqual(_returned);
        _returned = [];
        if (cursor.IsEmpty)
        {
            return await link.RetryAsync(_ => StartAsync(cancellation), cancellation);
        }

        var positions = Decode(cursor);
        var census = await ClaimCensus.TakeAsync(link, time, cancellation);
        var pages = await PagesAsync(census, positions, cancellation);

        // A backup taken while a node is silent lacks what only that node has, and needs it from the later archive.
        if (!continues || !census.IsWhole)
        {
            (_recent, _older) = ([], []);
        }

        List<ReadOnlyMemory<byte>> records = [.. pages.SelectMany(page => page.Rows).Select(row => row.Entry).Where(IsNew)];
        var (hasMore, shortage) = (pages.Exists(page => page.HasMore), census.Shortage);
        if (shortage is not null && records.Count == 0 && !hasMore)
        {
            throw shortage;
        }

        if (!hasMore || _recent.Count > MaxRemembered)
        {
            (_recent, _older) = ([], _recent);
        }

        // The stores were read after the census, so they have the hints that it no longer saw.
        _returned = Encode(positions.Where(each => census.Topology.Find(each.Key) is not null));
        var throughMs = hasMore || shortage is not null ? 0 : Math.Max(0, census.ThroughMs);
        return new ChangeBatch(records, _returned, throughMs, hasMore) { IsPartial = !census.IsWhole };
    }

    private static byte[] Encode(IEnumerable<KeyValuePair<NodeId, ReadOnlyMemory<byte>>> positions)
    {
        var writer = new ByteWriter();
        writer.Byte(Version);
        foreach (var (node, position) in positions)
        {
            writer.Node(node);
            writer.Bytes(position.Span);
        }

        return writer.ToArray();
    }

    private static SortedDictionary<NodeId, ReadOnlyMemory<byte>> Decode(ReadOnlyMemory<byte> cursor)
    {
        var positions = new SortedDictionary<NodeId, ReadOnlyMemory<byte>>();
        var reader = new ByteReader(cursor.Span);
        var version = reader.Byte();
        while (!reader.Failed && reader.Remaining > 0)
        {
            positions[reader.Node()] = ClaimMessages.Slice(cursor, ref reader, ClaimMessages.MaxPositionBytes);
        }

        return version == Version && reader.Ended ? positions : throw new BackupFailure(
            "The archive's position in the assertions has an unknown format. Use the version of trefoil that wrote it.");
    }

    private async Task<ChangeBatch> StartAsync(CancellationToken cancellation)
    {
        var census = await ClaimCensus.TakeAsync(link, time, cancellation);
        var heads = census.Answering.Select(each => KeyValuePair.Create(each.Node.Id, each.Status.Head));
        return census.Shortage is { } shortage ? throw shortage
            : new ChangeBatch([], Encode(heads), Math.Max(0, census.ThroughMs), HasMore: false);
    }

    /// <summary>Reads a page from each node that answers, and moves its position.</summary>
    private async Task<List<ScanPage>> PagesAsync(
        ClaimCensus census, SortedDictionary<NodeId, ReadOnlyMemory<byte>> positions, CancellationToken cancellation)
    {
        var bytes = Math.Min(pageBytes, (4 << 20) / Math.Max(1, census.Answering.Count));
        var asked = census.Answering.ConvertAll(each => (each.Node, census.ReadAsync(
            each.Node, new(each.Node.Id, ScanKind.Arrivals, positions.GetValueOrDefault(each.Node.Id), bytes), cancellation)));
        var pages = new Dictionary<NodeId, ScanPage>();
        foreach (var (node, page) in asked)
        {
            try
            {
                pages[node.Id] = await page;
                positions[node.Id] = pages[node.Id].Next;
            }
            catch (BackupFailure failure) when (failure.IsTransient)
            {
                census.Lose(node, failure);
            }
        }

        var drained = pages.Where(each => !each.Value.HasMore).Select(each => each.Key).ToList();
        var maySkip = drained.Count > 0 && FeatureLevel.Of(census.Topology) >= FeatureLevel.Checkpoints;
        var behind = asked.Select(each => each.Node).Where(node => pages.GetValueOrDefault(node.Id)?.HasMore == true);
        foreach (var node in maySkip ? behind : [])
        {
            positions[node.Id] = await SkipCopyAsync(census, node, positions[node.Id], drained, cancellation);
        }

        return [.. asked.Select(each => pages.GetValueOrDefault(each.Node.Id)).OfType<ScanPage>()];
    }

    /// <summary>The node answered the census with its copy, so the source has been read after that was made.</summary>
    private static async Task<ReadOnlyMemory<byte>> SkipCopyAsync(
        ClaimCensus census, NodeRecord node, ReadOnlyMemory<byte> position, List<NodeId> drained,
        CancellationToken cancellation)
    {
        try
        {
            var (source, head) = await census.OriginAsync(node, cancellation);
            return drained.Contains(source) && head.Span.SequenceCompareTo(position.Span) > 0 ? head : position;
        }
        catch (BackupFailure failure) when (failure.IsTransient)
        {
            return position;
        }
    }

    private bool IsNew(ReadOnlyMemory<byte> entry)
    {
        _record.Clear();
        RecordCodec.Write(_record, ClaimBackup.Decode(entry).Record);
        var digest = SetDigest.Of(_record.Written);
        var key = new UInt128(digest.A, digest.B);
        return !_older.Contains(key) && _recent.Add(key);
    }
}
