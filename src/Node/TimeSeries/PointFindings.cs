using Trefoil.Admin.Checks;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.TimeSeries;

/// <summary>What the check reports of a store of points. Any thread.</summary>
internal static class PointFindings
{
    private const int MostShown = 5;

    public static IEnumerable<Finding> Of(TimeSeriesStore store)
    {
        if (FirstFew(store.TypeConflicts) is { } fields)
        {
            yield return new(FindingKind.TypeConflict, $"Values that lost a conflict of types are in {fields}");
        }

        var failures = store.ContinuousQueries.Where(query => query.Last.Error.Length > 0)
            .Select(query => $"{query.Name} on {query.Database} ({query.Last.Error})");
        if (FirstFew(failures) is { } queries)
        {
            yield return new(FindingKind.QueryFailing, $"Continuous queries fail: {queries}");
        }
    }

    private static string? FirstFew(IEnumerable<string> all) => all.Take(MostShown + 1).ToList() switch
    {
        [] => null,
        { Count: > MostShown } many => $"{string.Join(", ", many[..MostShown])}, and others",
        var few => string.Join(", ", few),
    };
}
