using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Which series are wanted, how they are put together, and what is then read of them.</summary>
/// <param name="Measurements">Whose.</param>
/// <param name="Condition">What has to hold for a point, its references with their types; null means nothing.</param>
/// <param name="Tags">Keys of the tags to group by, in order.</param>
/// <param name="Reads">All that will be read of each group.</param>
internal sealed record GroupRequest(IReadOnlyList<Measurement> Measurements, Expression? Condition, IReadOnlyList<string> Tags, IReadOnlyList<PointRead> Reads)
{
    /// <summary>SLIMIT and SOFFSET, which hold for each measurement: that is how clients page through one after the other.</summary>
    public Paging Paging { get; init; }

    /// <summary>The last group comes first, and the latest point.</summary>
    public bool Descending { get; init; }

    /// <summary>No group before this one; null for the beginning.</summary>
    public Group? First { get; init; }

    /// <summary>No group behind this one; null for the end.</summary>
    public Group? Last { get; init; }

    /// <summary>Series outside these times do not matter. SLIMIT and SOFFSET count those of any time.</summary>
    public TimeBounds Times => Reads.Count > 0 && Paging is { SeriesLimit: 0, SeriesOffset: 0 }
        ? new(Reads.Min(read => read.Windows.From), Reads.Max(read => read.Windows.To))
        : TimeBounds.All;

    /// <summary>Whether a group is between the first and the last.</summary>
    public bool Includes(Group group) => (First is null || group.CompareTo(First) >= 0) && (Last is null || group.CompareTo(Last) <= 0);
}
