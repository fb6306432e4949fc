using Trefoil.Consensus;
using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Clients;

/// <summary>One step of <see cref="LargeCluster"/>: how long it took, and what the running nodes sent.</summary>
/// <param name="Name">What happened.</param>
/// <param name="Duration">Until the cluster had converged; for an idle step, its fixed length.</param>
/// <param name="Mean">Of the nodes other than the leader.</param>
/// <param name="Busiest">The most messages, and the most bytes, of any of those.</param>
/// <param name="Leader">Of the leader at the end of the step.</param>
internal sealed record Phase(string Name, TimeSpan Duration, SendRate Mean, SendRate Busiest, SendRate Leader);

/// <summary>What a node sends per second.</summary>
internal readonly record struct SendRate(double Messages, double Bytes);

/// <summary>
/// A managed cluster in three zones, at the default timings and without clients. All nodes join at once, a zone fails
/// and returns, and a fifth of the nodes is removed.
/// </summary>
internal sealed class LargeCluster(Simulation world, ClusterLifecycle lifecycle)
{
    public const string Idle = "idle", Return = "its return";

    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30);

    /// <summary>Even seeds shard the keys, as does a value of the setting <paramref name="shards"/>.</summary>
    public static SimulationResult Run(ulong seed, int nodes, string shards = "") => Simulation.RunAnySize(new Scenario
    {
        Shards = shards,
        Name = ClusterLifecycle.Large,
        Lifecycle = ClusterLifecycle.Large,
        IsCalm = true,
        FewestNodes = nodes,
        LargestNodes = nodes,
        Mode = "quorum",
        Ack = "durable",
        Churn = false,
        Ranges = true,
        TimeSeries = false,
        Points = false,
    }.OptionsOf(seed));

    /// <summary>A calm plan with the product's defaults in place of the tiny limits that other runs draw.</summary>
    public static FaultPlan Defaults(FaultPlan drawn) => new FaultPlan { Control = drawn.Control }.Healed() with
    {
        AckDurable = drawn.AckDurable,
        Control = new ControlConfig { Raft = new RaftConfig { Id = 1 }, Settings = drawn.Control.Settings },
    };

    public void Run()
    {
        var zone = new List<SimulatedNode>();
        Measure("join", () =>
        {
            world.Nodes.ToList().ForEach(node => node.Start());
            Converge();
        });

        // Gossip about the joins comes to an end, and the voters spread over the zones.
        world.RunUntil(world.Now + IdleTime);
        Measure(Idle, () => world.RunUntil(world.Now + IdleTime));
        Measure("loss of the leader's zone", () =>
        {
            zone.AddRange(world.Nodes.Where(node => node.Zone == lifecycle.Leader!.Zone));
            zone.ForEach(node => node.Crash(CrashMode.LoseAll));
            lifecycle.Await(topology => Unserved(topology) ?? new Healing(world).Problem());
        });
        Measure(Return, () =>
        {
            zone.ForEach(node => node.Start());
            Converge();
        });
        Measure("removal of a fifth", () =>
        {
            Remove([.. world.Nodes.Where(node => node.Index % 5 == 4)]);
            Converge();
        });
    }

    private void Converge()
    {
        lifecycle.AwaitLayout();
        lifecycle.Await(topology => Unserved(topology) ?? new Healing(world).Problem());
    }

    private string? Unserved(Topology topology) => world.Members
        .Where(member => member.Keys.Answers).Sum(member => topology.SlotCountOf(member.Id)) is var served
        && served < HashSlot.Count ? $"only {served} slots are served" : null;

    /// <summary>Drains all of the nodes at once, and removes each as soon as it is drained.</summary>
    private void Remove(List<SimulatedNode> leaving) => lifecycle.Await(topology =>
    {
        leaving.FindAll(node => topology.Find(node.Identity.Node) is null).ForEach(world.Faults.Lose);
        leaving.RemoveAll(node => node.Gone);
        if (lifecycle.Leader is { } leader && !world.Workload.Awaits(node => node == leader))
        {
            foreach (var id in leaving.Select(node => node.Identity.Node))
            {
                if (!topology.IsDraining(id) || topology.IsDrained(id))
                {
                    world.Workload.Propose(leader, "remove", request => topology.IsDraining(id)
                        ? new TopologyCommand.RemoveNode(request, id, Simulation.WallClockStart)
                        : new TopologyCommand.SetSetting(request, PlacementSettings.DrainPrefix + id, "true"));
                }
            }
        }

        return leaving.Count > 0 ? $"{leaving.Count} nodes are not removed" : null;
    });

    private void Measure(string name, Action step)
    {
        var (began, before) = (world.Now, world.Network.Sent.ToArray());
        step();
        var (took, leader) = (world.Now - began, lifecycle.Leader!);
        var rates = world.Nodes.Where(node => node.Up && node != leader).Select(RateOf).ToList();
        world.Phases.Add(new(
            name, took, new(rates.Average(rate => rate.Messages), rates.Average(rate => rate.Bytes)),
            new(rates.Max(rate => rate.Messages), rates.Max(rate => rate.Bytes)), RateOf(leader)));

        SendRate RateOf(SimulatedNode node) => new(
            (world.Network.Sent[node.Index].Messages - before[node.Index].Messages) / took.TotalSeconds,
            (world.Network.Sent[node.Index].Bytes - before[node.Index].Bytes) / took.TotalSeconds);
    }
}
