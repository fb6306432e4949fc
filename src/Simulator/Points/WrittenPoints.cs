using Trefoil.Primitives;
using Trefoil.Replication.Quorums;

namespace Trefoil.Simulator.Points;

/// <summary>Points that a client wrote, and that the same nodes are to keep.</summary>
/// <param name="Values">What was written.</param>
/// <param name="Owners">Who keeps them.</param>
/// <param name="Level">What the client was promised.</param>
internal sealed record WrittenPoints(IReadOnlyList<(PointCell Cell, PointValue Value)> Values, IReadOnlyList<NodeId> Owners, Consistency Level)
{
    /// <summary>Whose disk has them as a hint, and for whom.</summary>
    public SortedSet<(int By, int For)> Hints { get; } = [];

    /// <summary>Owners that had them on their disks when the client was told that they are written.</summary>
    public IReadOnlyList<int> Holders { get; set; } = [];
}
