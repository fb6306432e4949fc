using Trefoil.Backup.Models;
using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;
using Trefoil.Primitives;
using Trefoil.Sharding;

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
        var (tables, runs) = (part.Tables, part.Runs);
        using var copies = new SlotSpill(Path.Combine(source.Scratch, $"keys-{tables.Start}"), SpillBytes);
        var (run, left) = (-1, 0L);
        await foreach (var stored in part.Stored is null
            ? AsyncEnumerable.Empty<ReadOnlyMemory<byte>>() : source.ReadAsync(part.Stored, cancellation))
        {
            for (; left == 0; left = runs[run].Records)
            {
                KeyMessages.RequireStored(++run < runs.Count);
            }

            left--;
            var slot = SlotOf(stored.Span, tables);
            if (ShardUsing(slot, runs[run]) is not { } shard)
            {
                continue;
            }

            if (PassesThrough(slot))
            {
                await take(slot, stored[1..]);
            }
            else
            {
                copies.Add(slot, shard, 0, stored.Span[1..]);
            }
        }

        KeyMessages.RequireStored(left == 0 && runs.Skip(run + 1).All(rest => rest.Records == 0));
        foreach (var slot in Enumerable.Range(tables.Start, tables.Count).Where(slot => !PassesThrough(slot)))
        {
            var table = Build(slot, copies);
            await (Spreads ? SpreadAsync(table) : SendAsync(slot, table.Entries()));
            table.Clear();
        }
    }

    private static int SlotOf(ReadOnlySpan<byte> stored, SlotRange tables)
    {
        var reader = new ByteReader(stored);
        var (version, slot) = (reader.Byte(), reader.UInt16());
        KeyMessages.RequireStored(
            !reader.Failed && version == PartNote.Version && slot >= tables.Start && slot <= tables.End);
        return slot;
    }

    private static void Apply(SlotTable table, ReadOnlySpan<byte> record)
    {
        var effect = new EffectReader(record);
        while (effect.Next())
        {
            KeyMessages.RequireStored(table.Apply(ref effect));
        }

        KeyMessages.RequireStored(!effect.Failed);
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
                    Apply(table, record.Bytes.Span);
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
