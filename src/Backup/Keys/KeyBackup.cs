using System.Collections.Concurrent;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Backs up and restores keys, as parts of 256 slots (<see cref="PartNote"/>) and the shards' logs.</summary>
internal sealed class KeyBackup(IClusterLink link, TimeProvider time) : IModelBackup
{
    private const int PartsAtOnce = 4;
    private const int MaxAttempts = 10;

    private readonly KeyChanges _changes = new(link, time);

    public string Name => "keys";

    public Task<bool> IsOnAsync(CancellationToken cancellation) => Task.FromResult(true);

    public async Task<bool> HasDataAsync(CancellationToken cancellation) => await CountAsync(cancellation) > 0;

    public async Task ExportAsync(ISnapshotWriter snapshot, CancellationToken cancellation)
    {
        snapshot.Expect(await CountAsync(cancellation));
        var silent = new ConcurrentDictionary<NodeId, bool>();
        await ForEachPartAsync(
            async (slots, token) =>
            {
                await using var part = snapshot.Begin(RestorePlan.NameOf(slots.Start));
                var export = new PartExport(link, slots, part, new KeyTally(null), token);
                await export.CopyServedAsync();
                await export.CopyOthersAsync(silent);
                await part.CompleteAsync(PartNote.Write(export.Runs), token);
                return default;
            },
            cancellation);
    }

    public Task<ChangeBatch> ReadChangesAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation) =>
        _changes.ReadAsync(cursor, cancellation);

    public async Task<ModelDigest> RestoreAsync(IRestoreSource source, CancellationToken cancellation)
    {
        using var plan = new RestorePlan(source);
        await plan.ReadAsync(cancellation);
        return await ForEachPartAsync((slots, token) => RestoreAsync(source, plan, slots, token), cancellation);
    }

    public async Task<ModelDigest> DigestAsync(long horizonMs, CancellationToken cancellation)
    {
        await link.TopologyAsync(cancellation);
        return await ForEachPartAsync(
            async (slots, token) =>
            {
                var export = new PartExport(link, slots, null, new KeyTally(horizonMs), token);
                await export.CopyServedAsync();
                return export.Digest;
            },
            cancellation);
    }

    private static async Task<ModelDigest> ForEachPartAsync(
        Func<SlotRange, CancellationToken, Task<ModelDigest>> work, CancellationToken cancellation)
    {
        var digests = new ModelDigest[HashSlot.Count / PartNote.Slots];
        var options = new ParallelOptions { MaxDegreeOfParallelism = PartsAtOnce, CancellationToken = cancellation };
        await Parallel.ForAsync(0, digests.Length, options, async (part, token) =>
            digests[part] = await work(new SlotRange(part * PartNote.Slots, ((part + 1) * PartNote.Slots) - 1), token));
        return digests.Aggregate(KeyTally.Sum);
    }

    private async Task<ModelDigest> RestoreAsync(
        IRestoreSource source, RestorePlan plan, SlotRange slots, CancellationToken cancellation)
    {
        var (part, first, runs) = plan.Parts[slots.Start / PartNote.Slots];
        var (sent, reported) = (0L, 0L);
        for (var attempt = 1; ; attempt++, sent = 0)
        {
            var sender = new SlotSender(link, source.HorizonMs, Report, cancellation);
            try
            {
                await new PartRestore(source, plan, sender).RunAsync(part, first, runs, cancellation);
                return sender.TakeDigest();
            }
            catch (BackupFailure) when (sender.IsBroken && attempt < MaxAttempts)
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

    private async Task<long> CountAsync(CancellationToken cancellation)
    {
        await link.TopologyAsync(cancellation);
        return await link.RetryAsync(
            async topology => (await Task.WhenAll(topology.Primaries().Where(topology.HasSlots).Select(async primary =>
            {
                var request = KeyMessages.Request();
                request.Node(KeyCallNames.ShardOf(primary));
                return (long)KeyMessages.NumberIn(
                    await link.AskAsync(primary, KeyCallNames.Count, request, cancellation));
            }))).Sum(),
            cancellation);
    }
}
