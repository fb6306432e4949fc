using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator;

/// <summary>A seed that once violated an oracle and is now always run. <paramref name="Nodes"/> is the node count (0
/// lets the seed choose), and <paramref name="What"/> describes the failure.</summary>
internal sealed record Regression(ulong Seed, int Nodes, string What);

/// <summary>The settings that all seeds of a run share. Each seed draws whatever the scenario leaves open.</summary>
internal sealed record Scenario
{
    /// <summary>The largest node count that a scenario or the command line may request.</summary>
    public const int MostNodes = 32;

    // // Keeps these draws independent of the simulation's draws from the same seed.
    private const ulong Salt = 0x53_43_45_4E_41_52_49_4F;

    /// <summary>An embedded scenario's name or a file path, as passed to <c>--scenario</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The scenario's purpose, in one sentence.</summary>
    public string About { get; init; } = "";

    /// <summary>The minimum node count; 0 lets the seed choose.</summary>
    public int FewestNodes { get; init; }

    /// <summary>The maximum node count that a seed may draw.</summary>
    public int LargestNodes { get; init; }

    /// <summary>The duration of the fault phase.</summary>
    public TimeSpan? FaultPhase { get; init; }

    /// <summary>True: members join, leave and are reset. False: they replicate, and clients check the data. Null: true
    /// for every second seed.</summary>
    public bool? Churn { get; init; }

    /// <summary>Most members store assertions, whose ranges split, merge and move. Null: every sixth seed, starting
    /// with the third.</summary>
    public bool? Ranges { get; init; }

    /// <summary>Most members store time series, whose shards change owners. Null: every twelfth seed, starting with the
    /// fifth.</summary>
    public bool? TimeSeries { get; init; }

    /// <summary>Clients write time-series points to the nodes. Null: every fifth seed, from the second.</summary>
    public bool? Points { get; init; }

    /// <summary>The value of <c>replication_mode</c>; null lets the seed choose.</summary>
    public string? Mode { get; init; }

    /// <summary>The value of <c>replication_ack</c>; null lets the seed choose.</summary>
    public string? Ack { get; init; }

    /// <summary>If true, only the listed faults happen. Otherwise each seed draws the others.</summary>
    public bool IsCalm { get; init; }

    /// <summary>Seeds that once failed under this scenario.</summary>
    public IReadOnlyList<Regression> Regressions { get; init; } = [];

    /// <summary>founding, scaling, operations, standalone, relay or outages; null for a manually built cluster.</summary>
    internal string? Lifecycle { get; init; }

    /// <summary>With a lifecycle, the founder's setting <c>shards</c>.</summary>
    internal string? Shards { get; init; }

    /// <summary>Clients also change the time-series schema and delete points.</summary>
    internal bool ChangesSchema { get; init; }

    internal IReadOnlyList<PlanSetting> Faults { get; init; } = [];

    /// <summary>The options of one seed of this scenario.</summary>
    public SimulationOptions OptionsOf(ulong seed)
    {
        var options = new SimulationOptions
        {
            Seed = seed,
            Scenario = this,
            Nodes = FewestNodes == 0 ? 0 : FewestNodes + new Prng(seed ^ ~Salt).Below(LargestNodes - FewestNodes + 1),
            Shards = true,
            Churn = Churn ?? seed % 2 == 1,
            Ranges = Ranges ?? seed % 6 == 3,
            TimeSeries = TimeSeries ?? seed % 12 == 5,
            Points = Points ?? seed % 5 == 2,
        };
        return FaultPhase is { } length ? options with { FaultPhase = length } : options;
    }

    /// <summary>Applies this scenario's settings on top of the plan that the seed drew.</summary>
    internal FaultPlan Over(FaultPlan drawn, ulong seed)
    {
        var random = new Prng(seed ^ Salt);
        var plan = IsCalm ? drawn.Healed() : drawn;
        foreach (var setting in Faults)
        {
            plan = setting.Over(plan, random);
        }

        var settings = plan.Control.Settings;
        settings = Mode is null ? settings : With(settings, "replication_mode", Mode);
        settings = Ack is null ? settings : With(settings, "replication_ack", Ack);
        return plan with { AckDurable = Ack is null ? plan.AckDurable : Ack == "durable", Control = plan.Control with { Settings = settings } };
    }

    private static IReadOnlyList<Setting> With(IReadOnlyList<Setting> settings, string name, string value) =>
        [.. settings.Where(setting => setting.Key != name), new Setting(name, value)];
}
