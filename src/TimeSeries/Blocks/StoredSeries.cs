namespace Trefoil.TimeSeries.Blocks;

/// <summary>What it takes to find the blocks of a series. None of its groups begins outside the two times.</summary>
internal readonly record struct StoredSeries(
    int Number, uint Policy, long FirstNs = long.MinValue, long LastNs = long.MaxValue);
