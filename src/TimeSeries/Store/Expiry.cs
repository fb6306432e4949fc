using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>When points of a retention policy are too old, in steps: each moves the cutoff, a record of the log, and sweeps the ordered store.</summary>
internal static class Expiry
{
    private const int StepsPerDuration = 64;

    /// <summary>Points live up to this much longer than their policy says: a 64th of it, at most an hour.</summary>
    public static long StepOf(long durationNs) => Math.Clamp(durationNs / StepsPerDuration, 1, RetentionPolicy.HourNs);

    /// <summary>Points before this time have expired.</summary>
    public static long CutoffOf(long durationNs, long nowNs) =>
        durationNs > 0 ? (nowNs - durationNs) / StepOf(durationNs) * StepOf(durationNs) : long.MinValue;

    /// <summary>The records that move cutoffs on.</summary>
    public static List<CatalogRecord> Records(Catalog catalog, long nowNs)
    {
        var records = new List<CatalogRecord>();
        foreach (var policy in catalog.Databases.SelectMany(database => database.Policies))
        {
            if (CutoffOf(policy.Settings.DurationNs, nowNs) is var step && step > policy.CutoffNs)
            {
                records.Add(new CatalogRecord.Expire(policy.Number, step));
            }
        }

        return records;
    }

    /// <summary>Policies whose blocks are to be looked through.</summary>
    public static IEnumerable<Policy> Due(Catalog catalog) =>
        catalog.Databases.SelectMany(database => database.Policies)
            .Where(policy => policy.CutoffNs > policy.SweptNs);
}
