using Spectre.Console;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Moving;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Cli.Progress;
using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>Shared by reshard, rebalance and drain: inspect, validate, then print or execute the plan.</summary>
internal static class MoveVerbs
{
    /// <summary>Runs a verb. <paramref name="plan"/> returns the moves for a view, or why there are none.</summary>
    public static async Task<CliFailure?> RunAsync(
        ClusterSession session, string verb, MoveLimits limits, Func<ClusterView, (IReadOnlyList<Move>? Moves, CliFailure? Failure)> plan, CancellationToken cancellation)
    {
        var (view, failure) = await session.LookSettledAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        if (view.IsManaged)
        {
            return view.IsStandalone ? ShardingSwitch.OneShard(verb) : ManagedVerbs.Automatic(verb);
        }

        (var moves, failure) = plan(view);
        if (view.IsStandalone && moves is [_, ..])
        {
            return ShardingSwitch.OneShard(verb);
        }

        if (moves is null || Unreachable(view, moves) is not null)
        {
            return failure ?? Unreachable(view, moves!);
        }

        var (whole, _) = await ModelLook.CompleteAsync(session.Calls, view, cancellation);
        if (new RoomCheck(whole ?? view).Of(moves) is { } tooLarge)
        {
            return tooLarge;
        }

        if (session.DryRun)
        {
            session.Output.WriteLine(session.IsJson ? ClusterJson.Plan(view, moves)
                : moves.Count == 0 ? "nothing to move" : ClusterText.Plan(view, moves) + "\nnothing was changed: this was a dry run");
            return null;
        }

        return Unfit(view) ?? await CarryOutAsync(session, verb, limits, view, moves, cancellation);
    }

    /// <summary>Primaries that can give or receive slots, in view order. Excludes slots already migrating.</summary>
    public static IReadOnlyList<Holder> Holders(ClusterView view)
    {
        var moving = SlotRanges.Normal(view.RunningMigrations.SelectMany(row => row.Ranges));
        return [.. view.Primaries.Select(primary => new Holder(primary.Id, SlotRanges.Except(primary.Ranges, moving)))];
    }

    /// <summary>Refuses while migrations run: their slots would be counted at the source, not the target.</summary>
    public static CliFailure? Busy(ClusterView view, string verb) =>
        view.RunningMigrations.ToList() is { Count: > 0 } running
            ? CliFailure.Failed($"{Say.Some(running.Count, "migration is running", "migrations are running")}, so {verb} cannot plan its moves. Wait (`trefoil cluster status`) or stop them (`trefoil cluster reshard --cancel`).")
            : null;

    private static CliFailure? Unfit(ClusterView view) =>
        view.Migrations is null ? CliFailure.Failed($"{view.Best.Asked} has no CLUSTER MIGRATESLOTS: all nodes must run a version that has it.") : null;

    private static CliFailure? Unreachable(ClusterView view, IReadOnlyList<Move> moves) =>
        moves.SelectMany(move => new[] { move.Source, move.Target }).Distinct().Select(view.Find).FirstOrDefault(member => member?.Report is null) is { } silent
            ? CliFailure.Unreachable($"{silent.Address} would take part and does not answer: {silent.Failure} Nothing was changed.")
            : null;

    private static async Task<CliFailure?> CarryOutAsync(
        ClusterSession session, string verb, MoveLimits limits, ClusterView view, IReadOnlyList<Move> moves, CancellationToken cancellation)
    {
        var display = new ProgressDisplay(
            session.IsJson ? TextWriter.Null : session.Output,
            !session.IsJson && session.Terminal.CanDraw ? AnsiConsole.Console : null, session.Calls.Time);
        var start = session.Calls.Time.GetTimestamp();
        MoveRun? run = null;
        CliFailure? failure = null;
        try
        {
            if (moves.Count > 0)
            {
                failure = await display.RunAsync(() =>
                {
                    run = new MoveRun(session, view, moves, limits, MoveProgress.ShowOn(display, view, moves));
                    return run.RunAsync(cancellation);
                });
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return CliFailure.Failed(
                $"interrupted after {Say.Slots(run?.Moved.Sum() ?? 0)}. Started migrations continue: follow them with `trefoil cluster status` or stop them with `trefoil cluster reshard --cancel`. "
                + "When they are done, repeat this command to move the rest.");
        }

        var seconds = session.Calls.Time.GetElapsedTime(start).TotalSeconds;
        var (moved, bytes) = (run?.Moved ?? [], run?.Bytes ?? []);
        session.Output.WriteLine(session.IsJson
            ? VerbJson.Of(session, verb, json =>
            {
                json.WriteNumber("slots", moves.Sum(move => move.Count));
                json.WriteNumber("slots_moved", moved.Sum());
                json.WriteNumber("bytes", bytes.Sum());
                json.WriteNumber("seconds", Math.Round(seconds, 3));
                json.WriteNumber("longest_pause_ms", run?.LongestPauseMs ?? 0);
                json.Objects("moves", moves.Select((move, i) => (move, i)), entry =>
                {
                    ClusterJson.Move(json, view, entry.move);
                    json.WriteNumber("slots_moved", moved[entry.i]);
                    json.WriteNumber("bytes", bytes[entry.i]);
                });
            })
            : moves.Count == 0 ? "nothing to move"
            : FormattableString.Invariant($"{(failure is null ? "done" : "stopped")}: {moved.Sum()} of {Say.Slots(moves.Sum(move => move.Count))} moved{(bytes.Sum() > 0 ? $", {Say.Bytes(bytes.Sum())}" : "")} in {seconds:0.0} s{(run is { LongestPauseMs: > 0 and var pause } ? $", longest pause of a slot {pause} ms" : "")}"));
        return failure is null ? null : failure with { Message = $"{failure.Message} Repeat the command to resume." };
    }
}
