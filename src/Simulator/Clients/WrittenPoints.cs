using Trefoil.Replication.Quorums;
using Trefoil.TimeSeries.Cluster;

namespace Trefoil.Simulator.Clients;

/// <summary>Points of one client write that share their owners, and the consistency level promised.</summary>
/// <remarks>A <c>MinCopies</c> above 1 is how many owners or joining nodes must have them, at any level.</remarks>
internal sealed record WrittenPoints(
    IReadOnlyList<(PointCell Cell, PointValue Value)> Values, OwnerGroup Group, Consistency Level, int MinCopies)
{
    /// <summary>The nodes that store the points as hints on disk, and each hint's target.</summary>
    public SortedSet<(int By, int For)> Hints { get; } = [];

    /// <summary>The nodes that had the points on disk when the write was acknowledged.</summary>
    public IReadOnlyList<int> Holders { get; set; } = [];
}
