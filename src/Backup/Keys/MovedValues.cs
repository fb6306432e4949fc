using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>The values that moves took to other tables. With them, each table can be rebuilt alone.</summary>
/// <remarks>One thread adds; afterwards any thread may apply.</remarks>
internal sealed class MovedValues(string path, int moves) : IDisposable
{
    private const int SpillBytes = 4 << 20;

    private readonly SlotSpill _values = new(path, SpillBytes, moves);

    /// <summary>Where each value is in the spill, by the order of its move.</summary>
    private readonly Dictionary<long, int> _places = [];

    public bool Has(long order) => _places.ContainsKey(order);

    /// <summary>Stores the value of a move, which is the only key of <paramref name="target"/>.</summary>
    public void Add(long order, SlotTable target)
    {
        var (place, frames) = (_places.Count, new ByteWriter());
        using var copy = new SlotCopy { IsPlain = true };
        copy.Write(target, frames);
        for (var records = new ByteReader(frames.Written); records.Remaining > 0;)
        {
            _values.Add(place, 0, order, records.Raw((int)records.UInt32()));
        }

        _places.Add(order, place);
    }

    /// <summary>Applies any record to its table. Of a move, that is this table's side.</summary>
    public void Apply(SlotTable table, SpilledRecord record)
    {
        if (!KeyMove.TryRead(record.Bytes.Span, out var move))
        {
            ApplyEffects(table, record.Bytes.Span);
        }
        else if (move.From == table.Slot)
        {
            table.Remove(move.Key, long.MinValue);
        }
        else
        {
            KeyMessages.RequireStored(_places.TryGetValue(record.Order, out var place));
            table.Remove(move.Name, long.MinValue);
            foreach (var piece in _values.Read(place))
            {
                ApplyEffects(table, piece.Bytes.Span);
            }
        }
    }

    public void Dispose() => _values.Dispose();

    private static void ApplyEffects(SlotTable table, ReadOnlySpan<byte> record)
    {
        var effect = new EffectReader(record);
        while (effect.Next())
        {
            KeyMessages.RequireStored(table.Apply(ref effect));
        }

        KeyMessages.RequireStored(!effect.Failed);
    }
}
