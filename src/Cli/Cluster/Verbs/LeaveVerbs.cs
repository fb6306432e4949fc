using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary><c>remove NODE</c> retires a reachable node that owns nothing; <c>forget NODE</c>, a lost one.</summary>
internal static class LeaveVerbs
{
    private const string EmptyMessage = "can't be called with master nodes containing keys";
    private static readonly TimeSpan ToLeave = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ToCopy = TimeSpan.FromMinutes(30);

    public static async Task<CliFailure?> RemoveAsync(ClusterSession session, string name, CancellationToken cancellation)
    {
        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        var (node, problem) = view.ResolveMachine(name);
        if (node is null || CannotLeave(view, node) is not null)
        {
            return node is null ? CliFailure.Usage(problem!) : CannotLeave(view, node);
        }

        if (view.IsManaged && ManagedVerbs.CannotRemove(view, node) is { } early)
        {
            return early;
        }

        if (RangeVerbs.Obstacle(view, node) is { } obstacle)
        {
            return CliFailure.Failed($"{obstacle} Nothing was changed.");
        }

        var orphans = view.IsManaged ? [] : view.ReplicasOf(node).ToList();
        var homes = orphans.ToDictionary(orphan => orphan.Id, orphan => AddVerb.NeediestPrimary(view, orphan.Domain, primary => primary.Id != node.Id), StringComparer.Ordinal);
        if (orphans.Find(orphan => homes[orphan.Id] is null) is { } homeless)
        {
            return CliFailure.Failed($"{node.Address} cannot be removed: its replica {homeless.Address} has no other primary to replicate. Remove the replica first. Nothing was changed.");
        }

        if (session.DryRun)
        {
            return await ResultAsync(session, "remove", node, string.Join('\n',
                [.. orphans.Select(orphan => $"would make {orphan.Address} a replica of {homes[orphan.Id]!.Address}"), $"would remove {node.Address} from the cluster and reset it"]));
        }

        foreach (var orphan in orphans)
        {
            if (await RehomeAsync(session, orphan, homes[orphan.Id]!, cancellation) is { } refused)
            {
                return refused;
            }
        }

        // Use another member, in case the seed is the node that leaves.
        var through = session with { Seed = Other(view, node, session.Seed) };
        return (await session.UntilAsync($"{node.Address} to be emptied", ToLeave, seen => StillEmptying(seen, node), cancellation)).Failure
            ?? await RangeVerbs.HandOverAsync(through, view, node, cancellation)
            ?? await StrikeAsync(through, node, cancellation)
            ?? await ResetAsync(session, node, cancellation)
            ?? await ResultAsync(session, "remove", node, $"done: {node.Address} is removed from the cluster and reset");
    }

    public static async Task<CliFailure?> ForgetAsync(ClusterSession session, string name, CancellationToken cancellation)
    {
        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        var (node, problem) = view.ResolveMachine(name);
        if (node is null)
        {
            return CliFailure.Usage(problem!);
        }

        if (await ConfirmLossAsync(session, view, node) is { } refused)
        {
            return refused;
        }

        if (node is { SlotCount: 0, Report: not null })
        {
            await session.SayAsync($"{node.Address} answers: `trefoil cluster remove` would also have reset it");
        }

        var lost = RangeVerbs.CountOnlyOn(view, node);
        if (session.DryRun)
        {
            var owned = view.MembersOn(node).Sum(member => member.SlotCount);
            var slots = owned > 0 ? $", and leave {Say.Slots(owned)} without owner" : "";
            return await ResultAsync(session, "forget", node, $"would remove {node.Address} from the members{slots}", lost);
        }

        var through = session with { Seed = Other(view, node, session.Seed) };
        return await StrikeAsync(through, node, cancellation)
            ?? await ResultAsync(session, "forget", node, $"done: {node.Address} is no longer a member", lost);
    }

    /// <summary>Prints what the cluster loses without a member. Losing data needs confirmation.</summary>
    public static async Task<CliFailure?> ConfirmLossAsync(ClusterSession session, ClusterView view, MemberView node)
    {
        var owners = view.MembersOn(node).Where(member => member.SlotCount > 0).ToList();
        var slots = owners.Sum(owner => owner.SlotCount);
        if (owners.SelectMany(view.ReplicasOf).FirstOrDefault() is { } heir)
        {
            return CliFailure.Failed(
                $"{node.Address} owns {Say.Slots(slots)} and has replicas. If it is dead, one of them takes over within seconds. Otherwise run `trefoil cluster failover {heir.Address}`. Nothing was changed.");
        }

        var ranges = RangeVerbs.OnlyOn(view, node) is { } only ? $"{only} That data is lost without it." : null;
        var keys = $"{node.Address} owns {Say.Slots(slots)}: they become unassigned, and data without another copy is lost.";
        if (ranges is not null && (slots > 0 || session.DryRun || session.Yes))
        {
            await session.SayAsync(ranges);
        }

        var danger = slots > 0 ? keys : ranges;
        return danger is null || session.DryRun ? null : await session.ConfirmAsync(danger, node.Address.ToString());
    }

    /// <summary>Removes a member, and waits until no node shows it.</summary>
    public static async Task<CliFailure?> StrikeAsync(ClusterSession session, MemberView node, CancellationToken cancellation) =>
        await session.TellAsync(session.Seed, cancellation, "CLUSTER", "FORGET", node.Id)
        ?? (await session.UntilAsync(
            $"{node.Address} to leave", ToLeave, seen => MembershipChecks.StillMember(seen, node.Id), cancellation))
            .Failure;

    private static CliFailure? CannotLeave(ClusterView view, MemberView node) =>
        view.Machines.Count == 1 ? CliFailure.Failed($"{node.Address} is the only node of its cluster. Nothing was changed.")
        : view.MembersOn(node).Sum(member => member.SlotCount) is > 0 and var slots
            ? CliFailure.Failed($"{node.Address} owns {Say.Slots(slots)}. First `trefoil cluster drain {node.Address}`, then remove it. Nothing was changed.")
        : view.RunningMigrations.FirstOrDefault(row => row.Source == node.Id || row.Target == node.Id) is { } row
            ? CliFailure.Failed($"a migration of {Say.Slots(row.SlotCount)} from {view.NameOf(row.Source)} to {view.NameOf(row.Target)} is running. Wait for it, or stop it with `trefoil cluster reshard --cancel`. Nothing was changed.")
        : node.Report is null
            ? CliFailure.Unreachable($"{node.Address} does not answer, so it cannot be reset: {node.Failure} If it is permanently lost, run `trefoil cluster forget {node.Address}`. Nothing was changed.")
        : null;

    /// <summary>Reports pending cleanup: the source deletes migrated data after the migration.</summary>
    private static string? StillEmptying(ClusterView view, MemberView node) =>
        view.Migrations?.FirstOrDefault(row => !row.IsClean && (row.Source == node.Id || row.Target == node.Id)) is { } row
            ? $"{Say.Slots(row.SlotCount)} of a migration are not cleaned up yet"
            : null;

    public static async Task<CliFailure?> RehomeAsync(ClusterSession session, MemberView orphan, MemberView primary, CancellationToken cancellation)
    {
        await session.SayAsync($"{orphan.Address} becomes a replica of {primary.Address}");
        return await session.TellAsync(orphan.Address, cancellation, "CLUSTER", "REPLICATE", primary.Id)
            ?? (await session.UntilAsync($"{orphan.Address} to replicate {primary.Address}", ToCopy, seen => MembershipChecks.MissingReplica(seen, orphan.Id, primary.Id), cancellation)).Failure;
    }

    /// <summary>Resets SOFT like redis-cli, keeping the node's id. Retries while it deletes migrated slots.</summary>
    private static async Task<CliFailure?> ResetAsync(ClusterSession session, MemberView node, CancellationToken cancellation)
    {
        var start = session.Calls.Time.GetTimestamp();
        while (true)
        {
            var failure = await session.TellAsync(node.Address, cancellation, "CLUSTER", "RESET", "SOFT");
            if (failure is null || !failure.Message.Contains(EmptyMessage, StringComparison.Ordinal))
            {
                return failure;
            }

            if (session.Calls.Time.GetElapsedTime(start) > ToLeave)
            {
                return failure with { Message = $"{node.Address} is out of the cluster, but it still holds keys: send it FLUSHALL and CLUSTER RESET before it is used again." };
            }

            await session.PauseAsync(cancellation);
        }
    }

    public static HostPort Other(ClusterView view, MemberView node, HostPort seed) =>
        view.Machines.Where(member => member.Id != node.Id && member.Report is not null)
            .OrderBy(member => member.PrimaryId == node.Id) // A replica cannot forget its primary.
            .ThenBy(member => member.Report!.Asked != seed).FirstOrDefault()?.Report!.Asked ?? seed;

    public static async Task<CliFailure?> ResultAsync(
        ClusterSession session, string verb, MemberView node, string text, int? lostRanges = null)
    {
        await session.Output.WriteLineAsync(session.IsJson
            ? VerbJson.Of(session, verb, json =>
            {
                json.WriteString("node", node.Id);
                json.WriteString("address", node.Address.ToString());
                if (lostRanges is { } lost)
                {
                    json.WriteNumber("lost_ranges", lost);
                }
            })
            : text);
        return null;
    }
}
