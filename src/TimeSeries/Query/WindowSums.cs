using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Query;

/// <summary>What some points of some windows come to: what <see cref="PartialWindows"/> hand over to each other.</summary>
/// <param name="Type">Of the values.</param>
/// <param name="Starts">The windows' first times.</param>
/// <param name="Partials">One for each window, none of them empty.</param>
internal sealed record WindowSums(FieldType Type, long[] Starts, Partial[] Partials);
