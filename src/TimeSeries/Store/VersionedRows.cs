using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Puts rows of several series back into the batches that they came in: by version, whatever is left of each.</summary>
internal sealed class VersionedRows
{
    private const int BatchBytes = 100; // of a batch beside its points, about
    private readonly List<Value> _values = [];
    private readonly HashSet<(ulong Version, int Series)> _named = []; // asked, never walked
    private readonly PointBatch _batch = new();

    /// <summary>What the batches will take, at most: each names its series once.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds the values of a row that have this version or a higher one.</summary>
    public void Add(Series series, RowGroup rows, int row, ulong from = 0)
    {
        foreach (var column in rows.Columns)
        {
            if (!column.Has(row) || column.VersionAt(row) < from || column.Field.IsReplaced)
            {
                continue;
            }

            var (version, bits) = (column.VersionAt(row), column.Values[row]);
            var text = column.Texts is { } texts ? texts[(int)bits].ToArray() : null;
            _values.Add(new Value(version, series, rows.Times[row], column.Field, bits, text));
            Bytes += PointBatch.HeadSize + sizeof(ulong) + (text?.Length ?? 0);
            Bytes += _named.Add((version, series.Number)) ? BatchBytes + series.Key.Length : 0;
            Bytes += column.Field.Utf8.Length; // sets of fields are named once per batch, and there may be as many as points
        }
    }

    /// <summary>The batches in the order of their versions.</summary>
    public List<VersionedPoints> Batches()
    {
        _values.Sort();
        var batches = new List<VersionedPoints>();
        for (var i = 0; i < _values.Count; i++)
        {
            var (value, next) = (_values[i], i + 1 < _values.Count ? _values[i + 1] : default);
            if (i == 0 || !value.IsOfPoint(_values[i - 1]))
            {
                _batch.BeginOf(value.Series.Key);
            }

            _batch.Add(value.Field, value.Bits, value.Text);
            if (!value.IsOfPoint(next))
            {
                _batch.End(value.TimeNs);
            }

            var policy = value.Series.Measurement.Policy;
            if (next.Series == default || next.Series.Measurement.Policy != policy || next.Version != value.Version)
            {
                batches.Add(new VersionedPoints(policy.Database.Name, policy.Settings.Name, value.Version, _batch.Bytes.ToArray()));
                _batch.Clear();
            }
        }

        return batches;
    }

    private readonly record struct Value(ulong Version, Series Series, long TimeNs, Field Field, ulong Bits, byte[]? Text) : IComparable<Value>
    {
        public bool IsOfPoint(Value other) => Version == other.Version && Series == other.Series && TimeNs == other.TimeNs;

        public int CompareTo(Value other)
        {
            var order = Version.CompareTo(other.Version);
            order = order != 0 ? order : Series.Measurement.Policy.Number.CompareTo(other.Series.Measurement.Policy.Number);
            order = order != 0 ? order : Series.Number.CompareTo(other.Series.Number);
            order = order != 0 ? order : TimeNs.CompareTo(other.TimeNs);
            return order != 0 ? order : Field.Number.CompareTo(other.Field.Number);
        }
    }
}
