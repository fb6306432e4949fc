namespace Trefoil.Simulator;

/// <summary>What to simulate. Immutable; everything that is not given is drawn from the seed.</summary>
internal sealed record SimulationOptions
{
    /// <summary>The same seed and options give the same run, event by event.</summary>
    public required ulong Seed { get; init; }

    /// <summary>Nodes, 1..32; 0 draws 3..7 from the seed.</summary>
    public int Nodes { get; init; }

    /// <summary>Virtual time during which faults happen; healing comes on top.</summary>
    public TimeSpan FaultPhase { get; init; } = TimeSpan.FromSeconds(40);

    /// <summary>Virtual time within which a healed cluster must have converged.</summary>
    public TimeSpan HealLimit { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>Receives every line of the trace as it happens; null keeps only a tail for failures.</summary>
    public Action<string>? Trace { get; init; }

    /// <summary>Runs the key-value engine, replication and migration. If false, only the control plane runs.</summary>
    public bool Shards { get; init; }

    /// <summary>Most members store assertions, whose ranges split, merge and move.</summary>
    public bool Ranges { get; init; }

    /// <summary>Most members store time series, whose shards change owners. Control plane part only.</summary>
    public bool TimeSeries { get; init; }

    /// <summary>Clients write time-series points to the nodes.</summary>
    /// <remarks>The shard map is static, except with <see cref="TimeSeries"/> under a lifecycle.</remarks>
    public bool Points { get; init; }

    /// <summary>The settings that all seeds share; null leaves everything to the seed. <see cref="Scenario.OptionsOf"/>
    /// sets the matching options.</summary>
    public Scenario? Scenario { get; init; }

    /// <summary>Members join, leave and are reset, and any node may issue any request, so keys may be lost. If false,
    /// clients run and check their replies. Implied without <see cref="Shards"/>.</summary>
    public bool Churn { get; init; }

    /// <summary>Replaces the fault plan with one migration between two shards of three, and one process crash right
    /// after the given step.</summary>
    internal (int Step, CrashRole Role)? CrashStep { get; init; }

    /// <summary>A bug injected around the code under test, to verify that the oracles find it.</summary>
    public PlantedBug? Planted { get; init; }
}
