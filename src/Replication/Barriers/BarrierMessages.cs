using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

/// <summary>Asks a peer for the new entries of its <see cref="WriteJournal"/>.</summary>
/// <param name="From">The node that asks.</param>
/// <param name="Epoch">The epoch of the last page that it got.</param>
/// <param name="Position">The end of that page.</param>
/// <param name="Version">The map version of that page.</param>
internal sealed record JournalPoll(NodeId From, ulong Epoch, ulong Position, ulong Version);

/// <summary>The answer to a <see cref="JournalPoll"/>.</summary>
/// <param name="Node">The node that answers, which may have taken over another's address.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Version">Its <see cref="Ownership.Version"/>.</param>
/// <param name="Epoch">Its journal's epoch. A page with 0 is from a node without a journal, and is no answer.</param>
/// <param name="Start">The position before the first id.</param>
/// <param name="Ids">The writes that the asking node should have too.</param>
internal sealed record JournalPage(
    NodeId Node, ClusterId Cluster, ulong Version, ulong Epoch, ulong Start, IReadOnlyList<ulong> Ids)
{
    /// <summary>
    /// <see cref="OwnedRange.SyncedEarlier"/> of each range. Sent only if the version or epoch is new.
    /// </summary>
    public IReadOnlyList<RangeVersion> SyncedEarlier { get; init; } = [];

    /// <summary>The index of the node's time-series schema.</summary>
    public ulong SchemaIndex { get; init; }

    /// <summary>The page counts only once the polling node's store has reached this index.</summary>
    public ulong SchemaNeededBy(Ownership map) => Cluster == map.Cluster ? Math.Max(SchemaIndex, map.SchemaIndex) : 0;

    /// <summary>The page as it counts at a node with this index. A store without one has yet to learn the schema.</summary>
    public JournalPage ReachedAt(ulong ownIndex) => ownIndex == 0 && SchemaIndex > 0 ? this with { SchemaIndex = 0 } : this;
}

/// <summary>
/// Asks an owner to wait until it has all writes to some ranges that a quorum has acknowledged so far.
/// </summary>
/// <param name="Owner">The node that is asked.</param>
/// <param name="Ranges">Ranges that it serves.</param>
/// <param name="Within">How long it may wait.</param>
internal sealed record BarrierRequest(NodeId Owner, IReadOnlyList<RangeVersion> Ranges, TimeSpan Within)
{
    /// <summary>It names no ranges, and waits for <see cref="BarrierResult.HasSchema"/>. A node asks only itself.</summary>
    public bool IsForSchema { get; private init; }

    public static BarrierRequest ForSchema(NodeId self, TimeSpan within) => new(self, [], within) { IsForSchema = true };
}

/// <summary>The answer to a <see cref="BarrierRequest"/>.</summary>
/// <param name="Passed">The ranges of which the owner has all those writes.</param>
/// <param name="IsFinal">Asking again for the other ranges is useless.</param>
/// <param name="IsReturning">The owner was away, and may still lack writes that were acknowledged below quorum.</param>
internal sealed record BarrierResult(IReadOnlyList<RangeVersion> Passed, bool IsFinal, bool IsReturning)
{
    public static BarrierResult Failed { get; } = new([], IsFinal: true, IsReturning: false);

    /// <summary>This node has every change of the schema that was acknowledged before the request began.</summary>
    public bool HasSchema { get; init; }
}

/// <summary>What the driver of a <see cref="BarrierRound"/> must do.</summary>
internal abstract record BarrierEffect
{
    /// <summary>Send it, and then call <see cref="BarrierRound.Polled"/> exactly once.</summary>
    public sealed record Poll(NodeId Peer, ulong Ticket, JournalPoll Request) : BarrierEffect;

    /// <summary>A request is decided. The token is the one that <see cref="BarrierRound.Begin"/> was given.</summary>
    public sealed record Release(object Token, BarrierResult Result) : BarrierEffect;

    /// <summary>Tell the control plane all ranges that are <see cref="OwnedRange.IsSynced"/> now.</summary>
    public sealed record Synced(IReadOnlyList<RangeVersion> Ranges) : BarrierEffect;
}
