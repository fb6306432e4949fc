using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Emits the records of one part's tables as of the restore point.</summary>
internal sealed class PartRestore(IRestoreSource source, RestorePlan plan, RecordTaker take)
{
    /// <summary>Spreads an additional database's keys over their hash slots, as a sharded database 0.</summary>
    public bool Spreads { get; init; }

    public async Task RunAsync(PlannedPart part, CancellationToken cancellation)
    {
        var tables = new PartTables(source, plan) { TakeUnchanged = Spreads ? null : take };
        await foreach (var table in tables.ReadAsync(part, cancellation))
        {
            await (Spreads ? SpreadAsync(table) : SendAsync(table.Slot, table.Entries()));
        }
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
