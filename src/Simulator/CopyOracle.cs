using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Simulator.Clients;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Checks which nodes serve, and that a shard's replicas match (correctness.md, 1, 3 and 7).</summary>
internal sealed class CopyOracle(Simulation world)
{
    /// <summary>Checks that no two nodes serve the same shard or execute commands on the same slot.</summary>
    public void CheckServers()
    {
        var serving = world.Members.Where(node => node.Keys.Answers && node.Keys.IsFresh).ToList();
        for (var i = 0; i < serving.Count; i++)
        {
            for (var j = i + 1; j < serving.Count; j++)
            {
                var (one, other) = (serving[i], serving[j]);
                if (one.Replica.Cluster != other.Replica.Cluster)
                {
                    continue;
                }

                if (one.Replica.Shard?.Id == other.Replica.Shard?.Id)
                {
                    throw new OracleViolation($"n{one.Index} and n{other.Index} answer for shard {Narrator.Short(one.Replica.Shard!.Id)}");
                }

                // Equal topologies give a slot to one node, so there is usually nothing to check. If slots are
                // reassigned without their owner's consent, the old owner finds out late.
                if (world.Churns
                    || one.Keys.Server.Member.View.Topology.Version == other.Keys.Server.Member.View.Topology.Version)
                {
                    continue;
                }

                foreach (var slot in TestKeys.All)
                {
                    if (one.Migrations.Executes(slot) && other.Migrations.Executes(slot))
                    {
                        throw new OracleViolation($"n{one.Index} and n{other.Index} execute commands on slot {slot}");
                    }
                }
            }
        }
    }

    /// <summary>Checks that nodes at the same LSN and epoch hold the same keys.</summary>
    public void Compare()
    {
        foreach (var shard in world.Members.Where(node => node.Up && node.Replica.Shard is not null).GroupBy(node => (node.Replica.Cluster, node.Replica.Shard!.Id)))
        {
            foreach (var level in shard.GroupBy(node => (node.Keys.Storage.Log.LastLsn, Epoch: node.Keys.Replica.History.LastEpoch(shard.Key.Cluster))))
            {
                SimulatedMember[] same = [.. level.Where(node => level.Key.Epoch > 0 && node.Keys.Storage.Log.IsConsistent)];
                var first = same.Length > 1 ? same[0].Keys.Digest() : "";
                if (same.Skip(1).FirstOrDefault(node => node.Keys.Digest() != first) is { } other)
                {
                    throw new OracleViolation($"n{same[0].Index} and n{other.Index} both end at {level.Key.LastLsn} in epoch {level.Key.Epoch} and hold different keys: "
                        + string.Join(", ", same[0].Keys.Contents().Except(other.Keys.Contents()).Take(3)) + " instead of "
                        + string.Join(", ", other.Keys.Contents().Except(same[0].Keys.Contents()).Take(3)));
                }

                world.Counts.Add(SimulationCounts.Progress.CopiesCompared, same.Length / 2);
            }
        }
    }

    /// <summary>Checks the final state: every primary serves, its replicas match it, migrations are finished and
    /// cleaned up, and keys exist only where their slot is owned.</summary>
    public string? Problem()
    {
        CheckServers();
        foreach (var node in world.Members.Where(node => node.Keys.Answers && node.Replica.Topology.Machines.Count > 1))
        {
            if ((OpenSlot(node) ?? OpenMigration(node) ?? Lagging(node)) is { } problem)
            {
                return problem;
            }
        }

        var silent = world.Members.FirstOrDefault(node => node.Up && !node.Node.Control.IsOffered && node.Replica.Shard is { } shard && shard.Primary == node.Id
            && !(node.Keys.Answers && node.Replica.Core.Status().Serving) && !node.Replica.AwaitsOperator);
        return silent is null ? null : $"n{silent.Index} is a primary and does not answer";
    }

    /// <summary>Finds a slot left open between two live shards or towards a lost node. Skipped once half of the owners
    /// are lost, since nothing is served then.</summary>
    private string? OpenSlot(SimulatedMember node)
    {
        var topology = node.Replica.Topology;
        var owners = topology.Shards.Where(shard => topology.SlotCountOf(shard.Primary) > 0).ToList();
        if (world.Churns || owners.Count(shard => IsGone(shard.Primary)) * 2 >= owners.Count)
        {
            return null;
        }

        bool Answers(NodeId id) => world.Members.Any(each =>
            each.Id == id && each.Keys.Answers && each.Replica.Cluster == node.Replica.Cluster && !each.Replica.AwaitsOperator);
        bool IsGone(NodeId id) => world.Members.Any(each => each.Id == id && each.Node.Gone);
        foreach (var mark in topology.Marks.Where(mark => Answers(mark.Holder) && (Answers(mark.Peer) || IsGone(mark.Peer))))
        {
            return $"slot {mark.Slot} is still open";
        }

        return null;
    }

    private string? OpenMigration(SimulatedMember node)
    {
        var answering = world.Members.Where(each => each.Keys.Answers && each.Replica.Cluster == node.Replica.Cluster)
            .Where(each => !each.Replica.AwaitsOperator).Select(each => each.Replica.Shard!.Id).ToList();
        return node.Replica.Topology.Migrations.FirstOrDefault(record => !record.IsClean && answering.Contains(record.Source)
            && (record.State == MigrationState.Running || record.Cleaner == record.Source || answering.Contains(record.Target))) is { } open
            ? $"migration {open.Id} is {open.State} and not clean" : null;
    }

    private string? Lagging(SimulatedMember node)
    {
        var (shard, topology, digest) = (node.Replica.Shard!, node.Replica.Topology, node.Keys.Digest());
        foreach (var copy in world.Members.Where(copy => copy.Up && copy.Replica.Cluster == node.Replica.Cluster && copy.Replica.Shard?.Id == shard.Id))
        {
            var (here, there) = (copy.Keys.Replica.LastLsn, node.Keys.Replica.LastLsn);
            if (here != there)
            {
                return $"n{copy.Index} ends at {here}, its primary n{node.Index} at {there}";
            }

            if (copy.Keys.Digest() != digest)
            {
                throw new OracleViolation($"n{copy.Index} and its primary n{node.Index} both end at {there} and hold different keys");
            }

            // Keys stay behind if slots are reassigned without them, or a reported loss undid MIGRATE's deletions.
            if (!world.Churns && TestKeys.All.FirstOrDefault(slot => copy.Keys.Store.CountIn(slot) > 0 && !topology.Owns(shard.Primary, slot)
                && !world.Traffic.LostMigrate(slot)
                && !topology.Migrations.Any(record => !record.IsClean && record.Contains(slot)) && !topology.Marks.Any(mark => mark.Slot == slot), -1) is var slot and >= 0)
            {
                throw new OracleViolation($"n{copy.Index} holds keys of slot {slot}, which another shard owns");
            }
        }

        return null;
    }
}
