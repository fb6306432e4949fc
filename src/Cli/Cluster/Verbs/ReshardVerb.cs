using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Moving;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>What <c>reshard</c> should move: either a number of <c>Slots</c> or specific <c>Ranges</c>. If <c>From</c>
/// is empty, all other primaries give slots in proportion to what they own.</summary>
internal sealed record ReshardRequest(string To, IReadOnlyList<string> From, int? Slots, IReadOnlyList<SlotRange>? Ranges);

/// <summary><c>reshard</c> moves slots to one node. <c>reshard --cancel</c> stops all running migrations.</summary>
internal static class ReshardVerb
{
    // The error for a migration that has ended since the view was taken.
    private const string NothingToCancel = "No migrations ongoing";
    private static readonly TimeSpan ToStop = TimeSpan.FromSeconds(30);

    public static Task<CliFailure?> RunAsync(ClusterSession session, ReshardRequest request, MoveLimits limits, CancellationToken cancellation) =>
        MoveVerbs.RunAsync(session, "reshard", limits, view => Plan(view, request), cancellation);

    public static (IReadOnlyList<Move>? Moves, CliFailure? Failure) Plan(ClusterView view, ReshardRequest request)
    {
        var (target, problem) = Primary(view, request.To);
        var sources = new List<string>();
        foreach (var name in request.From)
        {
            (var source, problem) = problem is null ? Primary(view, name) : (null, problem);
            sources.Add(source?.Id ?? "");
        }

        if (problem is not null)
        {
            return (null, CliFailure.Usage(problem));
        }

        if (sources.Contains(target!.Id))
        {
            return (null, CliFailure.Usage($"{target.Address} cannot give slots to itself: it is named by --from and by --to."));
        }

        var holders = MoveVerbs.Holders(view).Where(holder => holder.Id != target.Id && (sources.Count == 0 || sources.Contains(holder.Id))).ToList();
        return request.Ranges is { } ranges ? Named(view, target, holders, ranges) : Counted(view, target, holders, request.Slots ?? 0);
    }

    /// <summary>Cancels at every source, and waits until nothing runs.</summary>
    public static async Task<CliFailure?> CancelAsync(ClusterSession session, CancellationToken cancellation)
    {
        var (view, failure) = await session.LookSettledAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        var running = view.RunningMigrations.ToList();
        if (!session.DryRun)
        {
            foreach (var id in running.Select(row => row.Source).Distinct())
            {
                // After a failover, the source is the shard's new primary.
                var source = view.Find(id) is { IsPrimary: false } former ? view.Find(former.PrimaryId) : view.Find(id);
                if (source is not null && await session.TellAsync(source.Address, cancellation, "CLUSTER", "CANCELSLOTMIGRATIONS") is { } refused
                    && !refused.Message.EndsWith(NothingToCancel, StringComparison.Ordinal))
                {
                    return refused;
                }
            }

            (_, failure) = await session.UntilAsync("all migrations to stop", ToStop,
                seen => seen.RunningMigrations.Any(row => running.Exists(other => other.Name == row.Name)) ? "some are still running" : null, cancellation);
            if (failure is not null)
            {
                return failure;
            }
        }

        session.Output.WriteLine(session.IsJson
            ? VerbJson.Of(session, "cancel", json => json.Strings("migrations", running.Select(row => row.Name)))
            : running.Count == 0 ? "no migration is running"
            : session.DryRun ? $"would stop {Say.Some(running.Count, "migration", "migrations")}"
            : $"done: {Say.Some(running.Count, "migration has", "migrations have")} stopped; unfinished slots stay on their sources");
        return null;
    }

    private static (IReadOnlyList<Move>? Moves, CliFailure? Failure) Named(ClusterView view, MemberView target, List<Holder> holders, IReadOnlyList<SlotRange> ranges)
    {
        var theirs = SlotRanges.Normal(holders.SelectMany(holder => holder.Ranges));
        var strange = SlotRanges.Except(SlotRanges.Except(ranges, theirs), target.Ranges);
        if (strange.Count == 0)
        {
            return (MovePlan.ReshardRanges(holders, target.Id, ranges), null);
        }

        var free = SlotRanges.Common(strange, view.FreeSlots);
        var moving = SlotRanges.Common(strange, SlotRanges.Normal(view.RunningMigrations.SelectMany(row => row.Ranges)));
        return (null, CliFailure.Failed(
            free.Count > 0 ? $"{SlotRanges.Show(free)}: no node owns {(SlotRanges.Count(free) == 1 ? "this slot" : "these slots")}, so there is nothing to move. Assign slots with CLUSTER ADDSLOTSRANGE. Nothing was changed."
            : moving.Count > 0 ? $"{SlotRanges.Show(moving)}: a migration is moving {(SlotRanges.Count(moving) == 1 ? "this slot" : "these slots")} already. Nothing was changed."
            : $"{SlotRanges.Show(strange)}: not owned by the nodes that --from names. Nothing was changed."));
    }

    private static (IReadOnlyList<Move>? Moves, CliFailure? Failure) Counted(ClusterView view, MemberView target, List<Holder> holders, int count)
    {
        var available = holders.Sum(holder => holder.Count);
        return count > available
            ? (null, CliFailure.Failed($"{Say.Slots(count)} were requested for {target.Address}, but {string.Join(", ", holders.Select(holder => view.NameOf(holder.Id)))} own {available} that can be moved. Nothing was changed."))
            : (MovePlan.Reshard(holders, target.Id, count), null);
    }

    /// <summary>Resolves a member that can own slots, or returns why it cannot.</summary>
    public static (MemberView? Member, string? Problem) Primary(ClusterView view, string name)
    {
        var (member, problem) = view.Resolve(name);
        return member is { IsPrimary: false } ? (null, $"{member.Address} is a replica of {view.NameOf(member.PrimaryId)}: replicas own no slots, name a primary.") : (member, problem);
    }
}
