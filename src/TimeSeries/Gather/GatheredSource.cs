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

    public GatheredSource(Part.Sums sums, Budget budget) => (_read, _sums, _budget) = (sums.Read, sums.Windows, budget);

    public GatheredSource(Part.Rows rows) => (_read, _place, _tags, _rows) = (rows.Read, rows.Source, rows.Tags as Tag[] ?? [.. rows.Tags], rows.Table);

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
