namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>The retention policies whose measurements are listed one by one.</summary>
/// <param name="HasAllDatabases">ON *.*</param>
/// <param name="Policy">Null for all.</param>
internal sealed record PolicyScope(bool HasAllDatabases, string? Policy)
{
    /// <summary>Which databases * stands for.</summary>
    public Predicate<string> MayRead { get; init; } = static _ => true;
}
