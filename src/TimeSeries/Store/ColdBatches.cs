namespace Trefoil.TimeSeries.Store;

/// <summary>Lists the numbers of cold series in batches that one flush can drop.</summary>
internal static class ColdBatches
{
    /// <summary>Each batch has a reader of its own, because a reader keeps in memory what is dropped after it.</summary>
    public static IEnumerable<int[]> Of(Func<StoreReader> read)
    {
        foreach (var policy in Policies(read))
        {
            for (var first = 0; Next(read, policy, first) is [.., var last] numbers; first = last + 1)
            {
                yield return numbers;
            }
        }
    }

    private static List<Policy> Policies(Func<StoreReader> read)
    {
        using var reader = read();
        return [.. reader.Databases.SelectMany(database => database.Policies).Where(policy => policy.MayHaveCold)];
    }

    private static int[] Next(Func<StoreReader> read, Policy policy, int first)
    {
        using var reader = read();
        var cold = reader.Finder.Stored.ByNumber(policy, TimeBounds.All, first);
        return [.. cold.Take(IndexUpkeep.MaxSeries).Select(series => series.Number)];
    }
}
