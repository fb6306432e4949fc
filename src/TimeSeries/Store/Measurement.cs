using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>A measurement of one retention policy: its fields and its series. Any thread may read it; <see cref="StoreReader"/> knows which series are there.</summary>
internal sealed class Measurement
{
    private Field[] _byNumber = [];
    private Field[] _byName = [];
    private volatile Field[] _conflicting = [];
    private long _fieldBytes;
    private volatile ColdSummary _cold = ColdSummary.Empty;

    internal Measurement(Policy policy, string name) => (Policy, Name) = (policy, name);

    /// <summary>Unique in its retention policy.</summary>
    public string Name { get; }

    /// <summary>Where its points are.</summary>
    public Policy Policy { get; }

    /// <summary>By name, in the order of their characters.</summary>
    public IReadOnlyList<Field> Fields => Volatile.Read(ref _byName);

    /// <summary>In the order in which they came.</summary>
    internal Field[] ByNumber => Volatile.Read(ref _byNumber);

    /// <summary>The fields that have one of the <see cref="ConflictNames"/>, by name.</summary>
    internal Field[] Conflicting => _conflicting;

    /// <summary>Its memory with that of its fields; for the writer.</summary>
    internal long Bytes => CatalogCost.OfMeasurement(Name.Length) + _fieldBytes;

    /// <summary>Series in memory that are not dropped; for the writer.</summary>
    internal int LiveSeries { get; set; }

    internal ColdSummary Cold { get => _cold; set => _cold = value; }

    /// <summary>What the ordered store has as <see cref="Cold"/>; for the writer.</summary>
    internal ColdSummary StoredCold { get; set; } = ColdSummary.Empty;

    /// <summary>It has no series, in memory or cold; for the writer.</summary>
    internal bool IsEmpty => LiveSeries == 0 && Cold.Count == 0;

    /// <summary>It differs from what the ordered store has; for the writer.</summary>
    internal bool IsChanged { get; set; }

    /// <summary>All nodes agree on fields of it: it stays without series, which others may have.</summary>
    internal bool IsAgreed => Array.Exists(Volatile.Read(ref _byName), known => known.IsAgreed);

    /// <summary>The field of this name; null if no point had one.</summary>
    public Field? Find(string field) => Find(field.AsSpan());

    internal Field? Find(ReadOnlySpan<char> field)
    {
        var fields = Volatile.Read(ref _byName);
        return IndexOf(fields, field) is >= 0 and var at ? fields[at] : null;
    }

    /// <summary>Of two fields with one name the later one counts. The other keeps its number, and its values are in nobody's way.</summary>
    internal Field Add(string name, FieldType type)
    {
        var field = new Field(_byNumber.Length, name, type);
        if (Find(name) is { } replaced)
        {
            (replaced.IsAgreed, replaced.IsReplaced) = (false, true);
        }

        Volatile.Write(ref _byNumber, [.. _byNumber, field]);
        _fieldBytes += CatalogCost.OfField(name.Length);
        Policy.Grow(CatalogCost.OfField(name.Length));
        List(field, _byName, _conflicting);
        return field;
    }

    /// <summary>The field for values of this name and type, which is added if it is new.</summary>
    internal Field Take(string name, FieldType type)
    {
        name = Fits(name) ? name : ConflictNames.First(name, type, Fits);
        return Find(name) ?? Add(name, type);

        bool Fits(string candidate) => (Find(candidate)?.Type ?? type) == type;
    }

    /// <summary>Frees a field's name for another type, and keeps its values.</summary>
    internal void RenameConflicting(string name, FieldType type)
    {
        if (Find(name) is { } loser && loser.Type == type)
        {
            loser.Rename(ConflictNames.First(name, type, candidate => Find(candidate) is null));
            List(loser, [.. _byName.Where(other => other != loser)], [.. _conflicting.Where(other => other != loser)]);
        }
    }

    /// <summary>The place of a name among sorted fields, or the complement of where it belongs.</summary>
    private static int IndexOf(Field[] sorted, ReadOnlySpan<char> name)
    {
        var (low, high) = (0, sorted.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = sorted[middle].Name.AsSpan().SequenceCompareTo(name);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }

    /// <summary>Makes a field the one that its name stands for.</summary>
    private void List(Field field, Field[] byName, Field[] conflicting)
    {
        Volatile.Write(ref _byName, With(byName));
        _conflicting = ConflictNames.OriginalOf(field) == field.Name ? conflicting : With(conflicting);
        IsChanged = true;

        Field[] With(Field[] sorted)
        {
            var at = IndexOf(sorted, field.Name);
            var (before, after) = at >= 0 ? (at, at + 1) : (~at, ~at);
            return [.. sorted.AsSpan(0, before), field, .. sorted.AsSpan(after)];
        }
    }
}
