using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Makes the <see cref="ShardMerge"/> for a standby that has just copied a backup.</summary>
internal static class MergeStart
{
    public static async Task<ShardMerge> ReadAsync(IRestoreSource backup, long firstSegment, CancellationToken cancellation)
    {
        using var plan = new RestorePlan(backup);
        await plan.ReadAsync(cancellation);
        var merge = new ShardMerge(lsn: 0, firstSegment);
        PlannedPart[] parts = [.. plan.Parts, plan.Catalog];
        Dictionary<NodeId, ShardHistory> copies = [];
        foreach (var run in parts.SelectMany(part => part.Runs).Where(run => run.Section is not null))
        {
            var id = run.Section!.Shard;
            (copies.GetValueOrDefault(id) ?? (copies[id] = new(copies.Count))).Start(run);
        }

        foreach (var (id, history) in copies)
        {
            merge.ShardOf(id).Start(history);
        }

        for (var slot = 0; slot < HashSlot.Count; slot++)
        {
            merge.Slots.Shown[slot] = plan.Sources[slot] is [var only] ? merge.ShardOf(only.Run!.Section!.Shard) : null;
            foreach (var shard in merge.Shards)
            {
                merge.Slots.See(shard, slot);
            }
        }

        foreach (var part in parts.Where(part => part.Runs.Exists(HasUnshown)))
        {
            await foreach (var (table, run, record) in part.ReadAsync(backup, cancellation))
            {
                if (IsUnshown(run, table))
                {
                    KeyMessages.RequireStored(merge.ShardOf(run.Section!.Shard).TryApply(record.Span));
                }
            }
        }

        merge.Libraries.Doubt(merge.Shards);
        return merge;

        bool HasUnshown(PartRun run) => run is { Records: > 0, Section: { } section }
            && Enumerable.Range(section.First, section.Positions.Count).Any(table => IsUnshown(run, table));

        bool IsUnshown(PartRun run, int table) => run.Section is { Shard: var id }
            && ReferenceEquals(copies[id].Slots[table].Run, run)
            && (table >= Tables.Catalog || merge.Slots.Shown[table]?.Id != id);
    }
}
