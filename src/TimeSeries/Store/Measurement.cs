using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>A measurement of one retention policy: its fields and its series. Any thread may read it; <see cref="StoreReader"/> knows which series are there.</summary>
/// <remarks>It is a handle of a slot in a page.</remarks>
internal readonly record struct Measurement(MeasurementPage Page, int Slot)
{
    private const int ShortName = 256;

    /// <summary>One that is not stored here.</summary>
    internal Measurement(Policy policy, string name)
        : this(new MeasurementPage(policy, number: -1), Slot: 0) => Page.Add(Encoding.UTF8.GetBytes(name));

    /// <summary>Unique in its retention policy. Each call decodes it.</summary>
    public string Name => Encoding.UTF8.GetString(Utf8);

    /// <summary>Where its points are.</summary>
    public Policy Policy => Page.Policy;

    /// <summary>By name, in the order of their characters. Each call sorts them.</summary>
    public IReadOnlyList<Field> Fields
    {
        get
        {
            List<Field> fields = [.. Named];
            fields.Sort(static (left, right) => TagReader.Compare(left.Utf8, right.Utf8));
            return fields;
        }
    }

    internal ReadOnlySpan<byte> Utf8 => Page.Fields.Names[State.Name];

    /// <summary>In the order in which they came, with those that were replaced.</summary>
    internal FieldList ByNumber
    {
        get
        {
            var count = Volatile.Read(ref State.FieldCount);
            return new(Page.Fields, State.FirstField, count);
        }
    }

    /// <summary>The <see cref="Fields"/> in the order in which they came.</summary>
    internal IEnumerable<Field> Named => ByNumber.Where(static known => !known.IsReplaced);

    /// <summary>The number of <see cref="Fields"/>.</summary>
    internal int FieldCount => State.FieldCount - State.ReplacedFields;

    /// <summary>The fields that have one of the <see cref="ConflictNames"/>, by name.</summary>
    internal Field[] Conflicting => State.HasConflicts ? [.. Fields.Where(IsConflicting)] : [];

    /// <summary>Series in memory that are not dropped; for the writer.</summary>
    internal int LiveSeries { get => State.LiveSeries; set => State.LiveSeries = value; }

    internal ColdSummary Cold
    {
        get => Page.SummaryOf(Slot);
        set
        {
            if (!ReferenceEquals(value, Cold))
            {
                Page.SetSummary(Slot, value);
                IsColdChanged = true;
            }
        }
    }

    /// <summary><see cref="Cold"/> differs from what the ordered store has; for the writer.</summary>
    internal bool IsColdChanged { get => State.IsColdChanged; set => State.IsColdChanged = value; }

    /// <summary>It has no series, in memory or cold; for the writer.</summary>
    internal bool IsEmpty => LiveSeries == 0 && Cold.Count == 0;

    /// <summary>Its fields differ from what the ordered store has; for the writer.</summary>
    internal bool IsChanged { get => State.IsChanged; set => State.IsChanged = value; }

    /// <summary>Its policy does not list it any more.</summary>
    internal bool IsRemoved => State.IsRemoved;

    /// <summary>All nodes agree on fields of it: it stays without series, which others may have.</summary>
    internal bool IsAgreed => ByNumber.Any(static known => known.IsAgreed);

    private ref MeasurementState State => ref Page[Slot];

    /// <summary>The field of this name; null if no point had one.</summary>
    public Field? Find(string field)
    {
        var most = Encoding.UTF8.GetMaxByteCount(field.Length);
        var name = most <= ShortName ? stackalloc byte[most] : new byte[most];
        return Find(name[..Encoding.UTF8.GetBytes(field, name)]);
    }

    public override string ToString() => Name;

    internal Field? Find(ReadOnlySpan<byte> field) => Page.FindField(Slot, field);

    /// <summary>Of two fields with one name the later one counts. The other keeps its number, and its values are in nobody's way.</summary>
    internal Field Add(string name, FieldType type)
    {
        var (known, field) = (Find(name), Page.AddField(Slot, Encoding.UTF8.GetBytes(name), type));
        if (known is { } replaced)
        {
            replaced.IsAgreed = false;
            replaced.IsReplaced = true;
            State.ReplacedFields++;
        }

        NoteName(field);
        return field;
    }

    /// <summary>The field for values of this name and type, which is added if it is new.</summary>
    internal Field Take(ReadOnlySpan<byte> utf8, FieldType type)
    {
        var known = Find(utf8);
        if (known?.Type == type)
        {
            return known.Value;
        }

        var (self, name) = (this, Encoding.UTF8.GetString(utf8));
        name = known is null ? name : ConflictNames.First(name, type, other => (self.Find(other)?.Type ?? type) == type);
        return Find(name) ?? Add(name, type);
    }

    /// <summary>Frees a field's name for another type, and keeps its values.</summary>
    internal void RenameConflicting(string name, FieldType type)
    {
        if (Find(name) is { } loser && loser.Type == type)
        {
            var self = this;
            var free = ConflictNames.First(name, type, other => self.Find(other) is null);
            Page.Rename(loser, Encoding.UTF8.GetBytes(free));
            loser.IsAgreed = false;
            NoteName(loser);
        }
    }

    private static bool IsConflicting(Field field) => ConflictNames.OriginalOf(field) != field.Name;

    private void NoteName(Field field)
    {
        State.HasConflicts |= IsConflicting(field);
        IsChanged = true;
    }
}
