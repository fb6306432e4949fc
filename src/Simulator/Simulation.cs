using System.Globalization;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Primitives;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Simulator.Clients;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>A whole cluster on virtual time: production cores, a faulty network and disks, and oracles.</summary>
/// <remarks>One thread, one event queue, one seed. First the workload runs under faults, and every oracle must hold at
/// every step. Then the faults stop, and every cluster must converge within
/// <see cref="SimulationOptions.HealLimit"/>.</remarks>
internal sealed class Simulation
{
    /// <summary>A run that exceeds this event rate is treated as livelocked.</summary>
    private const long MaxEventsPerSecond = 200_000;

    internal const string ClusterName = "sim";

    /// <summary>Virtual time zero in milliseconds since 1970.</summary>
    internal const long WallClockStart = 1_800_000_000_000;

    private readonly Trace _trace;

    /// <summary>Key order within a slot affects what is logged and sent, so it must not vary by process.</summary>
    static Simulation() => AppContext.SetSwitch(KeyHash.Repeatable, true);

    private Simulation(SimulationOptions options)
    {
        Options = options;
        Sabotage = options.Planted?.Plant(this) ?? new Sabotage();
        _trace = new Trace(options.Trace);
        var random = new Prng(options.Seed);
        var count = options.Nodes > 0 ? options.Nodes : 3 + random.Below(5);
        Plan = FaultPlan.Draw(random.Fork(), options.FaultPhase, count, options.Ranges);
        Plan = options.Scenario?.Over(Plan, options.Seed) ?? Plan;
        Plan = options.Scenario?.Lifecycle == ClusterLifecycle.Large ? LargeCluster.Defaults(Plan) : Plan;
        Plan = options.CrashStep is null ? Plan : Plan.Quiet();
        Plan = options.Ranges ? Plan with { Control = Plan.Control with { Settings = [.. Plan.Control.Settings, .. RangeOperators.SettingsOf(options.Seed)] } } : Plan;
        Network = new VirtualNetwork(this, random.Fork(), count + ClientTraffic.Machines);
        Streams = new VirtualStreams(this);
        Oracles = new Oracles(this);
        Faults = new FaultInjector(this, random.Fork());
        Workload = new Workload(this, random.Fork());
        Atomicity = options.Scenario?.Lifecycle == ClusterLifecycle.Standalone ? new AtomicityOracle(this) : null;
        Traffic = new ClientTraffic(this, random.Fork());
        Steps = new CrashSteps(this);
        Nodes = [.. Enumerable.Range(0, count).Select(index => new SimulatedNode(this, index, random.Fork()))];
        Ranges = new RangeOperators(this, random.Fork());
        Claims = new ClaimTraffic(this, new Prng(options.Seed + (1UL << 41)));
        TimeSeries = new ShardOperators(this, new Prng(options.Seed + (1UL << 42)));
        Points = new PointTraffic(this, new Prng(options.Seed + (1UL << 44)));
        Schema = options.Scenario is { ChangesSchema: true } ? new SchemaTraffic(this) : null;
        var settings = Points.Map is TopologyPointMap map ? map.Settings
            : options.TimeSeries ? ShardOperators.Settings : [];

        Setting[] rate = Plan.CopyRate > 0 ? [new(MigrationRound.RateSetting, $"{Plan.CopyRate}")] : [];
        Plan = Plan with
        {
            Control = Plan.Control with { Settings = [.. Plan.Control.Settings, .. settings, .. rate] },
        };
        Lifecycle = options.Scenario?.Lifecycle is { } kind ? new ClusterLifecycle(this, kind) : null;
    }

    internal ReadOracle Reads => field ??= new(this);

    internal SimulationOptions Options { get; }

    /// <summary>Some runs rely on leases and promises alone, whose bugs confirmation would hide from the clients.</summary>
    internal bool ConfirmsReads => Plan.Freezes is not null || (Options.Planted is null && Options.Seed % 5 != 0);

    /// <summary>A no-op unless a bug is planted.</summary>
    internal Sabotage Sabotage { get; }

    internal TimeSpan Now { get; private set; }

    internal EventQueue Queue { get; } = new();

    internal SimulationCounts Counts { get; } = new();

    internal FaultPlan Plan { get; private set; }

    internal VirtualNetwork Network { get; }

    internal VirtualStreams Streams { get; }

    internal Oracles Oracles { get; }

    /// <summary>Null unless clients use the cluster as a standalone one.</summary>
    internal AtomicityOracle? Atomicity { get; }

    internal FaultInjector Faults { get; }

    internal Workload Workload { get; }

    internal ClientTraffic Traffic { get; }

    internal CrashSteps Steps { get; }

    internal RangeOperators Ranges { get; }

    internal ClaimTraffic Claims { get; }

    internal ShardOperators TimeSeries { get; }

    internal PointTraffic Points { get; }

    /// <summary>Null unless the scenario changes the schema.</summary>
    internal SchemaTraffic? Schema { get; }

    /// <summary>Replaces the operators who meet nodes and place slots by hand; null in most scenarios.</summary>
    internal ClusterLifecycle? Lifecycle { get; }

    /// <summary>True if members join and leave in this run.</summary>
    internal bool Churns => !Options.Shards || Options.Churn;

    internal bool IsHealing { get; private set; }

    internal TimeSpan HealingSince { get; private set; }

    internal IReadOnlyList<SimulatedNode> Nodes { get; }

    /// <summary>The key members of all machines.</summary>
    internal IEnumerable<SimulatedMember> Members => Nodes.SelectMany(node => node.Members.All);

    internal List<Phase> Phases { get; } = [];

    /// <summary>Runs one seed to the end. The result includes any oracle violation or exception.</summary>
    public static SimulationResult Run(SimulationOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Nodes, 32, nameof(options));
        return RunAnySize(options);
    }

    internal static SimulationResult RunAnySize(SimulationOptions options)
    {
        var world = new Simulation(options);
        string? failure = null;
        string? oracle = null;
        try
        {
            world.Run();
        }
        catch (OracleViolation violation)
        {
            (failure, oracle) = (violation.Message, violation.Oracle);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            failure = $"The code under test threw: {error}";
        }

        return new SimulationResult(
            options.Seed, world._trace.Hash, world.Now, world.Counts,
            failure is null ? null : $"seed {options.Seed} at {world.Now.TotalSeconds:F4} s: {failure}",
            failure is null ? [] : world._trace.Tail())
        {
            Oracle = oracle,
            Phases = world.Phases,
        };
    }

    internal SimulatedNode? NodeAt(string host)
    {
        // Most nodes keep their first host, 10.0.0.(index + 1).
        if (int.TryParse(host.AsSpan(host.LastIndexOf('.') + 1), CultureInfo.InvariantCulture, out var number)
            && Nodes.ElementAtOrDefault(number - 1) is { Gone: false } first && first.Host == host)
        {
            return first;
        }

        foreach (var node in Nodes)
        {
            if (node.Host == host && !(node.Gone && Nodes.Any(next => next.Host == host && !next.Gone)))
            {
                return node;
            }
        }

        return null;
    }

    internal void Note(string what, int node, int other, ulong weight, object? detail) =>
        _trace.Add(Now, what, node, other, weight, detail);

    /// <summary>Updates only the trace hash, for events that are too frequent to log.</summary>
    internal void Mix(int from, int to, int length) => _trace.Mix(Now, from, to, length);

    internal void RunUntil(TimeSpan end)
    {
        var budget = (long)(((end - Now).TotalSeconds + 1) * MaxEventsPerSecond * Math.Max(1, Nodes.Count / 32));
        while (Queue.Next <= end)
        {
            Now = Queue.Next > Now ? Queue.Next : Now;
            Queue.Take()();
            if (--budget == 0)
            {
                throw new OracleViolation($"more than {MaxEventsPerSecond} events per virtual second: something runs in circles");
            }
        }

        Now = end;
    }

    private void Run()
    {
        if (Lifecycle is { IsLarge: true })
        {
            new LargeCluster(this, Lifecycle).Run();
            return;
        }

        if (Lifecycle is null)
        {
            Workload.Start();
        }

        if (Options.Shards)
        {
            Traffic.Start();
            new ForcedFailovers(this).Start();
        }

        if (Options.Ranges)
        {
            Ranges.Start();
            Claims.Start();
            new ReadTraffic(this, RangeKind.Assertions).Start();
        }

        if (Options.TimeSeries && !Points.FollowsTopology)
        {
            TimeSeries.Start();
        }

        if (Options.Points)
        {
            Points.Start();
            Schema?.Start();
            new ReadTraffic(this, RangeKind.TimeSeries).Start();
        }

        Faults.Start();
        Lifecycle?.Run();
        RunUntil(Now > Options.FaultPhase ? Now : Options.FaultPhase);
        Note("heal", -1, -1, 0, "faults end");
        Workload.Stop();
        Traffic.Stop();
        (IsHealing, HealingSince) = (true, Now);
        Faults.Heal();
        new Healing(this).Run();
    }
}
