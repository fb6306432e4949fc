using Trefoil.Primitives;

namespace Trefoil.KeyValue.Sentinel;

/// <summary>A primary, a replica or another sentinel, as events name it.</summary>
/// <param name="Name">The service's name for the primary, a replica's address, or a sentinel's id.</param>
/// <param name="Address">Where clients reach it.</param>
/// <param name="IsDown">Whether clients should avoid it.</param>
internal sealed record Instance(string Name, HostPort Address, bool IsDown);

/// <summary>All that events report, at one moment. Unlike a view, it does not follow the health of nodes.</summary>
internal sealed record SentinelState(
    Instance Primary, int Quorum, IReadOnlyList<Instance> Replicas, IReadOnlyList<Instance> Sentinels);
