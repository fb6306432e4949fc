using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Finds names that a condition on series would take for a missing tag, which they are not.</summary>
internal static class TagNames
{
    /// <summary>InfluxDB's name for the measurement in a condition.</summary>
    public const string OfMeasurement = "_name";

    /// <summary>InfluxDB's name for a tag's key in a condition.</summary>
    public const string OfKey = "_tagKey";

    /// <summary>The names without a cast that are fields of the measurements, or <see cref="OfKey"/>.</summary>
    public static IEnumerable<string> Doubtful(Expression? condition, IEnumerable<Measurement> measurements) =>
        Uncast(condition).Where(name => name == OfKey || measurements.Any(one => one.Find(name) is not null));

    /// <summary>The first doubtful name that is a tag in none of the measurements; null if there is none.</summary>
    public static string? Mistaken(Expression? condition, IReadOnlyList<Measurement> measurements, IPoints points) =>
        Doubtful(condition, measurements).FirstOrDefault(name => !IsTag(name, measurements, points));

    public static bool IsTag(string name, IReadOnlyList<Measurement> measurements, IPoints points) =>
        measurements.Any(measurement => points.TagKeys(measurement).Contains(name));

    public static IEnumerable<string> Uncast(Expression? condition) =>
        (condition?.All() ?? []).OfType<Expression.Reference>()
            .Where(reference => reference is { Type: DataType.Unknown, Name: not "time" })
            .Select(reference => reference.Name).Distinct();
}
