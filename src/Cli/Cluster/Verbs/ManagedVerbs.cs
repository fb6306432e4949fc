using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;
using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary><c>manage</c>, and <c>drain</c> in a managed cluster: set a goal and watch the leader reach it.</summary>
internal static class ManagedVerbs
{
    private const string PortsNotice =
        "Each node opens further ports for Redis clients: resp_port + 10000 and + 20000, unless it has member_ports. "
        + "Clients and the other nodes must be able to reach them.\n";

    /// <summary>Refuses something that the placement controller would undo.</summary>
    public static CliFailure Automatic(string what) => CliFailure.Failed(
        $"this cluster uses automatic placement, so {what} does not apply. "
        + "`CONFIG SET placement manual` on any node turns that off. Nothing was changed.");

    /// <summary>Turns on automatic placement. A setting that is null is kept.</summary>
    public static async Task<CliFailure?> ManageAsync(
        ClusterSession session, bool? sharded, string? shards, CancellationToken cancellation)
    {
        if (shards is not null && (sharded == false || !KeyMembers.IsValid(shards)))
        {
            return CliFailure.Usage(sharded == false
                ? "--shards and --sharded false contradict each other. Leave one out."
                : $"--shards must be {KeyMembers.ShardsForm}, not '{Screen.Safe(shards)}'.");
        }

        sharded = shards is null ? sharded : true;
        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        var isSharded = sharded ?? (view.IsSharded || view.IsSwitching);
        if (!view.IsSwitching && view.Machines.FirstOrDefault(member => member.Report is null) is { } silent)
        {
            return CliFailure.Unreachable(
                $"{silent.Failure} Start it, or `trefoil cluster forget` it. Nothing was changed.");
        }

        var switches = isSharded && view.IsStandalone;
        if (switches && ShardingSwitch.Obstacle(view) is { } obstacle)
        {
            return obstacle;
        }

        if (switches || (sharded == false && !view.IsStandalone))
        {
            await session.SayAsync(switches ? ShardingSwitch.Notice : ShardingSwitch.NoWayBack);
        }

        if (shards is not null)
        {
            await session.SayAsync(PortsNotice);
        }

        return await ReachAsync(session, view, Managed(view, isSharded, shards, switches), cancellation);
    }

    /// <summary>Moves all data off a node, or cancels that request.</summary>
    public static async Task<CliFailure?> DrainAsync(
        ClusterSession session, ClusterView view, string name, bool cancels, CancellationToken cancellation)
    {
        var (node, problem) = view.ResolveMachine(name);
        if (node is null || !NodeId.TryParse(node.Id.AsSpan(0, 32), out var id))
        {
            return CliFailure.Usage(problem ?? $"'{node!.Id}' is not a node id.");
        }

        if (!cancels && view.Machines.All(member => member == node || view.IsDraining(member)))
        {
            return CliFailure.Failed($"no other node could take the data of {node.Address}. Nothing was changed.");
        }

        Setting[] mark = [new(PlacementSettings.DrainPrefix + id, cancels ? "" : "true")];
        var goal = cancels
            ? new Goal("drain", mark, [["TREFOIL.DRAIN", node.Id, "CANCEL"]], $"{node.Address} stays", (_, _) => null)
            {
                IsRetreat = true,
            }
            : new Goal(
                "drain", mark, [["TREFOIL.DRAIN", node.Id]],
                $"{node.Address} is drained. `trefoil cluster remove {node.Address}` removes it",
                (topology, _) => Undrained(topology, id));
        return await ReachAsync(session, view, goal, cancellation);
    }

    /// <summary>Refuses to remove a node that has not been drained.</summary>
    public static CliFailure? CannotRemove(ClusterView view, MemberView node) =>
        view.RecordOf(node) is { } record && view.Topology!.IsDrained(record.Id) ? null
        : CliFailure.Failed(
            $"{node.Address} is not drained. First `trefoil cluster drain {node.Address}`, then remove it. "
            + "Nothing was changed.");

    private static Goal Managed(ClusterView view, bool isSharded, string? shards, bool switches)
    {
        Setting[] count = shards is null ? [] : [new(KeyMembers.ShardsKey, shards)];
        Setting[] settings =
        [
            new(PlacementSettings.ShardedKey, isSharded ? "true" : ""),
            .. count,
            .. view.IsManaged ? Array.Empty<Setting>() : [new(PlacementSettings.Key, PlacementSettings.Converting)],
        ];

        // Sharding is set first: in between, the controller would begin to merge all shards.
        string[][] commands =
        [
            ["CONFIG", "SET", PlacementSettings.ShardedKey, isSharded ? "yes" : "no"],
            .. count.Select(setting => (string[])["CONFIG", "SET", setting.Key, setting.Value]),
            ["CONFIG", "SET", PlacementSettings.Key, PlacementSettings.Auto],
        ];
        var done = switches ? "the cluster is managed and sharded" : "the cluster is managed";
        return new Goal("manage", settings, commands, done, (topology, isUp) =>
            topology.LackingMembers().FirstOrDefault(machine => isUp(machine.Id)) is { } lacking
                ? $"{view.NameOf(lacking.RespId)} has not opened its further ports (see its log)"
            : PlacementPreview.IsSettled(topology, isUp) && topology.IsManaged() ? null
            : "placement has not settled")
        {
            EndsStandalone = switches,
        };
    }

    private static string? Undrained(Topology topology, NodeId node) =>
        topology.IsDrained(node) || topology.Find(node) is null ? null
        : topology.RangesNeeding(node) is > 0 and var ranges ? $"{ranges} ranges of claims or points still need it"
        : topology.MembersOn(node).Count() > 1 ? "its shards still need it" : "its shard still needs it";

    private static async Task<CliFailure?> ReachAsync(
        ClusterSession session, ClusterView view, Goal goal, CancellationToken cancellation)
    {
        if (view.Topology is not { } topology)
        {
            return CliFailure.Failed("a cluster with a cluster file cannot be managed. Nothing was changed.");
        }

        var ports = new PortCheck(session, view);
        var plan = PlacementPreview.Of(topology, Health(view), ports.PortOf, goal.Settings);
        if (!goal.IsRetreat
            && (await ports.OfAsync(topology, plan.Result, cancellation) ?? new RoomCheck(view).Of(topology, plan)) is { } unfit)
        {
            return unfit;
        }

        await session.SayAsync(PlacementText.Plan(plan));
        if (!session.DryRun)
        {
            var failure = goal.EndsStandalone ? await ShardingSwitch.RunAsync(session, cancellation) : null;
            foreach (var command in goal.Commands)
            {
                failure ??= await session.TellAsync(session.Seed, cancellation, command);
            }

            failure ??= await Watch.UntilAsync(session, seen => goal.Missing(seen.Topology!, Health(seen)), cancellation);
            if (failure is not null)
            {
                return failure;
            }
        }

        session.Output.WriteLine(
            session.IsJson ? VerbJson.Of(session, goal.Verb, json => PlacementText.Write(json, plan))
            : session.DryRun ? "nothing was changed: this was a dry run"
            : $"done: {goal.Done}");
        return null;
    }

    private static Func<NodeId, bool> Health(ClusterView view) =>
        node => view.Find(NodeRecord.RespIdOf(node)) is { Line.IsDead: false };

    /// <summary>The settings to preview, the commands that set them, and the test for completion.</summary>
    private sealed record Goal(
        string Verb, Setting[] Settings, string[][] Commands, string Done,
        Func<Topology, Func<NodeId, bool>, string?> Missing, bool EndsStandalone = false)
    {
        /// <summary>It takes a request back, which must be possible however full the nodes are.</summary>
        public bool IsRetreat { get; init; }
    }
}
