using Trefoil.Replication.Quorums;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Where the points of a write go, and in which unit their times are.</summary>
/// <param name="Database">Not empty.</param>
/// <param name="RetentionPolicy">Empty for the database's default one.</param>
/// <param name="Precision">Of timestamps without a unit of their own, which is all of them.</param>
/// <param name="Consistency">Copies that are asked for; null for what the cluster's mode says.</param>
internal sealed record WriteTarget(string Database, string RetentionPolicy, TimePrecision Precision, Consistency? Consistency = null)
{
    /// <summary>The size of each timestamp tells its unit, instead of <see cref="Precision"/>.</summary>
    public bool GuessesPrecision { get; init; }

    /// <summary>One bad line refuses all lines.</summary>
    public bool IsAllOrNothing { get; init; }

    /// <summary>The target of version 2's <c>bucket</c>: <c>database/policy</c> or <c>database</c>, as InfluxDB 1.8 reads it; null if it names no database.</summary>
    public static WriteTarget? OfBucket(string bucket, TimePrecision precision)
    {
        var slash = bucket.IndexOf('/', StringComparison.Ordinal);
        var database = slash < 0 ? bucket : bucket[..slash];
        return database.Length == 0 ? null : new WriteTarget(database, slash < 0 ? "" : bucket[(slash + 1)..], precision);
    }
}
