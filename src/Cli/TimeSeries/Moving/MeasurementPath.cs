using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>A measurement in a policy. An empty policy is the default one.</summary>
internal readonly record struct MeasurementPath(string Database, string Policy, string Name)
{
    /// <summary>As a query names it.</summary>
    public string Quoted => Spell(Quoting.Quoted);

    /// <summary>As a message names it.</summary>
    public override string ToString() => Spell(Quoting.Name);

    private string Spell(Func<string, string> quote) =>
        $"{quote(Database)}.{(Policy.Length > 0 ? quote(Policy) : "")}.{quote(Name)}";
}
