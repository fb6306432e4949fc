using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Some measurements of a policy and their fields. One thread changes it, any thread reads.</summary>
/// <remarks>No slot is used twice. The garbage collector frees the page once all of its measurements are gone.</remarks>
/// <param name="policy">Whose measurements they are.</param>
/// <param name="number">Its place in the policy's <see cref="MeasurementTable"/>.</param>
internal sealed class MeasurementPage(Policy policy, int number)
{
    public const int Slots = 2048;

    /// <summary>Measurements with many fields share a page with few others, so that dropping them frees it.</summary>
    private const int MaxBytes = 512 << 10;

    private readonly OrdinalTable _fieldsByName = new(partBits: 0);
    private MeasurementState[] _states = [];
    private ColdSummary?[] _summaries = [];

    public Policy Policy => policy;

    public int Number => number;

    /// <summary>It has the names of the measurements too.</summary>
    public FieldTable Fields { get; } = new();

    /// <summary>With those that were removed.</summary>
    public int Count { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The number of those that were not; for the writer.</summary>
    public int Live { get; set; }

    /// <summary>Its memory, see <see cref="CatalogCost"/>; for the writer.</summary>
    public long Bytes { get; private set; }

    public bool IsFull => Count == Slots || Bytes >= MaxBytes;

    public ref MeasurementState this[int slot] => ref Volatile.Read(ref _states)[slot];

    /// <summary>Returns its slot.</summary>
    public int Add(ReadOnlySpan<byte> name)
    {
        SharedArray.Reserve(ref _states, Count + 1)[Count].Name = Fields.Names.Add(name);
        Live++;
        Grow(CatalogCost.OfMeasurement(name.Length));
        return Count++;
    }

    public ColdSummary SummaryOf(int slot) =>
        Volatile.Read(ref _summaries) is var all && slot < all.Length && Volatile.Read(ref all[slot]) is { } summary
            ? summary
            : ColdSummary.Empty;

    public void SetSummary(int slot, ColdSummary summary) =>
        Volatile.Write(ref SharedArray.Reserve(ref _summaries, slot + 1)[slot], summary);

    public Field? FindField(int slot, ReadOnlySpan<byte> name)
    {
        foreach (var index in _fieldsByName.Find(HashOf(slot, name)))
        {
            var field = new Field(Fields, index);
            if (Fields[index].Owner == slot && !field.IsReplaced && field.Utf8.SequenceEqual(name))
            {
                return field;
            }
        }

        return null;
    }

    public Field AddField(int slot, ReadOnlySpan<byte> name, FieldType type)
    {
        ref var measurement = ref this[slot];
        var index = Fields.Add(measurement.FieldCount, name, type);
        Fields[index].Owner = (ushort)slot;
        var isFirst = measurement.FieldCount == 0;
        ref var link = ref isFirst ? ref measurement.FirstField : ref Fields[measurement.LastField].Next;
        link = measurement.LastField = index;
        Volatile.Write(ref measurement.FieldCount, measurement.FieldCount + 1);
        _fieldsByName.Add(HashOf(slot, name), index);
        Grow(CatalogCost.OfField(name.Length));
        return new(Fields, index);
    }

    /// <summary>Memtables and blocks refer to a field or its number, so their values follow it.</summary>
    public void Rename(Field field, ReadOnlySpan<byte> name)
    {
        ref var state = ref Fields[field.Index];
        Volatile.Write(ref state.Name, Fields.Names.Add(name));
        _fieldsByName.Add(HashOf(state.Owner, name), field.Index);
    }

    private static ulong HashOf(int slot, ReadOnlySpan<byte> name) => Hash64.Of(name) + (uint)slot;

    /// <summary>A page that only describes other nodes' measurements is not part of the catalog.</summary>
    private void Grow(long bytes)
    {
        Bytes += bytes;
        if (number >= 0)
        {
            policy.Grow(bytes);
        }
    }
}

/// <summary>See <see cref="Measurement"/>.</summary>
internal struct MeasurementState
{
    public long Name;

    /// <summary>Its fields are a chain in the page's <see cref="FieldTable"/>.</summary>
    public int FirstField;

    public int LastField;
    public int FieldCount;
    public int ReplacedFields;
    public int LiveSeries;
    public bool HasConflicts;
    public bool IsChanged;
    public bool IsColdChanged;
    public volatile bool IsRemoved;
}
