namespace Trefoil.TimeSeries.Query;

/// <summary>Which rows of a function will be looked at.</summary>
/// <param name="Count">The first so many, in the direction of the query; 0 is all.</param>
/// <param name="OnlyValues">A function around it skips empty rows, so they do not count.</param>
internal readonly record struct WantedRows(long Count, bool OnlyValues)
{
    /// <summary>So many are left out at the beginning. Only <see cref="Filling"/> can, for even intervals.</summary>
    public long Skipped { get; init; }
}
