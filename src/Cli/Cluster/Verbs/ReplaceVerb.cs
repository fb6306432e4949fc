using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary><c>replace NODE</c>: the empty node at a lost member's address takes over that member's role.</summary>
internal static class ReplaceVerb
{
    public static async Task<CliFailure?> RunAsync(ClusterSession session, string name, CancellationToken cancellation)
    {
        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        // The address matches both nodes if the new one has joined through its seeds.
        var (old, problem) = view.Machines.FirstOrDefault(member => member.Address.ToString() == name && member.Report is null)
            is { } silent ? (silent, null) : view.ResolveMachine(name);
        if (old is null || old.Report is not null)
        {
            return old is null ? CliFailure.Usage(problem!)
                : CliFailure.Failed($"{old.Address} is running, so there is nothing to replace. Nothing was changed.");
        }

        var (fresh, _) = await ClusterLook.AskAsync(session.Calls, old.Address, cancellation);
        if (fresh is null || fresh.Id == old.Id || fresh.Keys > 0 || fresh.Self.Ranges.Count > 0 || !fresh.Self.IsPrimary)
        {
            return CliFailure.Failed(
                $"no new, empty node answers at {old.Address}. Start one there with an empty data_dir. Nothing was changed.");
        }

        var primary = view.IsManaged ? null : view.Find(old.PrimaryId);
        var role = primary is not null ? $"a replica of {primary.Address}"
            : old.SlotCount > 0 && !view.IsManaged ? $"the owner of {Say.Slots(old.SlotCount)}, without their keys"
            : "a member";
        if (await LeaveVerbs.ConfirmLossAsync(session, view, old) is { } refused)
        {
            return refused;
        }

        var lost = RangeVerbs.CountOnlyOn(view, old);
        if (session.DryRun)
        {
            return await LeaveVerbs.ResultAsync(
                session, "replace", old, $"would make the new node at {old.Address} {role}", lost);
        }

        // The new node joins first: the lost one may be a voter, whose place it has to take.
        var through = session with { Seed = LeaveVerbs.Other(view, old, session.Seed) };
        return await JoinAsync(through, view, fresh, cancellation)
            ?? await LeaveVerbs.StrikeAsync(through, old, cancellation)
            ?? await TakeRoleAsync(through, view, old, fresh, cancellation)
            ?? await LeaveVerbs.ResultAsync(
                session, "replace", old,
                $"done: the new node at {old.Address} is {role}; it fetches claims and points automatically", lost);
    }

    private static async Task<CliFailure?> JoinAsync(
        ClusterSession session, ClusterView view, NodeReport fresh, CancellationToken cancellation) =>
        view.Find(fresh.Id) is not null ? null
        : await session.TellAsync(session.Seed, cancellation, "CLUSTER", "MEET", fresh.Asked.Host, Say.Number(fresh.Asked.Port))
        ?? (await session.UntilAsync(
            $"{fresh.Asked} to join", Timeouts.Progress, seen => MembershipChecks.MissingMember(seen, fresh.Id),
            cancellation)).Failure;

    private static async Task<CliFailure?> TakeRoleAsync(
        ClusterSession session, ClusterView view, MemberView old, NodeReport fresh, CancellationToken cancellation)
    {
        if (view.IsManaged)
        {
            return null;
        }

        if (view.Find(old.PrimaryId) is { } primary)
        {
            return await LeaveVerbs.RehomeAsync(session, old with { Line = fresh.Self }, primary, cancellation);
        }

        var bounds = old.Ranges.SelectMany(range => new[] { Say.Number(range.Start), Say.Number(range.End) });
        return old.SlotCount == 0 ? null
            : await session.TellAsync(old.Address, cancellation, ["CLUSTER", "ADDSLOTSRANGE", .. bounds]);
    }
}
