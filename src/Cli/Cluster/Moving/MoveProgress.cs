using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Progress;
using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Cluster.Moving;

/// <summary>How far one move is.</summary>
/// <param name="Index">Which of the plan's moves.</param>
/// <param name="SlotsDone">Slots of it that have changed their owner, or are copied.</param>
/// <param name="SlotsMoved">Slots of it that have changed their owner.</param>
/// <param name="Bytes">Bytes sent for it so far.</param>
/// <param name="Phase">What its source is doing.</param>
internal sealed record MoveProgress(int Index, int SlotsDone, int SlotsMoved, long Bytes, string Phase)
{
    /// <summary>Adds a step per move to a running display, and returns what updates them.</summary>
    public static Action<MoveProgress> ShowOn(ProgressDisplay display, ClusterView view, IReadOnlyList<Move> moves)
    {
        var names = moves.Select(move => $"{view.NameOf(move.Source)} to {view.NameOf(move.Target)}").ToList();
        var (steps, shown) = (names.ConvertAll(display.Begin), new int[moves.Count]);
        return progress =>
        {
            var (index, done, moved, bytes, phase) = progress;
            var (total, hasMoved) = (moves[index].Count, moved != shown[index]);
            var line = $"{names[index]}: {moved} of {Say.Slots(total)} moved"
                + (done > moved ? $", {done - moved} copied ({phase})" : "") + (bytes > 0 ? $", {Say.Bytes(bytes)}" : "");
            shown[index] = moved;
            display.Show(
                steps[index], done, total, $"{moved}/{total} {(done > moved ? phase : "moved")}",
                hasMoved || done > moved ? line : null, hasMoved);
        };
    }
}
