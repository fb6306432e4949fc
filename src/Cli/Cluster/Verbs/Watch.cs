using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>Waits while the cluster works towards a goal. Copying time grows with the amount of data.</summary>
internal static class Watch
{
    /// <summary>Longer than the controller's pause after an aborted migration.</summary>
    private static readonly TimeSpan ToProgress = TimeSpan.FromMinutes(30);

    /// <summary>While bytes are copied, the text changes at every look. It is printed no more often than this.</summary>
    private static readonly TimeSpan BetweenProgress = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ToListen = TimeSpan.FromSeconds(30);

    /// <summary>Gives a node that was started a moment ago the time to open its port, and to join.</summary>
    public static async Task<CliFailure?> UntilJoinedAsync(ClusterSession session, CancellationToken cancellation)
    {
        var (time, hasSaid) = (session.Calls.Time, false);
        for (var began = time.GetTimestamp(); ; await session.PauseAsync(cancellation))
        {
            var (_, failure) = await session.LookWholeAsync(cancellation);
            var isJoining = failure is { IsJoining: true };
            var isStarting = isJoining || failure?.ExitCode == ExitCodes.Unreachable;
            if (!isStarting || time.GetElapsedTime(began) > (isJoining ? ToProgress : ToListen))
            {
                return failure;
            }

            if (isJoining && !hasSaid)
            {
                hasSaid = true;
                await session.SayAsync($"waiting: {failure!.Message}");
            }
        }
    }

    /// <summary>Prints what is missing until nothing is, for as long as the topology or a copy keeps changing.</summary>
    public static async Task<CliFailure?> UntilAsync(
        ClusterSession session, Func<ClusterView, string?> missingIn, CancellationToken cancellation)
    {
        var (time, shown, shownAt) = (session.Calls.Time, "", 0L);
        var progress = (State: "", Copied: 0L);
        try
        {
            for (var changed = time.GetTimestamp(); ; await session.PauseAsync(cancellation))
            {
                var (view, failure) = await session.LookWholeAsync(cancellation);
                if (view is null)
                {
                    return Unfinished(failure!);
                }

                if (missingIn(view) is not { } missing)
                {
                    return null;
                }

                var copied = view.Machines.SelectMany(member => member.Copies).Sum(copy => (double)copy.DoneBytes);
                var state = view.RecordsProgress ? missing : Say.Number(view.Best.TopologyVersion);
                if ((state, (long)copied) is var reached && reached != progress)
                {
                    (progress, changed) = (reached, time.GetTimestamp());
                }
                else if (time.GetElapsedTime(changed) > ToProgress)
                {
                    return Unfinished(CliFailure.Failed($"no progress for {ToProgress.TotalMinutes} minutes: {missing}."));
                }

                if (missing != shown && (copied == 0 || shown.Length == 0 || time.GetElapsedTime(shownAt) >= BetweenProgress))
                {
                    shownAt = time.GetTimestamp();
                    await session.SayAsync($"waiting: {shown = missing}");
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return Unfinished(CliFailure.Failed("interrupted."));
        }
    }

    private static CliFailure Unfinished(CliFailure failure) => failure with
    {
        Message = $"{failure.Message} The operation continues in the cluster: see `trefoil cluster check`, "
            + "or run this command again to keep waiting.",
    };
}
