using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Sharding;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary><c>upgrade</c>: raises the cluster's feature level to this build's, if every member supports it.</summary>
internal static class UpgradeVerb
{
    public static async Task<CliFailure?> RunAsync(ClusterSession session, CancellationToken cancellation)
    {
        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        var (from, to) = (view.Level, Math.Max(view.Level, FeatureLevel.Newest));
        if (await CheckAsync(session, view, to, cancellation) is { } unfit)
        {
            return unfit with { Message = $"{unfit.Message} Nothing was changed." };
        }

        if (from < to)
        {
            await session.SayAsync($"feature level {from} -> {to}: older releases can then no longer be members");

            // Before the level, so that repeating an interrupted upgrade finishes it.
            if (from < FeatureLevel.SafeDefaults
                && (failure = await UpgradeDefaults.AdoptAsync(session, view, cancellation)) is not null)
            {
                return failure;
            }

            if (!session.DryRun && (failure = await RaiseAsync(session, to, cancellation)) is not null)
            {
                return failure;
            }
        }

        session.Output.WriteLine(
            session.IsJson ? VerbJson.Of(session, "upgrade", json =>
            {
                json.WriteNumber("from", from);
                json.WriteNumber("to", to);
            })
            : from == to ? $"nothing to do: the cluster is at feature level {to}"
            : session.DryRun ? "nothing was changed: this was a dry run"
            : $"done: the cluster is at feature level {to}");
        return null;
    }

    private static async Task<CliFailure?> RaiseAsync(ClusterSession session, int level, CancellationToken cancellation)
    {
        string[] command = ["CONFIG", "SET", FeatureLevel.RespName, FeatureLevel.Text(level)];
        if (await session.TellAsync(session.Seed, cancellation, command) is { } refused)
        {
            return refused;
        }

        // An older node may have joined between the check and the commit. None can join after it.
        var (view, failure) = await session.UntilAsync(
            "the upgrade", 2 * Timeouts.Reply, seen => seen.Level >= level ? null : "no node shows it", cancellation);
        return view is null ? failure
            : await CheckAsync(session, view, level, cancellation) is { } unfit
                ? unfit with { Message = $"the cluster is now at feature level {level}, but {unfit.Message}" }
                : null;
    }

    private static async Task<CliFailure?> CheckAsync(
        ClusterSession session, ClusterView view, int level, CancellationToken cancellation)
    {
        foreach (var member in view.Members)
        {
            if (member.Report is null)
            {
                return CliFailure.Unreachable($"{member.Failure} Start it, or `trefoil cluster forget` it.");
            }

            var reply = await session.Calls.LookAsync(member.Report.Asked, cancellation, "TREFOIL.PEER");
            if (NodeCalls.FailureOf(reply, member.Address, "TREFOIL.PEER") is { } failure)
            {
                return failure;
            }

            var field = (reply.Items ?? []).Chunk(2).FirstOrDefault(pair => pair[0].Text == FeatureLevel.RespName);
            if (FeatureLevel.Parse(field?[^1].Text) is var supported && supported < level)
            {
                return CliFailure.Failed(
                    $"{member.Address} supports only feature level {supported}, not {level}. Upgrade Trefoil on it.");
            }
        }

        return null;
    }
}
