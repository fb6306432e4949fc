using Trefoil.Cli.TimeSeries.Import;

namespace Trefoil.Cli.TimeSeries.Export;

/// <summary>The points to export. An empty list stands for all policies, or for all measurements.</summary>
internal sealed record ExportChoice(string Database, string[] Policies, string[] Measurements, Period Period);
