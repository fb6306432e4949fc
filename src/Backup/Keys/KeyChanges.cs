using System.Collections.Concurrent;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Backup.Keys;

/// <summary>What one shard gave. One that is idle has no slots, and does not hold up the time.</summary>
internal sealed record ShardStep(
    LogPlace Place, ReadOnlyMemory<byte> Record = default, bool HasMore = false, ArchiveGap? Gap = null,
    bool IsIdle = false, bool IsAnswer = false);

/// <summary>Reads the logs of all shards. One that does not answer holds up the time, but not the others.</summary>
/// <remarks>
/// A cursor is stored as: version (1), cluster id (16 bytes), topology version, Unix time of the read, and a
/// <see cref="LogPlace"/> for each shard. Numbers are varints.
/// </remarks>
internal sealed class KeyChanges(IClusterLink link, TimeProvider time)
{
    public const int BatchBytes = 8 << 20;

    private const byte Version = 1;
    private const int LeastShardBytes = 64 << 10;
    private const int MaxReasonBytes = 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongestPatience = TimeSpan.FromSeconds(30);

    /// <summary>Grows while a shard times out: one record can be hundreds of MiB.</summary>
    private readonly ConcurrentDictionary<NodeId, TimeSpan> _patience = [];

    private readonly ReplicaChanges _replicas = new(link, time);

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<ChangeBatch> ReadAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation)
    {
        var before = cursor.IsEmpty ? null : Parse(cursor.Span);
        var (nowMs, topology) = (NowMs, await link.TopologyAsync(cancellation));
        if (before?.Cluster == topology.ClusterId)
        {
            return topology.Version < before.Version ? new ChangeBatch([], cursor, 0, HasMore: false)
                : await ReadAsync(topology, before, nowMs, cancellation);
        }

        var batch = await link.RetryAsync(current => ReadAsync(current, null, nowMs, cancellation), cancellation);
        var fromMs = before?.Places.Select(place => place.ThroughMs).DefaultIfEmpty().Min();
        return fromMs is null ? batch
            : batch with { Gap = new ArchiveGap(fromMs.Value, NowMs, "the cluster has a new id") };
    }

    public static IEnumerable<StoredLog> LogsIn(ReadOnlyMemory<byte> cursor) => Parse(cursor.Span).Places
        .Where(place => place.Start == LogStart.After)
        .Select(place => new StoredLog(HoldReport.Keys, place.Shard, place.Lsn));

    public static async Task<ShardStep> ReadShardAsync(
        IClusterLink link, Topology topology, NodeRecord primary, LogPlace place, int maxBytes,
        CancellationToken cancellation)
    {
        var request = KeyMessages.Request();
        place.Write(request);
        request.Varint(topology.Version);
        request.Varint(KeyCallNames.ShardsOf(topology));
        request.Varint((ulong)maxBytes);
        return Parse(await link.AskAsync(primary, KeyCallNames.Changes, request, cancellation), place);
    }

    /// <summary>As <see cref="ReadShardAsync"/>, but gives up on a primary that is silent.</summary>
    public async Task<ShardStep> AskAsync(
        Topology topology, NodeRecord primary, LogPlace place, int maxBytes, CancellationToken cancellation)
    {
        var patience = _patience.GetValueOrDefault(primary.Id, Patience);
        using var timeout = new CancellationTokenSource(topology.HasSlots(primary) ? patience : Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            var step = await ReadShardAsync(link, topology, primary, place, maxBytes, either.Token);
            _patience.TryRemove(primary.Id, out _);
            return step;
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            _patience[primary.Id] = patience * 2 < LongestPatience ? patience * 2 : LongestPatience;
            throw new BackupFailure($"Node {primary.Id} does not answer.", error) { IsTransient = true };
        }
    }

    public static Cursor Parse(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        KeyMessages.RequireStored(reader.Byte() == Version);
        var cursor = new Cursor(reader.Cluster(), reader.Varint(), (long)reader.Varint(), []);
        while (!reader.Ended)
        {
            cursor.Places.Add(LogPlace.Read(ref reader));
            KeyMessages.RequireStored(!reader.Failed);
        }

        return cursor;
    }

    private static ShardStep Parse(ReadOnlyMemory<byte> answer, LogPlace asked)
    {
        var reader = new ByteReader(answer.Span);
        var (place, lost, hasMore) = (LogPlace.Read(ref reader), reader.Text(MaxReasonBytes), reader.Bool());
        KeyMessages.RequireAnswer(!reader.Failed && place.Shard == asked.Shard);
        var gap = lost.Length == 0 ? null
            : new ArchiveGap(asked.ThroughMs, place.ThroughMs + 1, $"keys of shard {asked.Shard}: {lost}");
        return new ShardStep(place, answer[^reader.Remaining..], hasMore, gap, IsAnswer: true);
    }

    /// <summary>A shard without slots cannot be read: its last writes are known only from their new owner.</summary>
    private ShardStep Ended(LogPlace place)
    {
        var record = new ChangeRecord(place);
        record.Unknown(place.ThroughMs, NowMs);
        return new ShardStep(place with { HasSlots = false }, place.HasSlots ? record.Written : default, IsIdle: true);
    }

    /// <summary>Whether a shard imports a slot, and may not have told so. If the owner's clock is behind, its
    /// deletions of the moved keys could then count before the mark.</summary>
    private async Task<bool> LacksMarkAsync(Topology asked, HashSet<NodeId> caughtUp, CancellationToken cancellation) =>
        (await link.TopologyAsync(cancellation)).Marks.Where(mark => mark.Kind == SlotMarkKind.Importing)
            .Any(mark => !caughtUp.Contains(mark.Holder) || !asked.Marks.Contains(mark));

    private async Task<ChangeBatch> ReadAsync(
        Topology topology, Cursor? before, long nowMs, CancellationToken cancellation)
    {
        var known = (before?.Places ?? []).DistinctBy(place => place.Shard).ToDictionary(place => place.Shard);
        var primaries = topology.Primaries().ToArray();
        var maxBytes = Math.Max(LeastShardBytes, BatchBytes / Math.Max(1, primaries.Length));
        var steps = await Task.WhenAll(primaries.Select(async primary =>
        {
            var shard = KeyCallNames.ShardOf(primary);
            var place = known.GetValueOrDefault(shard) ?? new LogPlace(
                shard, LogStart.Beginning, Version: before?.Version ?? topology.Version,
                ThroughMs: before?.ReadMs ?? nowMs);
            try
            {
                var asked = before is null ? place with { Start = LogStart.Now } : place;
                var step = await AskAsync(topology, primary, asked, maxBytes, cancellation);
                return step.Gap is null ? step
                    : await _replicas.ReadAsync(topology, asked, step.Place, maxBytes, cancellation) ?? step;
            }
            catch (BackupFailure failure) when (
                failure.IsTransient && (before is not null || !topology.HasSlots(primary)))
            {
                // A node that refuses is alive, and will soon give the rest of its log.
                return topology.HasSlots(primary) ? new ShardStep(place with { HasSlots = true })
                    : failure.Status == 421 && place.HasSlots && NowMs - place.ThroughMs < 10_000 ? new ShardStep(place)
                    : Ended(place);
            }
        }));

        var cursor = new ByteWriter();
        cursor.Byte(Version);
        cursor.Cluster(topology.ClusterId);
        cursor.Varint(topology.Version);
        cursor.Varint((ulong)nowMs);
        Array.ForEach(steps, step => step.Place.Write(cursor));
        var left = known.Values.Where(place => topology.PrimaryOf(place.Shard) is null).Select(Ended).ToArray();
        var gaps = steps.Select(step => step.Gap).OfType<ArchiveGap>().ToArray();
        var throughMs = steps.Where(step => !step.IsIdle).Select(step => step.Place.ThroughMs).DefaultIfEmpty().Min();
        var caughtUp = primaries.Zip(steps).Where(each => each.Second is { HasMore: false, IsAnswer: true })
            .Select(each => each.First.Id).ToHashSet();
        if (primaries.Length > 1 && await LacksMarkAsync(topology, caughtUp, cancellation))
        {
            throughMs = 0;
        }

        return new ChangeBatch(
            [.. steps.Concat(left).Select(step => step.Record).Where(record => !record.IsEmpty)], cursor.WrittenMemory,
            throughMs, steps.Any(step => step.HasMore),
            gaps is [] ? null : new ArchiveGap(gaps.Min(gap => gap.FromMs), gaps.Max(gap => gap.ToMs), gaps[0].Reason));
    }

    internal sealed record Cursor(ClusterId Cluster, ulong Version, long ReadMs, List<LogPlace> Places);
}
