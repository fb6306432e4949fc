using System.Security.Cryptography;
using Trefoil.ControlPlane;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Recovery;

/// <summary>The result of a cluster recovery.</summary>
/// <param name="Cluster">The new cluster's id.</param>
/// <param name="Members">Its members' ids, as 40 hex digits each.</param>
/// <param name="Losses">What is or may be lost.</param>
/// <param name="Plan">The plan to apply on the other survivors.</param>
internal sealed record RecoveryReport(ClusterId Cluster, IReadOnlyList<string> Members, IReadOnlyList<string> Losses, byte[] Plan);

/// <summary>Builds a new cluster from the survivors of one that has permanently lost its majority (correctness.md, 6).
/// Runs offline, one directory at a time.</summary>
internal static class ClusterRecovery
{
    /// <summary>Makes the first survivor the sole voter of a cluster of itself and <paramref name="kept"/>.</summary>
    /// <returns>The report, or null and the reason if nothing was changed.</returns>
    public static (RecoveryReport? Report, string Problem) Lead(string directory, IReadOnlyList<string> kept)
    {
        return In(directory, (store, restore, random) =>
        {
            var topology = ControlRecovery.TopologyOf(restore);
            if (topology.Find(restore.Identity.Node) is null)
            {
                return (null, restore.Identity.Cluster.IsNone
                    ? "the node of this directory is not in a cluster: start it normally"
                    : "this node's copy of the topology is damaged: begin with another survivor, and name this one with --keep");
            }

            var ids = new List<NodeId> { restore.Identity.Node };
            foreach (var id in kept)
            {
                if (topology.FindByRespId(id) is not { } member)
                {
                    return (null, $"'{id}' is not a known member; use a 40-digit id from CLUSTER NODES");
                }

                ids.Add(member.Id);
            }

            var recovery = TopologyRecovery.Of(topology, ClusterId.Draw(random), ids);
            Perform(store, ControlRecovery.Lead(restore.Identity, recovery.Machine));
            return (ReportOf(recovery.Machine, recovery.Losses), "");
        });
    }

    /// <summary>Applies the first survivor's plan. Run it on every other survivor.</summary>
    public static (RecoveryReport? Report, string Problem) Follow(string directory, byte[] plan) => In(directory, (store, restore, _) =>
    {
        var machine = new TopologyMachine();
        if (!machine.TryRestore(plan))
        {
            return (null, "the plan file is damaged or is not a recovery plan");
        }

        if (machine.Topology.Find(restore.Identity.Node) is null)
        {
            return (null, $"the plan does not keep the node of this directory, {NodeRecord.RespIdOf(restore.Identity.Node)}");
        }

        var own = ControlRecovery.TopologyOf(restore);
        if (TopologyRecovery.SlotsOverlooked(machine.Topology, own, restore.Identity.Node) is > 0 and var slots)
        {
            return (null, $"the plan is older than this node's topology, and would drop {slots} slots of its shard: "
                + "write a new plan on this node, and apply that to all other survivors");
        }

        Perform(store, ControlRecovery.Follow(restore.Identity, machine));
        return (ReportOf(machine, []), "");
    });

    private static (RecoveryReport? Report, string Problem) In(
        string path, Func<ControlStore, ControlRestore, Prng, (RecoveryReport?, string)> work)
    {
        if (!Directory.Exists(path))
        {
            return (null, $"there is no directory '{path}'");
        }

        if (DataDirectory.Open(path, out var failure) is not { } directory)
        {
            return (null, failure!.Message);
        }

        try
        {
            using var held = directory;
            if (ControlStore.ClusterNameOf(directory.Disk) is not { } name)
            {
                return (null, $"'{path}' has no readable identity: no node has used it");
            }

            var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
            var opened = ControlStore.Open(directory.Disk, name, random);
            if (opened is not ControlOpenResult.Opened { Store: var store, Restore: var restore })
            {
                return (null, $"'{path}' cannot be opened: {((ControlOpenResult.Refused)opened).Refusal}");
            }

            using (store)
            {
                return work(store, restore, random);
            }
        }
        catch (UnknownFormat unknown)
        {
            return (null, unknown.Message);
        }
    }

    private static void Perform(ControlStore store, IReadOnlyList<ControlEffect> effects)
    {
        foreach (var effect in effects)
        {
            store.Perform(effect);
        }
    }

    private static RecoveryReport ReportOf(TopologyMachine machine, IReadOnlyList<string> losses) =>
        new(machine.Topology.ClusterId, [.. machine.Topology.Machines.Select(node => node.RespId)], losses, machine.Snapshot());
}
