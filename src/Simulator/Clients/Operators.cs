using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Clients;

/// <summary>Operators that use the ordinary commands to add replicas, assign and move slots, fail over shards and
/// change settings. They also kill primaries.</summary>
/// <remarks>Not used: CLIENT PAUSE, WAIT, SAVE and SHUTDOWN, which affect only one connection or process, and CLUSTER
/// FAILOVER FORCE when writes must survive, since it promotes any replica that receives it.</remarks>
internal sealed class Operators(Simulation world, ClusterClient client, Prng random)
{
    private readonly SortedSet<int> _open = [];
    private long _turn;

    /// <summary>Slots moved key by key. A key whose MIGRATE got no reply may have been on both nodes.</summary>
    public SortedSet<int> MovedByKey { get; } = [];

    /// <summary>Slots with an unanswered MIGRATE. Their keys may be on both nodes, so a transaction on the target uses
    /// copies that the next MIGRATE overwrites, as in Redis.</summary>
    public SortedSet<int> Doubled { get; } = [];

    /// <summary>Slots still served whose moved keys were lost with a single-copy shard, which is unavoidable.</summary>
    public SortedSet<int> Halved { get; } = [];

    private bool HandsOverOften => world.Options.Scenario?.Lifecycle == ClusterLifecycle.Relay;

    public void Start()
    {
        if (world.Atomicity is not null || HandsOverOften)
        {
            ChangePrimary();
        }

        if (world.Lifecycle is not null)
        {
            return;
        }

        if (world.Options.CrashStep is not null)
        {
            world.Queue.At(TimeSpan.FromSeconds(2), Prepare);
            return;
        }

        OperateAfter(TimeSpan.FromSeconds(2));
        if (!world.Churns)
        {
            world.Queue.At(TimeSpan.FromSeconds(1), Arrange);
        }
    }

    /// <summary>Makes lone higher-numbered nodes replicas of the first ones, like <c>--cluster-replicas</c>.</summary>
    private void Arrange()
    {
        if (world.IsHealing)
        {
            return;
        }

        world.Queue.At(world.Now + TimeSpan.FromSeconds((0.5 + random.Fraction()) * Math.Min(world.Faults.Ease, 4)), Arrange);
        var primaries = Math.Max(1, world.Nodes.Count / 3);
        var node = world.Nodes[random.Below(world.Nodes.Count)];
        if (!node.Up || node.Index < primaries || node.Replica.Shard is not { } shard)
        {
            return;
        }

        var topology = node.Control.Topology;
        var model = world.Nodes[node.Index % primaries].Identity.Node;
        if (topology.MembersOf(shard).Count() == 1 && topology.ShardOf(model) is { } target && target.Id != shard.Id)
        {
            Tell(node, "CLUSTER", "REPLICATE", NodeRecord.RespIdOf(target.Primary));
        }
        else if (shard.Primary != node.Identity.Node && random.Chance(0.1))
        {
            Tell(node, "CLUSTER", "FAILOVER");
        }
        else if (shard.ReplicaSet.Count > 2 && random.Chance(0.25) && Find(shard.Primary) is { Up: true } victim)
        {
            KillPrimary(victim);
        }
        else if (world.Traffic.IsDurable && random.Chance(0.08))
        {
            // Act as if the primary had been declared dead, so that its in-flight writes hit the fence.
            world.Workload.Propose(node, "BeginElection", id => new TopologyCommand.BeginElection(id, shard.Id, shard.Epoch, NodeId.None, IsForced: false));
        }
    }

    /// <summary>Repeatedly kills a standalone cluster's primary or asks it to hand over.</summary>
    private void ChangePrimary()
    {
        if (world.Now >= world.Options.FaultPhase)
        {
            return;
        }

        var longest = TimeSpan.FromSeconds(HandsOverOften ? 6 : 20);
        world.Queue.At(world.Now + random.Between(TimeSpan.FromSeconds(3), longest), ChangePrimary);
        var node = world.Nodes[random.Below(world.Nodes.Count)];
        if (node.Up && !node.Keys.Answers && random.Chance(HandsOverOften ? 0.9 : 0.4))
        {
            Tell(node, "CLUSTER", "FAILOVER");
        }
        else if (world.Nodes.FirstOrDefault(each => each.Keys.Answers && each.Migrations.Executes(0)) is { } primary)
        {
            KillPrimary(primary);
        }
    }

    /// <summary>Call when faults end: an idle operator checks for open slots at once.</summary>
    public void Hurry()
    {
        if (_turn > 0)
        {
            OperateAfter(TimeSpan.Zero);
        }
    }

    private void OperateAfter(TimeSpan pause)
    {
        var turn = ++_turn;
        world.Queue.At(world.Now + pause, () =>
        {
            if (turn == _turn)
            {
                Operate();
            }
        });
    }

    private void Operate()
    {
        var isNew = world.Nodes.All(each => TestKeys.All.Any(slot => each.Replica.Topology.OwnerOf(slot) is null));
        var pause = world.IsHealing || isNew ? 0.3 : 0.3 + ((random.Chance(0.2) ? 15 : 2) * random.Fraction());
        OperateAfter(TimeSpan.FromSeconds(pause * world.Faults.Ease));
        var node = world.Nodes[random.Below(world.Nodes.Count)];
        var topology = node.Replica.Topology;
        // A lone node may join a cluster and then has no keys. A shard not yet in the run's mode guarantees nothing.
        if (!node.Up || topology.Nodes.Count < 2 || node.Replica.Shard is not { } shard
            || (!world.Churns && (!Promises(shard) || !world.Traffic.IsHome(topology.ClusterId))))
        {
            return;
        }

        // A mark held by a lost node cannot be cleared, but the one at the other end can.
        var open = topology.Marks.Where(mark => Find(mark.Holder) is not null).Take(1).ToList();
        if (open.Count > 0 && (world.IsHealing || random.Chance(0.5)))
        {
            GoOn(topology, open[0]);
        }
        else if (!world.IsHealing)
        {
            Change(node, topology, shard);
        }
    }

    private void Change(SimulatedNode node, Topology topology, ShardRecord shard)
    {
        var unowned = TestKeys.All.Where(each => topology.OwnerOf(each) is null).ToList();
        if (unowned.Count > 0)
        {
            if (Find(shard.Primary) is { } primary)
            {
                Tell(primary, ["CLUSTER", "ADDSLOTS", .. unowned.Take(1 + random.Below(5)).Select(Text)]);
            }

            return;
        }

        var slot = random.Below(TestKeys.Slots);
        var owner = topology.OwnerOf(slot)!;

        var targets = topology.Shards.Where(each => each.Primary != owner.Id && Promises(each)).ToList();
        switch (random.Below(20))
        {
            case < 11 when targets.Count > 0 && Find(owner.Id) is { } source:
                Migrate(source, topology, slot, targets);
                break;
            case < 13 when topology.Migrations.FirstOrDefault(record => record.State == MigrationState.Running) is { } running
                && Find(topology.FindShard(running.Source)?.Primary) is { } source:
                Tell(source, "CLUSTER", "CANCELSLOTMIGRATIONS");
                break;
            case < 16 when !world.Traffic.Flushes && !world.Churns && targets.Count > 0 && Find(owner.Id) is { } source && Find(targets[random.Below(targets.Count)].Primary) is { } target:
                BeginByKey(slot, source, target);
                break;
            case 16:
                Tell(node, "CONFIG", "SET", "slot-migration-rate", Text(random.Chance(0.5) ? 0 : 500 << random.Below(8)));
                break;
            case 17 when world.Traffic.IsDurable:
                // Both modes give the same guarantee for acknowledged writes.
                Tell(node, "CONFIG", "SET", "replication-mode", random.Chance(0.5) ? "quorum" : "synchronous");
                break;
            case 18 when Find(owner.Id) is { Up: true } victim && random.Chance(0.6):
                KillPrimary(victim);
                break;
            case 19 when !world.Traffic.IsDurable && shard.Primary != node.Identity.Node && random.Chance(0.2):
                Tell(node, "CLUSTER", "FAILOVER", "FORCE");
                break;
        }
    }

    /// <summary>Kills a primary. Usually one replica misses its last writes, so the election must choose.</summary>
    private void KillPrimary(SimulatedNode victim)
    {
        var copies = world.Nodes.Where(node => node.Up && node != victim && node.Replica.Shard?.Primary == victim.Identity.Node).ToList();
        if (copies.Count == 0 || random.Chance(0.3))
        {
            Kill(victim);
            return;
        }

        var late = copies[random.Below(copies.Count)];
        world.Network.Cut(victim.Index, late.Index);
        world.Queue.At(world.Now + random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(600)), () =>
        {
            world.Network.Mend(victim.Index, late.Index);
            if (victim.Up && !world.IsHealing)
            {
                Kill(victim);
            }
        });
    }

    private void Kill(SimulatedNode victim)
    {
        world.Counts.Add(SimulationCounts.Fault.KilledPrimary);
        world.Faults.CrashAndRestart(victim);
    }

    /// <summary>Moves some of a node's slots to one or two targets with one command.</summary>
    private void Migrate(SimulatedNode source, Topology topology, int slot, List<ShardRecord> targets)
    {
        var end = Math.Min(TestKeys.Slots - 1, slot + random.Below(4));
        var command = new List<string> { "CLUSTER", "MIGRATESLOTS" };
        foreach (var moved in Enumerable.Range(slot, end - slot + 1).Where(each => topology.Owns(source.Identity.Node, each)).GroupBy(_ => random.Below(2)))
        {
            command.Add("SLOTSRANGE");
            command.AddRange(moved.SelectMany(each => new[] { Text(each), Text(each) }));
            command.AddRange(["NODE", NodeRecord.RespIdOf(targets[random.Below(targets.Count)].Primary)]);
        }

        Tell(source, [.. command]);
    }

    /// <summary>Records that a machine is permanently gone.</summary>
    public void Lost(SimulatedNode node)
    {
        var topology = world.Nodes.Where(each => each.Identity.Cluster == node.Identity.Cluster).MaxBy(each => each.Replica.Topology.Version)!.Replica.Topology;
        if (topology.ShardOf(node.Identity.Node) is { ReplicaSet.Count: 1 } shard && shard.Primary == node.Identity.Node)
        {
            Halved.UnionWith(topology.Marks.Where(mark => mark.Holder == shard.Primary || mark.Peer == shard.Primary).Select(mark => mark.Slot));
        }
    }

    /// <summary>Skips an open slot: moving it to a third node would strand its moved keys, as in Redis.</summary>
    private void BeginByKey(int slot, SimulatedNode source, SimulatedNode target)
    {
        if (!world.Nodes.Any(node => node.Replica.Topology.Marks.Any(mark => mark.Slot == slot)))
        {
            MoveByKey(slot, source, target);
        }
    }

    private void MoveByKey(int slot, SimulatedNode source, SimulatedNode target)
    {
        if (_open.Add(slot))
        {
            MovedByKey.Add(slot);
            new KeyByKey(world, client, random, slot, source, target) { Ended = () => _open.Remove(slot), Unanswered = () => Doubled.Add(slot) }.Begin();
        }
    }

    /// <summary>Resumes the move of a slot that was left open.</summary>
    private void GoOn(Topology topology, SlotMark mark)
    {
        // A replica will inherit a lost node's mark and keys. An earlier STABLE lets clients recreate them, as in
        // Redis.
        if (Find(mark.Peer) is null && topology.ShardOf(mark.Peer) is { } shard && shard.ReplicaSet.Any(member => Find(member) is not null))
        {
            return;
        }

        var (owner, other) = (Find(topology.OwnerOf(mark.Slot)?.Id), Find(mark.Kind == SlotMarkKind.Importing ? mark.Holder : mark.Peer));
        if (owner is null || other is null || owner == other)
        {
            if (Find(mark.Holder) is { } holder)
            {
                Tell(holder, "CLUSTER", "SETSLOT", Text(mark.Slot), "STABLE");
            }
        }
        else
        {
            MoveByKey(mark.Slot, owner, other);
        }
    }

    private void Tell(SimulatedNode node, params string[] command) => client.Ask(
        node, answer => world.Counts.Add(SimulationCounts.Progress.Operated, answer.Reply is { IsError: false } ? 1 : 0), command);

    /// <summary>Whether the shard has this run's mode. Quorum and synchronous are interchangeable.</summary>
    private bool Promises(ShardRecord shard) => shard.Mode != ReplicationMode.Asynchronous == world.Traffic.IsDurable;

    private SimulatedNode? Find(NodeId? id) => world.Nodes.FirstOrDefault(node => node.Identity.Node == id && !node.Gone);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Sets up crash enumeration: two shards of three nodes, with all slots in the first. Once both replica
    /// sets are complete, half of the slots move to the second.</summary>
    private void Prepare()
    {
        var (first, second) = (world.Nodes[0], world.Nodes[1]);
        var topology = first.Replica.Topology;
        var isWhole = topology.Nodes.Count == world.Nodes.Count && topology.Shards.Count == 2
            && topology.Shards.All(shard => shard.ReplicaSet.Count == 3 && shard.Mode != ReplicationMode.Asynchronous);
        if (isWhole && topology.Owns(first.Identity.Node, 0))
        {
            world.Queue.At(world.Now + TimeSpan.FromSeconds(1), () =>
            {
                var now = first.Clock.WallMs;
                var part = new MigrationPart(second.Identity.Node, [new SlotRange(0, (TestKeys.Slots / 2) - 1)]);
                world.Workload.Propose(first, "BeginMigrations", id => new TopologyCommand.BeginMigrations(id, first.Identity.Node, [part], now));
            });
            return;
        }

        world.Queue.At(world.Now + TimeSpan.FromSeconds(0.3), Prepare);
        if (isWhole)
        {
            world.Workload.Propose(first, "AssignSlots", id => new TopologyCommand.AssignSlots(
                id, first.Identity.Node, [new SlotRange(0, TestKeys.Slots - 1)]));
            return;
        }

        foreach (var node in world.Nodes.Skip(2).Where(node => topology.ShardOf(node.Identity.Node) is { } shard && shard.Primary == node.Identity.Node))
        {
            var primary = world.Nodes[node.Index % 2].Identity.Node;
            world.Workload.Propose(node, "Replicate", id => new TopologyCommand.Replicate(id, node.Identity.Node, primary));
        }
    }
}
