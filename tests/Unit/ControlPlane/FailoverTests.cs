using Trefoil.Consensus;
using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>Leases and failover over control nodes on virtual time (correctness.md, 3).</summary>
public sealed class FailoverTests
{
    private static readonly TimeSpan LeaderLease = TimeSpan.FromMilliseconds(1650);

    [Fact]
    public void Every_primary_is_elected_once_and_then_keeps_its_lease()
    {
        var bench = ControlBench.Of(4);

        Assert.All(Enumerable.Range(0, 4), node =>
        {
            var shard = bench[node].Core.Topology.ShardOf(ControlBench.IdOf(node))!;
            Assert.False(shard.IsElecting);
            Assert.Equal(shard.Epoch, bench[node].Lease.Epoch);
            Assert.True(bench[node].Lease.Until > bench.Now + TimeSpan.FromSeconds(1), "the lease is renewed long before it ends");
        });
    }

    /// <summary>Else a process that is started later finds the election under way, and begins the epoch a second time.</summary>
    [Fact]
    public void A_victory_is_durable_before_it_is_shown_though_an_earlier_cluster_had_an_epoch_of_that_number()
    {
        var bench = new ControlBench();
        bench.Start();
        bench.Run(TimeSpan.FromSeconds(2));
        var (effects, first) = (bench[0].Performed, bench[0].Core.Topology.ShardOf(ControlBench.IdOf(0))!.Epoch);
        effects.Clear();
        bench.Handle(0, new ControlInput.Reset(99, Hard: false, NowMs: 0));
        bench.Run(TimeSpan.FromSeconds(2));
        Assert.Equal(first, bench[0].Core.Topology.ShardOf(ControlBench.IdOf(0))!.Epoch);

        var won = effects.FindIndex(effect => effect is ControlEffect.Publish { Topology: var shown }
            && shown.ClusterId == bench[0].Core.Identity.Cluster && shown.ShardOf(ControlBench.IdOf(0)) is { IsElecting: false, Epoch: > 1 });
        var kept = new TopologyMachine();
        Assert.True(kept.TryRestore(effects.Take(won).OfType<ControlEffect.SaveTopology>().Last(save => save.Durable).Snapshot));

        Assert.Equal(((ControlEffect.Publish)effects[won]).Topology.Version, kept.Topology.Version);
    }

    [Fact]
    public void Renewed_leases_cost_no_heartbeats_of_their_own()
    {
        var bench = ControlBench.Of(6);
        Dictionary<ulong, int> Heartbeats() => Enumerable.Range(0, 6).SelectMany(node => bench[node].Sent).OfType<ControlMessage.Raft>()
            .Select(sent => sent.Message).OfType<RaftMessage.Heartbeat>().CountBy(heartbeat => heartbeat.To).ToDictionary();
        var before = Heartbeats();
        bench.Run(TimeSpan.FromSeconds(10));

        // Six primaries ask 33 times each meanwhile; each voter hears of the leader ten times a second all the same.
        Assert.All(Heartbeats(), voter => Assert.InRange(voter.Value - before.GetValueOrDefault(voter.Key), 95, 101));
        Assert.All(Enumerable.Range(0, 6), node => Assert.True(bench[node].Lease.Until > bench.Now + TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void A_primary_cut_off_loses_its_lease_before_its_replica_is_promoted()
    {
        var bench = WithReplica(out var leader, out var primary, out var replica);
        bench.Cut = (from, to) => from == primary || to == primary;
        var cutAt = bench.Now;

        var promotedAt = RunUntil(bench, () => bench[leader].Core.Topology.ShardOf(ControlBench.IdOf(replica))!.Primary == ControlBench.IdOf(replica));

        Assert.True(promotedAt >= bench[primary].Lease.Until, $"promoted {promotedAt}, lease until {bench[primary].Lease.Until}");
        Assert.InRange((promotedAt - cutAt).TotalSeconds, 1.0, 2.5);
        Assert.Equal([ControlBench.IdOf(replica)], bench[leader].Core.Topology.ShardOf(ControlBench.IdOf(replica))!.ReplicaSet);
        bench.Run(TimeSpan.FromMilliseconds(50));
        Assert.Equal(bench[replica].Core.Topology.ShardOf(ControlBench.IdOf(replica))!.Epoch, bench[replica].Lease.Epoch);
    }

    [Theory]
    [InlineData("follower")]
    [InlineData("observer")]
    public void A_primary_that_the_leader_cannot_send_to_is_replaced_and_may_serve_again_later(string role)
    {
        var bench = ControlBench.Of(6);
        var leader = LeaderOf(bench);
        var primary = Enumerable.Range(0, 6).First(node => bench[node].Core.Status().Role == role);
        var replica = Enumerable.Range(0, 6).First(node => node != leader && node != primary);
        AddReplica(bench, leader, primary, replica);

        foreach (var (deaf, successor) in new[] { (primary, replica), (replica, primary) })
        {
            bench.Cut = (from, to) => from == leader && to == deaf;
            var (cutAt, version) = (bench.Now, bench[leader].Core.Topology.Version);

            var servesAt = RunUntil(bench, () => bench[successor].Lease.Epoch > version);

            Assert.InRange((servesAt - cutAt).TotalSeconds, 1.5, 4);
            Assert.True(bench[deaf].Lease.Until < servesAt);
            bench.Cut = (_, _) => false;
            PutInSet(bench, leader, primary, replica);
        }
    }

    [Fact]
    public void A_node_timeout_delays_the_failover_and_leaves_the_lease_as_it_is()
    {
        var bench = WithReplica(out var leader, out var primary, out var replica);
        var key = $"cluster-node-timeout.{ControlBench.IdOf(replica)}";
        bench.Await(bench.Propose(leader, id => new TopologyCommand.SetSetting(id, key, "8000")), leader);
        bench.Cut = (from, to) => from == primary || to == primary;
        var cutAt = bench.Now;

        var promotedAt = RunUntil(
            bench, () => bench[leader].Core.Topology.Find(ControlBench.IdOf(replica))!.IsPrimary);

        Assert.InRange((promotedAt - cutAt).TotalSeconds, 7.5, 8.8);
        Assert.True(bench[primary].Lease.Until < cutAt + LeaderLease);
    }

    [Theory]
    [InlineData("cluster-migration-barrier", "1", true)]
    [InlineData("cluster-migration-barrier", "2", false)]
    [InlineData("cluster-allow-replica-migration", "no", false)]
    public void A_replica_migrates_only_if_its_settings_allow_it(string name, string value, bool migrates)
    {
        var cluster = new KeyValue.Server.ScriptedCluster(3);
        foreach (var node in new[] { 1, 2 })
        {
            cluster.Follow(node, 0);
            cluster.Commit(id => new TopologyCommand.SetSetting(id, $"{name}.{cluster.Ids[node]}", value));
        }

        Assert.Equal(migrates, ReplicaMigration.Spare(cluster.Topology, _ => true) is not null);
    }

    [Fact]
    public void A_new_leader_promotes_nobody_before_every_lease_of_the_old_one_is_over()
    {
        var bench = WithReplica(out var leader, out var primary, out var replica, leaderIsPrimary: true);
        Assert.Equal(leader, primary);
        bench.Cut = (from, to) => from == primary || to == primary;
        var other = Enumerable.Range(0, 5).First(node => node != primary && node != replica);

        var electedAt = RunUntil(bench, () => Enumerable.Range(0, 5).Any(node => node != leader && bench[node].Core.Status().Role == "leader"));
        var promotedAt = RunUntil(bench, () => bench[other].Core.Topology.ShardOf(ControlBench.IdOf(replica))!.Primary == ControlBench.IdOf(replica));

        Assert.True(promotedAt >= electedAt + LeaderLease, $"elected {electedAt}, promoted {promotedAt}");
        Assert.True(promotedAt >= bench[primary].Lease.Until);
        Assert.InRange((promotedAt - electedAt).TotalSeconds, 1.6, 2.5);
    }

    [Fact]
    public void A_leader_that_a_majority_does_not_answer_gives_no_lease()
    {
        var bench = WithReplica(out var leader, out var primary, out _, leaderIsPrimary: true);
        bench.Cut = (from, to) => from == leader || to == leader;
        bench.Run(TimeSpan.FromMilliseconds(20));
        var until = bench[primary].Lease.Until;

        bench.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(until, bench[primary].Lease.Until);
    }

    /// <summary>Else it would keep its lease and serve nobody, for ever.</summary>
    [Fact]
    public void A_primary_whose_log_will_not_begin_its_epoch_is_elected_anew()
    {
        var bench = WithReplica(out _, out var primary, out _);
        var shard = bench[primary].Core.Topology.ShardOf(ControlBench.IdOf(primary))!;

        bench.Handle(primary, new ControlInput.EpochDeclined(bench[primary].Core.Identity.Cluster, shard.Epoch));
        bench.Run(TimeSpan.FromSeconds(1));

        var next = bench[primary].Core.Topology.ShardOf(ControlBench.IdOf(primary))!;
        Assert.True(next.Epoch > shard.Epoch && !next.IsElecting);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_election_without_witnesses_warns_of_a_loss_only_if_the_shard_has_slots(bool hasSlots)
    {
        var bench = ControlBench.Of(1);
        var (node, id) = (bench[0], ControlBench.IdOf(0));
        if (hasSlots)
        {
            bench.Await(bench.Propose(0, request => new TopologyCommand.AssignSlots(request, id, [new(0, 9)])), 0);
        }

        node.Position = node.Position with { IsIncomplete = true };
        var epoch = node.Core.Topology.ShardOf(id)!.Epoch;
        bench.Handle(0, new ControlInput.EpochDeclined(node.Core.Identity.Cluster, epoch));
        bench.Run(TimeSpan.FromSeconds(1));

        var line = node.Performed.OfType<ControlEffect.Note>().Last(note => note.Event == ControlEvent.Promoting).Detail;
        Assert.Contains("too few witnesses", line, StringComparison.Ordinal);
        Assert.Equal(hasSlots, line.Contains("may be lost", StringComparison.Ordinal));
    }

    [Fact]
    public void A_shard_whose_replica_is_not_in_the_set_waits_for_its_primary()
    {
        var bench = ControlBench.Of(5);
        var leader = LeaderOf(bench);
        var (primary, replica) = TwoBeside(leader);
        bench.Await(bench.Propose(leader, id => new TopologyCommand.Replicate(id, ControlBench.IdOf(replica), ControlBench.IdOf(primary))), leader);
        bench.Cut = (from, to) => from == primary || to == primary;

        bench.Run(TimeSpan.FromSeconds(10));

        Assert.Equal(ControlBench.IdOf(primary), bench[leader].Core.Topology.ShardOf(ControlBench.IdOf(replica))!.Primary);
    }

    [Fact]
    public void A_slot_is_not_taken_from_an_owner_whose_lease_still_runs()
    {
        var bench = ControlBench.Of(5);
        var leader = LeaderOf(bench);
        var (owner, taker) = TwoBeside(leader);
        bench.Await(bench.Propose(owner, id => new TopologyCommand.AssignSlots(id, ControlBench.IdOf(owner), [new SlotRange(5, 5)])), owner);
        bench.Cut = (from, to) => from == owner || to == owner;

        var result = bench.Await(
            bench.Propose(taker, id => new TopologyCommand.MoveSlot(id, 5, ControlBench.IdOf(owner), ControlBench.IdOf(taker))), taker);

        Assert.IsType<CommandResult.Done>(result);
        Assert.True(bench.Now >= bench[owner].Lease.Until);
    }

    [Fact]
    public void A_shard_whose_replicas_are_dead_gets_one_from_a_shard_that_has_two()
    {
        var bench = ControlBench.Of(5, new ControlConfig { OrphanStability = TimeSpan.FromSeconds(2) });
        var leader = LeaderOf(bench);
        int[] others = [.. Enumerable.Range(0, 5).Where(node => node != leader)];
        bench.Await(bench.Propose(leader, id => new TopologyCommand.AssignSlots(id, ControlBench.IdOf(others[0]), [SlotRange.All])), leader);
        foreach (var (replica, primary) in new[] { (others[1], others[0]), (others[2], leader), (others[3], leader) })
        {
            bench.Await(bench.Propose(leader, id => new TopologyCommand.Replicate(id, ControlBench.IdOf(replica), ControlBench.IdOf(primary))), leader);
        }

        bench.Handle(leader, new ControlInput.Health(ControlBench.IdOf(others[1]), PeerHealth.Dead));
        bench.Run(TimeSpan.FromSeconds(1));
        Assert.Equal(2, MembersWith(bench, leader, others[0]));
        bench.Run(TimeSpan.FromSeconds(2));

        Assert.Equal(3, MembersWith(bench, leader, others[0]));
        Assert.Equal(2, MembersWith(bench, leader, leader));
    }

    [Fact]
    public void The_first_settings_are_proposed_once_and_an_operators_stand()
    {
        var bench = ControlBench.Of(1, new ControlConfig { Settings = [new Setting("replication_mode", "quorum")] });
        Assert.Equal(ReplicationMode.Quorum, bench[0].Core.Topology.WantedMode);

        bench.Await(bench.Propose(0, id => new TopologyCommand.SetSetting(id, "replication_mode", "asynchronous")), 0);
        bench.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(ReplicationMode.Asynchronous, bench[0].Core.Topology.WantedMode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_whose_disk_hangs_loses_its_lease_and_the_leadership(bool leaderIsPrimary)
    {
        var bench = WithReplica(out _, out var primary, out var replica, leaderIsPrimary);
        var epoch = bench[replica].Core.Topology.ShardOf(ControlBench.IdOf(replica))!.Epoch;

        bench.Handle(primary, new ControlInput.DiskStalled(true));
        RunUntil(bench, () => bench[replica].Core.Topology.ShardOf(ControlBench.IdOf(replica))!.Epoch > epoch);

        Assert.True(bench[primary].Lease.Until < bench.Now);
        Assert.NotEqual(primary, LeaderOf(bench));
    }

    [Fact]
    public void A_primary_without_a_successor_keeps_its_lease_while_its_disk_hangs()
    {
        var bench = ControlBench.Of(1);

        bench.Handle(0, new ControlInput.DiskStalled(true));
        bench.Run(TimeSpan.FromSeconds(5));

        Assert.True(bench[0].Lease.Until > bench.Now);
    }

    private static int MembersWith(ControlBench bench, int seenBy, int node)
    {
        var topology = bench[seenBy].Core.Topology;
        return topology.MembersOf(topology.ShardOf(ControlBench.IdOf(node))!).Count();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_primary_that_refuses_connections_is_replaced_once_the_leaders_promise_is_over(bool leaderIsPrimary)
    {
        var bench = WithReplica(out _, out var primary, out var replica, leaderIsPrimary);
        var (cutAt, shard) = (bench.Now, bench[replica].Core.Topology.ShardOf(ControlBench.IdOf(replica))!);
        bench.Cut = (from, to) => from == primary || to == primary;
        foreach (var node in Enumerable.Range(0, 5).Where(node => node != primary))
        {
            bench.Handle(node, new ControlInput.Unreachable(ControlBench.AddressOf(primary)));
        }

        bench.Handle(replica, new ControlInput.PrimaryMissed(bench[replica].Core.Identity.Cluster, shard.Epoch));
        var promotedAt = RunUntil(
            bench, () => bench[replica].Core.Topology.FindShard(shard.Id)!.Primary != shard.Primary);

        Assert.True(promotedAt > bench[primary].Performed.OfType<ControlEffect.Lease>().Last().Promised);
        Assert.InRange((promotedAt - cutAt).TotalMilliseconds, leaderIsPrimary ? 110 : 0, 200);
    }

    [Fact]
    public void A_node_timeout_postpones_the_election_even_if_the_primary_refuses_connections()
    {
        var bench = WithReplica(out var leader, out var primary, out var replica);
        var key = NodeSettings.KeyOf(NodeSettings.NodeTimeout, ControlBench.IdOf(replica));
        bench.Await(bench.Propose(leader, id => new TopologyCommand.SetSetting(id, key, "1000")), leader);
        var (cutAt, shard) = (bench.Now, bench[replica].Core.Topology.ShardOf(ControlBench.IdOf(replica))!);
        bench.Cut = (from, to) => from == primary || to == primary;
        bench.Handle(leader, new ControlInput.Unreachable(ControlBench.AddressOf(primary)));

        var begunAt = RunUntil(bench, () =>
        {
            bench.Handle(replica, new ControlInput.PrimaryMissed(bench[replica].Core.Identity.Cluster, shard.Epoch));
            return bench[leader].Core.Topology.FindShard(shard.Id)!.Epoch != shard.Epoch;
        });

        // The timeout counts from the last lease, which is up to 400 ms old.
        Assert.InRange((begunAt - cutAt).TotalMilliseconds, 600, 1100);
    }

    [Fact]
    public void A_replica_alone_does_not_depose_a_primary_that_the_leader_hears()
    {
        var bench = WithReplica(out _, out _, out var replica);
        var shard = bench[replica].Core.Topology.ShardOf(ControlBench.IdOf(replica))!;
        for (var report = 0; report < 30; report++)
        {
            bench.Handle(replica, new ControlInput.PrimaryMissed(bench[replica].Core.Identity.Cluster, shard.Epoch));
            bench.Run(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(shard, bench[replica].Core.Topology.FindShard(shard.Id));
    }

    [Fact]
    public void A_follower_that_is_wrong_about_the_leaders_end_deposes_nobody()
    {
        var bench = WithReplica(out var leader, out _, out _);
        var term = bench[leader].Core.Status().Term;
        foreach (var node in Enumerable.Range(0, 5).Where(node => node != leader))
        {
            bench.Handle(node, new ControlInput.Unreachable(ControlBench.AddressOf(leader)));
            bench.Run(TimeSpan.FromMilliseconds(300));
        }

        Assert.Equal((leader, term), (LeaderOf(bench), bench[leader].Core.Status().Term));
    }

    /// <summary>Five nodes; a primary and a replica that is in the replica set, in quorum mode.</summary>
    private static ControlBench WithReplica(out int leader, out int primary, out int replica, bool leaderIsPrimary = false)
    {
        var bench = ControlBench.Of(5);
        leader = LeaderOf(bench);
        (primary, replica) = TwoBeside(leader);
        primary = leaderIsPrimary ? leader : primary;
        AddReplica(bench, leader, primary, replica);
        return bench;
    }

    private static void AddReplica(ControlBench bench, int at, int primary, int replica)
    {
        var (p, r) = (ControlBench.IdOf(primary), ControlBench.IdOf(replica));
        bench.Await(bench.Propose(at, id => new TopologyCommand.Replicate(id, r, p)), at);
        PutInSet(bench, at, primary, replica);
    }

    private static void PutInSet(ControlBench bench, int at, int primary, int replica)
    {
        var (p, r) = (ControlBench.IdOf(primary), ControlBench.IdOf(replica));
        var shard = bench[at].Core.Topology.ShardOf(p)!;
        var change = new TopologyCommand.ChangeReplicaSet(default, shard.Id, shard.ConfigVersion, [.. new[] { p, r }.Order()], ReplicationMode.Quorum);
        Assert.IsType<CommandResult.Done>(bench.Await(bench.Propose(at, id => change with { Request = id }), at));
        bench.Run(TimeSpan.FromSeconds(1));
    }

    private static (int First, int Second) TwoBeside(int leader)
    {
        int[] others = [.. Enumerable.Range(0, 5).Where(node => node != leader)];
        return (others[0], others[1]);
    }

    private static int LeaderOf(ControlBench bench) =>
        Enumerable.Range(0, 6).First(node => bench[node].Core.Status().Role == "leader");

    private static TimeSpan RunUntil(ControlBench bench, Func<bool> condition)
    {
        for (var end = bench.Now + TimeSpan.FromSeconds(20); !condition(); bench.Run(TimeSpan.FromMilliseconds(5)))
        {
            Assert.True(bench.Now < end, "not within 20 virtual seconds");
        }

        return bench.Now;
    }
}
