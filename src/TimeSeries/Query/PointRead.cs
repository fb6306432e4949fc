namespace Trefoil.TimeSeries.Query;

/// <summary>What is wanted of the points of each group: by one call of a plan, or for its rows. Known before the first group is.</summary>
/// <param name="Index">Its place among the reads of a run.</param>
/// <param name="Request">Which cells of which points.</param>
/// <param name="Windows">From when to when, and in which intervals.</param>
internal sealed record PointRead(int Index, ReadRequest Request, Windows Windows)
{
    /// <summary>The function that may be answered by <see cref="PartialWindows"/>; empty if only points will do.</summary>
    public string Function { get; init; } = "";

    /// <summary>"first" or "last": one point from this end of each series is enough. Empty: all are wanted.</summary>
    public string End { get; init; } = "";

    /// <summary>Points of each series, in the direction of the query; 0 is all.</summary>
    public long MaxRows { get; init; }

    /// <summary>Intervals with points of each series, in the direction of the query; 0 is all.</summary>
    /// <remarks>A source may give more. So a group's later intervals may have only some of their points.</remarks>
    public long MaxWindows { get; init; }
}
