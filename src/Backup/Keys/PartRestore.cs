using Trefoil.Backup.Models;
using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.SlotMigration;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Makes the slots of one part as they were at the restore point, and sends them.</summary>
/// <remarks>
/// A slot without changes passes through. Any other is built in memory, one at a time, where nothing expires: the
/// log says when a key did.
/// </remarks>
internal sealed class PartRestore(IRestoreSource source, RestorePlan plan, SlotSender sender)
{
    private const int SpillBytes = 4 << 20;

    private readonly Lazy<Keyspace> _keys = new(() => new Keyspace());
    private readonly Lazy<Keyspace> _imported = new(() => new Keyspace());

    public async Task RunAsync(SnapshotPart part, int firstSlot, List<PartRun> runs, CancellationToken cancellation)
    {
        using var copies = new SlotSpill(Path.Combine(source.Scratch, $"keys-{firstSlot}"), SpillBytes);
        var (run, left) = (-1, 0L);
        await foreach (var stored in source.ReadAsync(part, cancellation))
        {
            for (; left == 0; left = runs[run].Records)
            {
                KeyMessages.RequireStored(++run < runs.Count);
            }

            left--;
            var slot = SlotOf(stored.Span, firstSlot);
            if (ShardUsing(slot, runs[run]) is not { } shard)
            {
                continue;
            }

            if (PassesThrough(slot))
            {
                await sender.AddAsync(slot, stored[1..]);
            }
            else
            {
                copies.Add(slot, shard, 0, stored.Span[1..]);
            }
        }

        KeyMessages.RequireStored(left == 0 && runs.Skip(run + 1).All(rest => rest.Records == 0));
        foreach (var slot in Enumerable.Range(firstSlot, PartNote.Slots).Where(slot => !PassesThrough(slot)))
        {
            await SendAsync(Build(slot, copies));
        }

        await sender.FlushAsync();
    }

    private static int SlotOf(ReadOnlySpan<byte> stored, int firstSlot)
    {
        var reader = new ByteReader(stored);
        var (version, slot) = (reader.Byte(), reader.UInt16());
        KeyMessages.RequireStored(
            !reader.Failed && version == PartNote.Version && slot >= firstSlot && slot < firstSlot + PartNote.Slots);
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

    private bool PassesThrough(int slot) => plan.Sources[slot].Length <= 1 && !plan.Changes.Has(slot);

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

    private async Task SendAsync(SlotTable table)
    {
        var frames = new ByteWriter();
        using var copy = new SlotCopy { IsPlain = true };
        foreach (var entry in table.Entries())
        {
            copy.Write(table.Slot, entry, frames);
            if (frames.Length > 0)
            {
                await SendAsync(table.Slot, frames);
            }
        }

        copy.Close(frames);
        await SendAsync(table.Slot, frames);
        table.Clear();
    }

    private async Task SendAsync(int slot, ByteWriter frames)
    {
        for (var rest = frames.WrittenMemory; !rest.IsEmpty;)
        {
            var length = (int)new ByteReader(rest.Span).UInt32();
            await sender.AddAsync(slot, rest.Slice(sizeof(uint), length));
            rest = rest[(sizeof(uint) + length)..];
        }

        frames.Clear();
    }
}
