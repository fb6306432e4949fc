using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Progress;
using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Cluster.Moving;

/// <summary>The progress of the plan's move number <paramref name="Index"/>.</summary>
/// <remarks><c>SlotsMoved</c> counts slots that have changed owner; <c>SlotsDone</c> also counts copied ones.
/// <c>Bytes</c> is the amount sent so far, and <c>Phase</c> is the source's current step.</remarks>
internal sealed record MoveProgress(int Index, int SlotsDone, int SlotsMoved, long Bytes, string Phase)
{
    /// <summary>Adds one step per move to a running display, and returns a callback that updates them.</summary>
    public static Action<MoveProgress> ShowOn(ProgressDisplay display, ClusterView view, IReadOnlyList<Move> moves)
    {
        var names = moves.Select(move => $"{view.NameOf(move.Source)} to {view.NameOf(move.Target)}").ToList();
        var (steps, shown) = (names.ConvertAll(display.Begin), new int[moves.Count]);
        return progress =>
        {
            var (index, done, moved, bytes, phase) = progress;
            var (total, hasMoved) = (moves[index].Count, moved != shown[index]);
            var line = $"{names[index]}: {moved} of {Say.Slots(total)} moved"
                + (done > moved ? $", {done - moved} copied ({phase})" : "")
                    + (bytes > 0 ? $", {Say.Bytes(bytes)}" : "");
            shown[index] = moved;
            display.Show(
                steps[index], done, total, $"{moved}/{total} {(done > moved ? phase : "moved")}",
                hasMoved || done > moved ? line : null, hasMoved);
        };
    }
}
