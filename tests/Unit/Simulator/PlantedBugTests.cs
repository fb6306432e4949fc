using Trefoil.Cli.Simulate;
using Trefoil.Simulator;
using Trefoil.Simulator.Planting;
using Trefoil.Simulator.Scenarios;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Simulator;

/// <summary>The checks can see: every planted bug is found, by the scenario that is green without it.</summary>
public sealed class PlantedBugTests
{
    private static readonly Scenario AllLayers = ScenarioCatalog.Find("all-layers")!;

    /// <summary>The same faults without long quiet stretches between: most bugs show in a quarter of the time.</summary>
    private static readonly Scenario Dense = new() { Name = "all-layers" };

    public static TheoryData<string> Names => [.. PlantedBugs.All.Select(bug => bug.Name)];

    /// <summary>The seed that the table names, in brief and then as <c>trefoil sim</c> runs it; or, since changes of the simulator change what a seed does, one of those before the limit.</summary>
    [Theory]
    [Trait(Soak.Trait, "yes")]
    [MemberData(nameof(Names))]
    public void A_planted_bug_is_found_by_an_oracle_that_the_table_names(string name)
    {
        var bug = PlantedBugs.Find(name)!;
        var oracles = bug.FoundBy.Split('`').Where((_, index) => index % 2 == 1).ToList();
        var others = new List<string>();
        var own = bug.Scenario is null ? null : ScenarioCatalog.Find(bug.Scenario)!;
        var (brief, full) = (own ?? Dense, own ?? AllLayers);
        var seeds = Enumerable.Range(1, bug.WithinSeeds).Select(seed => (brief, Seed: (ulong)seed));
        foreach (var (scenario, seed) in seeds.Prepend((full, bug.Seed)).Prepend((brief, bug.Seed)).Distinct())
        {
            var result = Run(scenario, seed, bug);
            if (result.Oracle is { } oracle && oracles.Contains(oracle))
            {
                if (seed != bug.Seed)
                {
                    // The search can take a minute. -diagnostics shows this.
                    TestContext.Current.SendDiagnosticMessage($"{name}: give it seed {seed} in PlantedBugs");
                }

                // A test run leaves the control to the tests that run many seeds without a bug.
                if (Soak.IsOn)
                {
                    Assert.Null(Run(scenario, seed, null).Failure);
                }

                return;
            }

            if (result.Failure is not null)
            {
                others.Add($"{result.Oracle ?? "no oracle"}: {result.Failure}");
            }
        }

        Assert.Fail($"Not found in {bug.WithinSeeds} seeds by {bug.FoundBy}. Instead:\n{string.Join('\n', others)}");
    }

    [Fact]
    public void An_exception_fails_a_run_and_is_credited_to_no_oracle()
    {
        var result = Simulation.Run(Dense.OptionsOf(1) with { Trace = _ => throw new InvalidDataException("broken") });

        Assert.Contains("broken", result.Failure, StringComparison.Ordinal);
        Assert.Null(result.Oracle);
    }

    [Fact]
    public void The_page_on_testing_has_the_table_of_planted_bugs()
    {
        var page = File.ReadAllLines(Path.Combine(Repository.Root, "docs", "testing.md"));
        var rows = page.SkipWhile(line => line != "## Planted bugs").Skip(1).TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal));

        Assert.Equal(
            PlantedBugs.All.Select(bug => $"| `{bug.Name}` | {bug.Breaks} | {bug.PlantedIn} | {bug.FoundBy} | {bug.WithinSeeds} |"),
            rows);
    }

    [Fact]
    public void Every_planted_bug_can_be_found_by_its_name() =>
        Assert.All(PlantedBugs.All, bug => Assert.Same(bug, PlantedBugs.Find(bug.Name)));

    private static SimulationResult Run(Scenario scenario, ulong seed, PlantedBug? bug) => Simulation.Run(scenario.OptionsOf(seed) with { Planted = bug });
}
