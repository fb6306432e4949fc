namespace Trefoil.Hosting;

/// <summary>The processes of the cluster, as gossip shows them to this one. Thread-safe.</summary>
public interface ICluster
{
    /// <summary>The live members, this process included, sorted by id. Empty until the host has started.</summary>
    IReadOnlyList<ClusterMember> Members { get; }

    /// <summary>Reports each current member as joined, and then every change until the host stops.</summary>
    /// <remarks>A slow reader gets only the net change of each member.</remarks>
    IAsyncEnumerable<MemberChange> WatchAsync(CancellationToken cancellationToken = default);
}

/// <summary>One process of the cluster.</summary>
/// <param name="Id">Lasts as long as its data directory. Without one it is new at each start.</param>
/// <param name="Host">The name or address that it announces.</param>
/// <param name="Port">Its gossip port.</param>
/// <param name="Tags">Its <see cref="ClusterOptions.Tags"/>.</param>
/// <param name="IsSelf">Whether it is this process.</param>
public sealed record ClusterMember(
    string Id, string Host, int Port, IReadOnlyDictionary<string, string> Tags, bool IsSelf);

/// <summary>What happened to a member.</summary>
public enum MemberChangeKind
{
    /// <summary>It is new, or has returned.</summary>
    Joined,

    /// <summary>It has other tags or another address.</summary>
    Updated,

    /// <summary>It has stopped answering.</summary>
    Failed,

    /// <summary>It has stopped in an orderly way.</summary>
    Left,
}

/// <summary>One change of the member list.</summary>
public sealed record MemberChange(MemberChangeKind Kind, ClusterMember Member);
