using Trefoil.Http;

namespace Trefoil.TimeSeries.Http;

/// <summary>What decides whether a node serves requests for points.</summary>
/// <param name="NotJoined">Why it serves no points, such as not having joined or having left; null if it does.</param>
/// <param name="Unready">Why it is not ready; empty if it is.</param>
/// <param name="Role">Closed by the cluster's role, and during a restore.</param>
/// <param name="Disk">Shut while the disk hangs.</param>
internal sealed record PortStatus(
    Func<string?> NotJoined, Func<IReadOnlyList<string>> Unready, RoleGate Role, DiskGate Disk);
