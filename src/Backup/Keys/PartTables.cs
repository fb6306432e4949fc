using System.Runtime.CompilerServices;
using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.Backup.Keys;

/// <summary>Receives the next record of a table. The bytes are valid until the task completes.</summary>
internal delegate ValueTask RecordTaker(int table, ReadOnlyMemory<byte> record);

/// <summary>Builds the tables of one part as of the restore point.</summary>
/// <remarks>They are built in memory, one at a time, with expiry disabled: the log records when each key
/// expired.</remarks>
internal sealed class PartTables(IRestoreSource source, RestorePlan plan)
{
    private const int SpillBytes = 4 << 20;

    private readonly Lazy<Keyspace> _keys = new(() => new Keyspace());
    private readonly Lazy<Keyspace> _imported = new(() => new Keyspace());

    /// <summary>If it is set, it gets the records of the unchanged slots, and those are not built.</summary>
    public RecordTaker? TakeUnchanged { get; init; }

    /// <summary>A table is valid until the next is read.</summary>
    public async IAsyncEnumerable<SlotTable> ReadAsync(
        PlannedPart part, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var tables = part.Tables;
        using var copies = new SlotSpill(Path.Combine(source.Scratch, $"keys-{tables.Start}"), SpillBytes);
        await foreach (var (slot, run, record) in part.ReadAsync(source, cancellation))
        {
            if (ShardUsing(slot, run) is not { } shard)
            {
                continue;
            }

            if (PassesThrough(slot))
            {
                await TakeUnchanged!(slot, record);
            }
            else
            {
                copies.Add(slot, shard, 0, record.Span);
            }
        }

        foreach (var slot in Enumerable.Range(tables.Start, tables.Count).Where(slot => !PassesThrough(slot)))
        {
            var table = Build(slot, copies);
            yield return table;
            table.Clear();
        }
    }

    private bool PassesThrough(int slot) =>
        TakeUnchanged is not null && plan.Sources[slot].Length <= 1 && !plan.Changes.Has(slot);

    private int? ShardUsing(int slot, PartRun run)
    {
        foreach (var each in plan.Sources[slot])
        {
            if (ReferenceEquals(each.Run, run))
            {
                return each.Shard;
            }
        }

        return null;
    }

    private SlotTable Build(int slot, SlotSpill copies)
    {
        var result = _keys.Value.Table(slot);
        foreach (var (index, from) in plan.Sources[slot].Index())
        {
            var table = index == 0 ? result : _imported.Value.Table(slot);
            foreach (var record in copies.Read(slot).Concat(plan.Changes.Read(slot)))
            {
                if (record.Shard == from.Shard && record.Order >= from.From && record.Order <= from.To)
                {
                    plan.Moved.Apply(table, record);
                }
            }

            if (index > 0)
            {
                foreach (var entry in table.DetachAll())
                {
                    if (result.Contains(entry.Key, long.MinValue))
                    {
                        Garbage.Retire(entry);
                    }
                    else
                    {
                        result.Load(entry, clock: null);
                    }
                }
            }
        }

        return result;
    }
}
