namespace Trefoil.Simulator;

/// <summary>A plausible bug, injected around the production code to verify that the oracles detect it.</summary>
/// <param name="Name">Its name for <c>trefoil sim --plant</c>.</param>
/// <param name="Breaks">What the bug does wrong.</param>
/// <param name="PlantedIn">Where it is injected.</param>
/// <param name="FoundBy">The oracles that must find it: class names in backticks, with the violated rule.</param>
/// <param name="WithinSeeds">One of the seeds from 1 to this must detect it.</param>
/// <param name="Seed">The first seed known to have detected it; try this one first.</param>
internal sealed record PlantedBug(string Name, string Breaks, string PlantedIn, string FoundBy, int WithinSeeds, ulong Seed)
{
    /// <summary>The scenario that finds it; null for the one with all layers.</summary>
    internal string? Scenario { get; init; }

    internal Func<Simulation, Sabotage> Plant { get; init; } = _ => new Sabotage();
}
