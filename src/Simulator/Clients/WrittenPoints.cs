using Trefoil.Replication.Quorums;
using Trefoil.TimeSeries.Cluster;

namespace Trefoil.Simulator.Clients;

/// <summary>Points that a client wrote, and that the same nodes are to keep.</summary>
/// <param name="Values">What was written.</param>
/// <param name="Group">Who keeps them.</param>
/// <param name="Level">What the client was promised.</param>
/// <param name="MinCopies">Above 1: how many owners or joining nodes must have them, at any level.</param>
internal sealed record WrittenPoints(
    IReadOnlyList<(PointCell Cell, PointValue Value)> Values, OwnerGroup Group, Consistency Level, int MinCopies)
{
    /// <summary>Whose disk has them as a hint, and for whom.</summary>
    public SortedSet<(int By, int For)> Hints { get; } = [];

    /// <summary>Nodes that had them on their disks when the client was told that they are written.</summary>
    public IReadOnlyList<int> Holders { get; set; } = [];
}
