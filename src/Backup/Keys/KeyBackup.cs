using System.Collections.Concurrent;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Backs up and restores keys and function libraries, as parts (<see cref="PartNote"/>) and logs.</summary>
internal sealed class KeyBackup(IClusterLink link, TimeProvider time) : IModelBackup, ILoggedModel
{
    private const int PartsAtOnce = 4;

    private static readonly RetrySchedule Resends = RetrySchedule.Times(10);

    private readonly KeyChanges _changes = new(link, time);

    public string Name => "keys";

    public Task<bool> IsOnAsync(CancellationToken cancellation) => Task.FromResult(true);

    public async Task<bool> HasDataAsync(CancellationToken cancellation) => (await CountAsync(cancellation)).Keys > 0;

    public async Task ExportAsync(ISnapshotWriter snapshot, CancellationToken cancellation)
    {
        snapshot.Expect((await CountAsync(cancellation)).Keys);
        if (!await IsStandaloneAsync(cancellation))
        {
            await ExportAsync(snapshot, PartNote.OfSlots, cancellation);
            return;
        }

        await new LogCopy(link, time).RunAsync(
            snapshot, token => ExportAsync(snapshot, [.. PartNote.OfSlots, .. PartNote.OfDatabases], token), cancellation);
    }

    public Task<ChangeBatch> ReadChangesAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation) =>
        _changes.ReadAsync(cursor, cancellation);

    public IEnumerable<Storage.Files.StoredLog> LogsIn(ReadOnlyMemory<byte> cursor) => KeyChanges.LogsIn(cursor);

    public async Task CheckTargetAsync(IRestoreSource source, CancellationToken cancellation)
    {
        if ((await CountAsync(cancellation)).Libraries > 0)
        {
            throw new BackupFailure(
                "The target is not empty: it has function libraries. Run FUNCTION FLUSH on each primary, "
                + "or restore into a new cluster.");
        }

        if (source.Parts.All(part => part.Name != LogCopy.PartName) || await IsStandaloneAsync(cancellation))
        {
            return;
        }

        using var plan = new RestorePlan(source);
        await plan.ReadAsync(cancellation);
        var catalog = await StoredCatalog.ReadAsync(source, plan, cancellation);
        foreach (var part in plan.Parts)
        {
            if (catalog.DatabaseOf(part.Tables.Start) is > 0 and var database)
            {
                await new PartRestore(source, plan, (_, _) => throw NotSharded(database)).RunAsync(part, cancellation);
            }
        }
    }

    public async Task<ModelDigest> RestoreAsync(IRestoreSource source, CancellationToken cancellation)
    {
        using var plan = new RestorePlan(source);
        await plan.ReadAsync(cancellation);
        var catalog = await StoredCatalog.ReadAsync(source, plan, cancellation);
        var topology = await link.TopologyAsync(cancellation);
        var isStandalone = topology.IsStandalone();
        var catalogs = await ForEachAsync(
            topology.OwningShards(),
            (shard, token) => SendAsync(source, shard, sender => catalog.SendAsync(sender, isStandalone), token),
            cancellation);
        var keys = await ForEachAsync(
            plan.Parts, (part, token) => SendAsync(source, null, sender => RestoreAsync(part, sender, token), token),
            cancellation);
        return keys.Aggregate(Common(catalogs), KeyTally.Sum);

        Task RestoreAsync(PlannedPart part, SlotSender sender, CancellationToken token)
        {
            var database = catalog.DatabaseOf(part.Tables.Start);
            RecordTaker take = isStandalone || database == 0 ? sender.AddAsync : (_, _) => throw NotSharded(database);
            var restore = new PartRestore(source, plan, take) { Spreads = !isStandalone && !part.Tables.IsValid };
            return restore.RunAsync(part, token);
        }
    }

    public async Task<ModelDigest> DigestAsync(long horizonMs, CancellationToken cancellation)
    {
        var topology = await link.TopologyAsync(cancellation);
        var catalogs = await ForEachAsync(
            topology.OwningShards(),
            (shard, token) => new PartExport(link, PartNote.Catalog, null, new(horizonMs), token).DigestOfAsync(shard),
            cancellation);
        var keys = await ForEachAsync(
            topology.IsStandalone() ? [.. PartNote.OfSlots, .. PartNote.OfDatabases] : PartNote.OfSlots,
            async (tables, token) =>
            {
                var export = new PartExport(link, tables, null, new KeyTally(horizonMs), token);
                await export.CopyServedAsync();
                return export.Digest;
            },
            cancellation);
        return keys.Aggregate(Common(catalogs), KeyTally.Sum);
    }

    private static BackupFailure NotSharded(int database) => new(
        $"The backup has keys in database {database}, and a sharded cluster has only database 0. Restore into a "
        + "standalone cluster, which 'trefoil start' without --sharded makes. It can become sharded once its other "
        + "databases are empty.");

    /// <summary>The digest shared by all shards' catalogs, whatever their number; another if they differ.</summary>
    private static ModelDigest Common(ModelDigest[] catalogs) => catalogs.Distinct()
        .Select((digest, index) => digest with { Hash = digest.Hash + (uint)index })
        .Aggregate(default(ModelDigest), KeyTally.Sum);

    private static async Task<TResult[]> ForEachAsync<T, TResult>(
        IReadOnlyList<T> items, Func<T, CancellationToken, Task<TResult>> work, CancellationToken cancellation)
    {
        var results = new TResult[items.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = PartsAtOnce, CancellationToken = cancellation };
        await Parallel.ForAsync(0, items.Count, options, async (at, token) => results[at] = await work(items[at], token));
        return results;
    }

    private Task<bool> IsStandaloneAsync(CancellationToken cancellation) =>
        link.RetryAsync(topology => Task.FromResult(topology.IsStandalone()), cancellation);

    private Task<PartExport[]> ExportAsync(ISnapshotWriter snapshot, SlotRange[] parts, CancellationToken cancellation)
    {
        var silent = new ConcurrentDictionary<NodeId, bool>();
        return ForEachAsync<SlotRange, PartExport>(
            [.. parts, PartNote.Catalog],
            async (tables, token) =>
            {
                await using var part = snapshot.Begin(PartNote.NameOf(tables));
                var export = new PartExport(link, tables, part, new KeyTally(null), token);
                await (tables == PartNote.Catalog ? Task.CompletedTask : export.CopyServedAsync());
                await (tables.Start > Tables.Catalog ? Task.CompletedTask : export.CopyOthersAsync(silent));
                await part.CompleteAsync(PartNote.Write(export.Runs), token);
                return export;
            },
            cancellation);
    }

    /// <summary>Runs <paramref name="fill"/> with a sender, and retries if a slot was left half written.</summary>
    private async Task<ModelDigest> SendAsync(
        IRestoreSource source, NodeId? shard, Func<SlotSender, Task> fill, CancellationToken cancellation)
    {
        var (sent, reported) = (0L, 0L);
        for (var attempt = 1; ; attempt++, sent = 0)
        {
            var sender = new SlotSender(link, source.HorizonMs, Report, cancellation) { Shard = shard };
            try
            {
                await fill(sender);
                await sender.FlushAsync();
                return sender.TakeDigest();
            }
            catch (BackupFailure) when (sender.IsBroken && Resends.MayRetry(attempt))
            {
                // The next attempt begins with a whole slot, and so waits for the failover.
            }
        }

        void Report(long keys)
        {
            sent += keys;
            source.Restored(Math.Max(0, sent - reported));
            reported = Math.Max(reported, sent);
        }
    }

    private async Task<(long Keys, long Libraries)> CountAsync(CancellationToken cancellation)
    {
        await link.TopologyAsync(cancellation);
        var counts = await link.RetryAsync(
            topology => Task.WhenAll(topology.Primaries().Where(topology.HasSlots).Select(async primary =>
            {
                var request = KeyMessages.Request();
                request.Node(KeyCallNames.ShardOf(primary));
                var answer = await link.AskAsync(primary, KeyCallNames.Count, request, cancellation);
                var reader = new ByteReader(answer.Span);
                var count = (Keys: (long)reader.Varint(), Libraries: (long)reader.Varint());
                KeyMessages.RequireAnswer(reader.Ended);
                return count;
            })),
            cancellation);
        return (counts.Sum(count => count.Keys), counts.Sum(count => count.Libraries));
    }
}
