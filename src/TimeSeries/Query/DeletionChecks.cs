using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Refuses a deletion that would take other points than it names.</summary>
internal static class DeletionChecks
{
    public static void Policies(Statement.Delete delete, Database database)
    {
        foreach (var source in delete.Sources.OfType<Source.Measurement>().Where(source => source.Policy.Length > 0))
        {
            if (database.Find(source.Policy) is null)
            {
                throw new QueryFailure($"retention policy not found: {source.Policy}");
            }
        }
    }

    /// <summary>A field would pass for a missing tag, and <c>field != 'x'</c> would delete every series.</summary>
    /// <remarks>Every node knows the fields, so other nodes are asked for their tags only in case of doubt.</remarks>
    public static void Names(Statement.Delete delete, Database database, IPoints points)
    {
        var selector = SeriesSelector.Of(delete.Sources, condition: null);
        bool IsNamed(Measurement measurement) => selector.Has(measurement.Policy, measurement.Name);
        var known = database.Policies.SelectMany(policy => policy.Measurements).Where(IsNamed).ToList();
        var doubtful = TagNames.Doubtful(delete.Condition, known)
            .Union(TagNames.Uncast(delete.Condition).Where(name => name == TagNames.OfMeasurement)).ToList();
        if (doubtful.Count == 0)
        {
            return;
        }

        var found = points.Measurements(database.Policies, delete.Sources).Where(IsNamed).ToList();
        foreach (var name in doubtful)
        {
            var untagged = found.FindAll(measurement => !TagNames.IsTag(name, [measurement], points));
            if (untagged.FindAll(measurement => measurement.Find(name) is not null) is [var holder, ..])
            {
                throw new QueryFailure("fields not supported in WHERE clause during deletion: "
                    + $"{Quoting.Name(name)} is no tag of {Quoting.Name(holder.Name)}");
            }

            if (name is TagNames.OfMeasurement or TagNames.OfKey && untagged.Count > 0)
            {
                throw new QueryFailure(
                    $"{name} is not supported in WHERE clause during deletion: name the measurements in FROM");
            }
        }
    }
}
