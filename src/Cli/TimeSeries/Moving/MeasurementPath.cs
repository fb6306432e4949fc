using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>A measurement in a policy. An empty policy is the default one.</summary>
internal readonly record struct MeasurementPath(string Database, string Policy, string Name)
{
    /// <summary>As a query names it.</summary>
    public override string ToString() =>
        $"{Quoting.Name(Database)}.{(Policy.Length > 0 ? Quoting.Name(Policy) : "")}.{Quoting.Name(Name)}";
}
