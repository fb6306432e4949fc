using System.CommandLine;
using Trefoil.Cli.Cluster.Verbs;
using Trefoil.Cli.Output;
using Trefoil.Cli.Recover;

namespace Trefoil.Cli.Cluster;

/// <summary><c>trefoil cluster</c>: its subcommands and their options.</summary>
internal static class ClusterCommand
{
    public static Command Build(TimeProvider time, Terminal terminal)
    {
        var common = new ClusterOptions(time, terminal);
        return new Command("cluster", "Inspect and change a running cluster through any node.")
        {
            common.Looking("status", "Show shards, their data and running migrations.", LookVerbs.StatusAsync),
            common.Looking("nodes", "Show every node: its role, health, slots, keys, memory, zone and version.", LookVerbs.NodesAsync),
            common.Looking("slots", "Show the owner of each slot range.", LookVerbs.SlotsAsync),
            Check(common),
            Create(common),
            Manage(common),
            common.Changing(
                "upgrade", "Raise the feature level once every node runs a new release. Nodes cannot be downgraded afterwards.", [],
                (_, session, cancellation) => UpgradeVerb.RunAsync(session, cancellation)),
            Add(common),
            Remove(common),
            MoveCommands.Reshard(common),
            MoveCommands.Rebalance(common),
            MoveCommands.Drain(common),
            Failover(common),
            Meet(common),
            Forget(common),
            Replace(common),
            RecoverCommand.Build(),
        };
    }

    private static Command Check(ClusterOptions common)
    {
        var wait = new Option<bool>("--wait") { Description = "First wait until there is no error and every copy of the data exists." };
        return common.Looking(
            "check", "Check cluster health and redundancy. Exits 1 on errors, and 0 if there are only warnings.", [wait],
            (parsed, session, cancellation) => LookVerbs.CheckAsync(session, parsed.GetValue(wait), cancellation));
    }

    private static Command Create(ClusterOptions common)
    {
        var nodes = ClusterOptions.Addresses("nodes", "Addresses of empty lone nodes.");
        var replicas = new Option<int?>("--replicas")
        {
            Description = "Replicas per primary, placed in other zones if possible. N nodes give N/(R+1) primaries. "
                + "Default: 2, or as many as N allows.",
            HelpName = "R",
        };
        return common.Changing("create", "Create a cluster from empty lone nodes. Waits until all slots are assigned and replicas are in sync.", [nodes, replicas],
            (parsed, session, cancellation) => CreateVerb.RunAsync(session, parsed.GetRequiredValue(nodes), parsed.GetValue(replicas), cancellation), hasSeed: false);
    }

    private static Command Manage(ClusterOptions common)
    {
        var sharded = new Option<bool?>("--sharded")
        {
            Description = "One shard per three nodes. This ends standalone mode for good. Without it a manual cluster "
                + "merges all keys into one shard.",
        };
        var shards = new Option<string?>("--shards")
        {
            Description = "One shard per machine (auto), or this many. Each node then holds copies of several, on "
                + "further ports. This ends standalone mode for good.",
            HelpName = "auto|N",
        };
        return common.Changing(
            "manage", "Turn on automatic placement of slots and replicas, as with 'trefoil start'.", [shards, sharded],
            (parsed, session, cancellation) =>
                ManagedVerbs.ManageAsync(
                    session, parsed.GetValue(sharded), parsed.GetValue(shards)?.ToLowerInvariant(), cancellation));
    }

    private static Command Add(ClusterOptions common)
    {
        var address = ClusterOptions.Address("host:port", "Address of a running, empty lone node.");
        var replicaOf = new Option<string?>("--replica-of") { Description = "Primary to replicate ('auto' = the one that most needs a replica). Default: add a primary without slots.", HelpName = "NODE" };
        return common.Changing("add", "Add a node. Waits until all nodes know it and, for a replica, until it is in sync.", [address, replicaOf],
            (parsed, session, cancellation) => AddVerb.RunAsync(session, parsed.GetRequiredValue(address), parsed.GetValue(replicaOf), cancellation));
    }

    private static Command Remove(ClusterOptions common)
    {
        var node = ClusterOptions.Node();
        return common.Changing("remove", "Remove and reset a node that owns no slots. Its claims, points and replicas move to other nodes first.", [node],
            (parsed, session, cancellation) => LeaveVerbs.RemoveAsync(session, parsed.GetRequiredValue(node), cancellation));
    }

    private static Command Forget(ClusterOptions common)
    {
        var (node, yes) = (ClusterOptions.Node(), ClusterOptions.Yes());
        return common.Changing("forget", "Remove a permanently lost node. Its slots become unassigned, and data without another copy is lost.", [node, yes],
            (parsed, session, cancellation) => LeaveVerbs.ForgetAsync(session with { Yes = parsed.GetValue(yes) }, parsed.GetRequiredValue(node), cancellation));
    }

    private static Command Replace(ClusterOptions common)
    {
        var (node, yes) = (ClusterOptions.Node("The member whose disk is lost."), ClusterOptions.Yes());
        return common.Changing(
            "replace", "Replace a lost member with the empty node that now runs at its address.", [node, yes],
            (parsed, session, cancellation) => ReplaceVerb.RunAsync(
                session with { Yes = parsed.GetValue(yes) }, parsed.GetRequiredValue(node), cancellation));
    }

    private static Command Failover(ClusterOptions common)
    {
        var (node, yes) = (ClusterOptions.Node("The replica to promote, or a primary whose best replica is promoted."), ClusterOptions.Yes());
        var force = new Option<bool>("--force") { Description = "Fail over without the primary's cooperation. Acknowledged writes that the replica lacks are lost." };
        return common.Changing("failover", "Promote a replica without losing writes. Clients pause for a fraction of a second.", [node, force, yes],
            (parsed, session, cancellation) => FailoverVerb.RunAsync(session with { Yes = parsed.GetValue(yes) }, parsed.GetRequiredValue(node), parsed.GetValue(force), cancellation));
    }

    private static Command Meet(ClusterOptions common)
    {
        var address = ClusterOptions.Address("host:port", "A node of the other cluster.");
        return common.Changing("meet", "Send CLUSTER MEET. One side must be a lone node without keys; 'add' checks that first and waits longer.", [address],
            (parsed, session, cancellation) => AddVerb.MeetOnlyAsync(session, parsed.GetRequiredValue(address), cancellation));
    }
}
