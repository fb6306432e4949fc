using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>A measurement of one retention policy: its fields and its series. Any thread may read it; <see cref="StoreReader"/> knows which series are there.</summary>
public sealed class Measurement
{
    private Field[] _byNumber = [];
    private Field[] _byName = [];
    private TagIndex _index = new();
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

    internal TagIndex Index => Volatile.Read(ref _index);

    /// <summary>Series in memory that are not dropped; for the writer.</summary>
    internal int LiveSeries { get; private set; }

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
    public Field? Find(string field)
    {
        var fields = Volatile.Read(ref _byName);
        var (low, high) = (0, fields.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = string.CompareOrdinal(fields[middle].Name, field);
            if (order == 0)
            {
                return fields[middle];
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return null;
    }

    /// <summary>Whether it is the one that had this name at an LSN already, and none that came after a drop.</summary>
    internal bool IsOlderThan(ulong lsn)
    {
        foreach (var series in _index.All.All)
        {
            if (series.IsStoredAt(lsn))
            {
                return true;
            }
        }

        return false;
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
        Volatile.Write(ref _byName, [.. _byName.Where(other => other.Name != name).Append(field).OrderBy(other => other.Name, StringComparer.Ordinal)]);
        IsChanged = true;
        return field;
    }

    internal void Add(Series series)
    {
        _index.Add(series);
        LiveSeries++;
    }

    /// <summary>The series are dropped or evicted already. The index forgets them when they are more than those that stay: readers skip them until then.</summary>
    internal void Forget(int count)
    {
        LiveSeries -= count;
        if (_index.All.All.Length > 2 * LiveSeries)
        {
            CompactIndex();
        }
    }

    /// <summary>Leaves only the live series, and their tag values, in the index.</summary>
    internal void CompactIndex()
    {
        if (_index.All.All.Length > LiveSeries)
        {
            var index = new TagIndex();
            foreach (var series in _index.All.All)
            {
                if (series.Until == ulong.MaxValue)
                {
                    index.Add(series);
                }
            }

            Volatile.Write(ref _index, index);
        }
    }
}
