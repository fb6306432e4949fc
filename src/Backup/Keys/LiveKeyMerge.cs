using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Brings the keys of one database back into a cluster that serves. It may be repeated.</summary>
/// <remarks>Each key goes whole to its primary, which decides under the key's lock whether to store it.</remarks>
internal sealed class LiveKeyMerge(IClusterLink link, KeySelection selection, bool isDryRun)
{
    private const int PartsAtOnce = 4;
    private const int BatchBytes = 256 << 10;

    private readonly KeyMergeReport _report = new();

    public async Task<KeyMergeReport> RunAsync(IRestoreSource source, CancellationToken cancellation)
    {
        using var plan = new RestorePlan(source);
        await plan.ReadAsync(cancellation);
        var catalog = await StoredCatalog.ReadAsync(source, plan, cancellation);
        var parts = plan.Parts.FindAll(part => catalog.DatabaseOf(part.Tables.Start) == selection.Database);
        source.Expect(parts.Sum(part => part.Stored?.Items ?? 0));
        var options = new ParallelOptions { MaxDegreeOfParallelism = PartsAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(parts, options, (part, ended) => MergeAsync(source, plan, part, ended));
        return _report;
    }

    private async ValueTask MergeAsync(
        IRestoreSource source, RestorePlan plan, PlannedPart part, CancellationToken cancellation)
    {
        var (batch, bytes, seen) = (new List<MergedKey>(), 0L, 0L);
        await foreach (var table in new PartTables(source, plan).ReadAsync(part, cancellation))
        {
            foreach (var entry in table.Entries())
            {
                seen++;
                if (selection.Matches?.Invoke(entry.Key) != false)
                {
                    batch.Add(new(entry.Key.ToArray(), entry.ExpireAtMs, ValueCodec.Encode(entry)));
                    bytes += batch[^1].Key.Length + batch[^1].Value.Length;
                }

                await (bytes >= BatchBytes ? FlushAsync() : Task.CompletedTask);
            }
        }

        await FlushAsync();

        async Task FlushAsync()
        {
            while (batch.Count > 0)
            {
                batch = await link.RetryAsync(topology => SendAsync(topology, batch, cancellation), cancellation);
            }

            source.Restored(seen);
            (bytes, seen) = (0, 0);
        }
    }

    /// <summary>Sends the keys of the first key's primary, and returns those that are left.</summary>
    private async Task<List<MergedKey>> SendAsync(
        Topology topology, List<MergedKey> batch, CancellationToken cancellation)
    {
        var owner = OwnerOf(batch[0]) ?? throw KeyMessages.Unowned(HashSlot.Of(batch[0].Key.Span));
        var isOwn = batch.ToLookup(key => OwnerOf(key)?.Id == owner.Id);
        List<MergedKey> keys = [.. isOwn[true]];
        var frames = new KeyMergeRequest(selection.Database, selection.Overwrites, isDryRun, keys).ToFrames();
        var request = await link.CarryAsync(owner, frames, cancellation);
        var outcomes = await link.AskAsync(owner, KeyCallNames.Merge, request, cancellation);
        KeyMessages.RequireAnswer(outcomes.Length > 0 && outcomes.Length <= keys.Count);
        for (var at = 0; at < outcomes.Length; at++)
        {
            var outcome = (KeyOutcome)outcomes.Span[at];
            KeyMessages.RequireAnswer(Enum.IsDefined(outcome));
            _report.Add(outcome, keys[at].Key.Span);
        }

        return [.. keys.Skip(outcomes.Length), .. isOwn[false]];

        NodeRecord? OwnerOf(MergedKey key) => topology.OwnerOf(HashSlot.Of(key.Key.Span));
    }
}
