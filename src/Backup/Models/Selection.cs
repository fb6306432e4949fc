namespace Trefoil.Backup.Models;

/// <summary>What a merge brings back into a cluster that serves.</summary>
/// <param name="Model">The <see cref="IModelBackup.Name"/> of its data.</param>
internal abstract record Selection(string Model);

/// <summary>A numbered database of keys.</summary>
internal sealed record KeySelection(int Database) : Selection("keys")
{
    /// <summary>Null for all keys.</summary>
    public Func<ReadOnlySpan<byte>, bool>? Matches { get; init; }

    /// <summary>A key that the cluster has with another value or expiry time is replaced.</summary>
    public bool Overwrites { get; init; }
}

/// <summary>A database of time series, or one measurement in all of its retention policies.</summary>
internal sealed record PointSelection(string Database, string? Measurement = null) : Selection("timeseries")
{
    /// <summary>Another database that gets the points.</summary>
    public string? Into { get; init; }

    public string Target => Into ?? Database;
}
