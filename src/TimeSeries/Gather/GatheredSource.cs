using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Gather;

/// <summary>What a node read of a group, for one of the reads: sums, or points of a series.</summary>
internal sealed class GatheredSource : PointSource, IComparable<GatheredSource>
{
    private static readonly RowTable NoRows = new(1);
    private readonly int _read;
    private readonly int _place;
    private readonly Tag[] _tags = [];
    private readonly RowTable _rows = NoRows;
    private readonly WindowSums? _sums;
    private readonly Budget? _budget;
    private long? _bytes;
    private int _taken;

    public GatheredSource(Part.Sums sums, Budget budget) => (_read, _sums, _budget) = (sums.Read, sums.Windows, budget);

    public GatheredSource(Part.Rows rows) => (_read, _place, _tags, _rows) = (rows.Read, rows.Source, rows.Tags as Tag[] ?? [.. rows.Tags], rows.Table);

    /// <summary>All of it has been taken by <see cref="Take"/>.</summary>
    public bool IsUsedUp { get; private set; }

    public override int? OnlyRead => _read;

    public override long Bytes => _bytes ??= 128 + _rows.Measure() + BytesOf(_tags)
        + ((_sums?.Starts.Length ?? 0) * (PartWriter.PartialWidth + 1L) * sizeof(long));

    /// <summary>About what tags take that another node sent.</summary>
    public static long BytesOf(IEnumerable<Tag> tags) =>
        tags.Sum(tag => 16 + Cell.BytesOf(tag.Key) + Cell.BytesOf(tag.Value));

    /// <summary>The points after one <see cref="RowTable.Order"/> and up to another; null if there are none.</summary>
    public GatheredSource? Take(long after, long through, bool descending)
    {
        if (after == long.MinValue && through == long.MaxValue)
        {
            IsUsedUp = true;
            return this;
        }

        var first = _taken;
        for (; _taken < _rows.Count && RowTable.Order(_rows.Times[_taken], descending) <= through; _taken++)
        {
            first += RowTable.Order(_rows.Times[_taken], descending) <= after ? 1 : 0;
        }

        IsUsedUp = _taken == _rows.Count;
        return first == _taken ? null : new(new Part.Rows(_read, _place, _tags, _rows.Cut(first, _taken - first)));
    }

    public override IEnumerable<RowTable> Pages(PointRead read, RowTable page) =>
        read.Index == _read && _rows.Count > 0 ? [_rows] : [];

    public override void Read(PointRead read, RowTable rows)
    {
        if (read.Index == _read)
        {
            rows.Add(_rows);
        }
    }

    public override bool TryAdd(PointRead read, PartialWindows partials)
    {
        if (read.Index == _read && _sums is not null)
        {
            partials.Add(_sums, _budget!);
        }

        return true;
    }

    /// <summary>The order in which one store would have them: points of one time are shown in it.</summary>
    public int CompareTo(GatheredSource? other) => _place != other!._place ? _place.CompareTo(other._place) : Series.CompareTags(_tags, other._tags);
}
