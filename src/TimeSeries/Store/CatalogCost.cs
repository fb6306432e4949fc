namespace Trefoil.TimeSeries.Store;

/// <summary>The heap bytes that each part of a catalog takes, with its share of the tables that hold it.</summary>
/// <remarks>A test compares them with the real heap. Lengths are those of names or keys.</remarks>
internal static class CatalogCost
{
    /// <summary>A series' place in one list, which has up to half as many free ones.</summary>
    public const int ListEntry = 6;

    /// <summary>A tag key or value of a measurement. Its name is part of a series' key.</summary>
    public const int TagName = 64;

    /// <summary>The index of a measurement that has series in memory.</summary>
    public const int Index = 128;

    /// <summary>More than a usual series takes, even if all of its tag values are new.</summary>
    public const int LargeSeries = 4096;

    /// <summary>The fewest bytes that a tag takes in a series' key.</summary>
    private const int ShortestTag = 4;

    /// <summary>Without its tags' lists.</summary>
    public static long OfSeries(int keyLength) => 136 + keyLength;

    public static long OfMeasurement(int length) => 64 + (length * 5L / 4);

    public static long OfField(int length) => 52 + (length * 5L / 4);

    /// <summary>An upper bound for some series, if all of them and all of their tags are new.</summary>
    public static long MostOfSeries(int count, long keyBytes) =>
        (count * (OfSeries(0) + Index + ListEntry)) + (keyBytes * (2 + (((2 * TagName) + ListEntry) / ShortestTag)));
}
