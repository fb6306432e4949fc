using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Receives the next record of a table. The bytes are valid until the task completes.</summary>
internal delegate ValueTask RecordTaker(int table, ReadOnlyMemory<byte> record);

/// <summary>Rebuilds the tables of one part as of the restore point, and emits their records.</summary>
/// <remarks>An unchanged slot passes through. Others are built in memory, one at a time, with expiry disabled: the log
/// records when each key expired.</remarks>
internal sealed class PartRestore(IRestoreSource source, RestorePlan plan, RecordTaker take)
{
    private const int SpillBytes = 4 << 20;

    private readonly Lazy<Keyspace> _keys = new(() => new Keyspace());
    private readonly Lazy<Keyspace> _imported = new(() => new Keyspace());

    /// <summary>Spreads an additional database's keys over their hash slots, as a sharded database 0.</summary>
    public bool Spreads { get; init; }

    public async Task RunAsync(PlannedPart part, CancellationToken cancellation)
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
                await take(slot, record);
            }
            else
            {
                copies.Add(slot, shard, 0, record.Span);
            }
        }

        foreach (var slot in Enumerable.Range(tables.Start, tables.Count).Where(slot => !PassesThrough(slot)))
        {
            var table = Build(slot, copies);
            await (Spreads ? SpreadAsync(table) : SendAsync(slot, table.Entries()));
            table.Clear();
        }
    }

    private bool PassesThrough(int slot) => !Spreads && plan.Sources[slot].Length <= 1 && !plan.Changes.Has(slot);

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

    private async Task SpreadAsync(SlotTable table)
    {
        foreach (var slot in table.Entries().GroupBy(entry => (int)HashSlot.Of(entry.Key)).OrderBy(slot => slot.Key))
        {
            await SendAsync(slot.Key, slot);
        }
    }

    private async Task SendAsync(int slot, IEnumerable<KeyEntry> entries)
    {
        var frames = new ByteWriter();
        using var copy = new SlotCopy { IsPlain = true };
        foreach (var entry in entries)
        {
            copy.Write(slot, entry, frames);
            if (frames.Length > 0)
            {
                await SendAsync(slot, frames);
            }
        }

        copy.Close(frames);
        await SendAsync(slot, frames);
    }

    private async Task SendAsync(int slot, ByteWriter frames)
    {
        for (var rest = frames.WrittenMemory; !rest.IsEmpty;)
        {
            var length = (int)new ByteReader(rest.Span).UInt32();
            await take(slot, rest.Slice(sizeof(uint), length));
            rest = rest[(sizeof(uint) + length)..];
        }

        frames.Clear();
    }
}
