using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Sharding;

/// <summary>Names one request for ever, so that a command that arrives twice acts once.</summary>
/// <param name="Proposer">The node that asked.</param>
/// <param name="Sequence">
/// Rising over the whole life of that node's id, restarts included: put a boot counter in the high bits.
/// A proposer may have at most <see cref="RequestWindow.Span"/> numbers open at a time.
/// </param>
internal readonly record struct RequestId(NodeId Proposer, ulong Sequence);

/// <summary>A change of the topology, agreed on by Raft and applied by every node's <see cref="TopologyMachine"/>.</summary>
/// <param name="Request">Makes the command idempotent.</param>
internal abstract record TopologyCommand(RequestId Request)
{
    /// <summary>The first entry of every log: gives the cluster its identity and its first member.</summary>
    public sealed record FoundCluster(RequestId Request, ClusterId Cluster, string Name, NodeRecord First)
        : TopologyCommand(Request);

    /// <summary>A join. Mints the Raft id; of the claimed slots the node gets those that nobody owns.</summary>
    public sealed record AddNode(RequestId Request, NodeRecord Record, IReadOnlyList<SlotRange> Claims)
        : TopologyCommand(Request);

    /// <summary>Makes sure that <paramref name="Join"/> never happens; refused when it already has.</summary>
    public sealed record CancelJoin(RequestId Request, RequestId Join) : TopologyCommand(Request);

    /// <summary>Removes a member; its slots are left without an owner.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Node">Who goes.</param>
    /// <param name="NowMs">The proposer's clock, milliseconds since 1970: a machine has none of its own.</param>
    public sealed record RemoveNode(RequestId Request, NodeId Node, long NowMs) : TopologyCommand(Request);

    /// <summary>A member announces other addresses or another zone.</summary>
    public sealed record UpdateNode(RequestId Request, NodeId Node, NodeEndpoints Endpoints, string Zone)
        : TopologyCommand(Request);

    /// <summary>Gives unowned slots to a member; all or nothing.</summary>
    public sealed record AssignSlots(RequestId Request, NodeId Node, IReadOnlyList<SlotRange> Ranges)
        : TopologyCommand(Request);

    /// <summary>Takes slots from whoever owns them; all or nothing.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Node">Who asked; it need not be the owner, as with Redis' DELSLOTS.</param>
    /// <param name="Ranges">The slots, each named once.</param>
    public sealed record RemoveSlots(RequestId Request, NodeId Node, IReadOnlyList<SlotRange> Ranges)
        : TopologyCommand(Request);

    /// <summary>Gives one slot to a member, whoever had it before.</summary>
    public sealed record SetSlotOwner(RequestId Request, int Slot, NodeId Node) : TopologyCommand(Request);

    /// <summary>Gives one slot to a member if <paramref name="From"/> still owns it.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Slot">0..16383.</param>
    /// <param name="From">The owner who let go of it, having no key there; none: nobody owns it.</param>
    /// <param name="To">The new owner.</param>
    public sealed record MoveSlot(RequestId Request, int Slot, NodeId From, NodeId To) : TopologyCommand(Request);

    /// <summary>Marks a slot as migrating or importing at one of the two ends.</summary>
    public sealed record MarkSlot(RequestId Request, SlotMark Mark) : TopologyCommand(Request);

    /// <summary>Takes away the mark that a node has on a slot, if any.</summary>
    public sealed record ClearMark(RequestId Request, int Slot, NodeId Holder) : TopologyCommand(Request);

    /// <summary>Sets the epoch of a lone node that has none yet.</summary>
    public sealed record SetConfigEpoch(RequestId Request, NodeId Node, ulong Epoch) : TopologyCommand(Request);

    /// <summary>Gives a member the highest epoch, unless it has it already.</summary>
    public sealed record BumpEpoch(RequestId Request, NodeId Node) : TopologyCommand(Request);

    /// <summary>Sets a cluster-wide setting; an empty value removes it.</summary>
    public sealed record SetSetting(RequestId Request, string Key, string Value) : TopologyCommand(Request);

    /// <summary>Makes a member without slots a replica of another; it is not in the replica set until it has caught up.</summary>
    public sealed record Replicate(RequestId Request, NodeId Node, NodeId Primary) : TopologyCommand(Request);

    /// <summary>A primary changes who counts, or how many must hold a record, if nobody changed the shard since <paramref name="ConfigVersion"/>.</summary>
    public sealed record ChangeReplicaSet(
        RequestId Request, NodeId Shard, ulong ConfigVersion, IReadOnlyList<NodeId> ReplicaSet, ReplicationMode Mode) : TopologyCommand(Request);

    /// <summary>Ends the epoch <paramref name="Epoch"/> of a shard: a new one is minted, in which nobody serves until somebody is promoted.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Shard">Which one.</param>
    /// <param name="Epoch">The epoch that ends; of an election under way, its own.</param>
    /// <param name="Candidate">Who wins if nobody has more; none: whoever has most.</param>
    /// <param name="IsForced">The candidate wins whatever it lacks.</param>
    public sealed record BeginElection(RequestId Request, NodeId Shard, ulong Epoch, NodeId Candidate, bool IsForced) : TopologyCommand(Request);

    /// <summary>Ends an election: the node leads the shard in <paramref name="Epoch"/>, with this replica set.</summary>
    public sealed record Promote(RequestId Request, NodeId Shard, ulong Epoch, NodeId Node, IReadOnlyList<NodeId> ReplicaSet)
        : TopologyCommand(Request);

    /// <summary>Begins to move slots with their keys to other shards, one migration per part; all or nothing.</summary>
    /// <param name="Request">Makes the command idempotent, and names the migrations.</param>
    /// <param name="Source">The primary that owns all these slots.</param>
    /// <param name="Parts">Which slots go where.</param>
    /// <param name="NowMs">The proposer's clock, milliseconds since 1970, as in all commands about migrations.</param>
    public sealed record BeginMigrations(RequestId Request, NodeId Source, IReadOnlyList<MigrationPart> Parts, long NowMs) : TopologyCommand(Request);

    /// <summary>Makes an attempt void, if it is still the present one: nothing that was copied counts, and the next one begins.</summary>
    public sealed record RestartMigration(RequestId Request, MigrationId Migration, uint Attempt, string Reason, long NowMs) : TopologyCommand(Request);

    /// <summary>The target's replica set holds everything, and the source has frozen the slots: gives them to the target, if the attempt is not void.</summary>
    public sealed record CompleteMigration(RequestId Request, MigrationId Migration, uint Attempt, long NowMs) : TopologyCommand(Request);

    /// <summary>Ends a migration that has not completed; the source keeps the slots.</summary>
    public sealed record AbortMigration(RequestId Request, MigrationId Migration, string Reason, long NowMs) : TopologyCommand(Request);

    /// <summary>Whoever held keys of slots that it does not own, because of this migration, holds them no longer.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Migration">Which one.</param>
    /// <param name="Epoch">
    /// The epoch of the cleaning shard in which they were removed: what a primary of the past has done, and its successor perhaps not, does not count.
    /// </param>
    public sealed record CleanMigration(RequestId Request, MigrationId Migration, ulong Epoch) : TopologyCommand(Request);

    /// <summary>A member says whether it keeps ranges of a kind.</summary>
    public sealed record KeepRanges(RequestId Request, RangeKind Kind, NodeId Node, bool Keeps) : TopologyCommand(Request);

    /// <summary>The first ranges of assertions, one a shard; once in the life of a cluster.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Owners">By shard: members that keep assertions. All of them serve.</param>
    public sealed record DefineRanges(RequestId Request, IReadOnlyList<IReadOnlyList<NodeId>> Owners) : TopologyCommand(Request);

    /// <summary>The shards of time series; once in the life of a cluster.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Strategy">Which shard a point is in.</param>
    /// <param name="Owners">By shard: members that keep time series. All of them serve.</param>
    public sealed record DefineTimeSeries(RequestId Request, ShardingStrategy Strategy, IReadOnlyList<IReadOnlyList<NodeId>> Owners) : TopologyCommand(Request);

    /// <summary>A member has been dead for a while, or is back: see <see cref="NodeRecord.IsAway"/>.</summary>
    public sealed record MarkAway(RequestId Request, NodeId Node, bool IsAway) : TopologyCommand(Request);

    /// <summary>Two ranges of assertions in the place of one, if nobody changed it since <paramref name="Generation"/>; answers with the id of the right one.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Range">The range; its left part keeps the id.</param>
    /// <param name="Generation">As the proposer saw it.</param>
    /// <param name="Key">Where the right part begins.</param>
    public sealed record SplitRange(RequestId Request, ulong Range, ulong Generation, ReadOnlyMemory<byte> Key) : TopologyCommand(Request);

    /// <summary>One range in the place of two neighbours with the same owners.</summary>
    public sealed record MergeRanges(RequestId Request, ulong Left, ulong LeftGeneration, ulong Right, ulong RightGeneration) : TopologyCommand(Request);

    /// <summary>Other owners for a range. Who comes does not serve until it has caught up.</summary>
    public sealed record MoveRange(RequestId Request, ulong Range, ulong Generation, IReadOnlyList<NodeId> Owners) : TopologyCommand(Request);

    /// <summary>An owner has everything that those who serve the range have: from now on it serves too.</summary>
    public sealed record RangeCaughtUp(RequestId Request, ulong Range, ulong Generation, NodeId Node) : TopologyCommand(Request);

    /// <summary>The primary's answer to a request to leave standalone mode: see <see cref="StandaloneRules"/>.</summary>
    /// <param name="Request">Makes the command idempotent.</param>
    /// <param name="Shard">The shard that holds the keys.</param>
    /// <param name="Epoch">In which its primary checked them.</param>
    /// <param name="Asked">The version at which the switch began.</param>
    /// <param name="Refusal">Why the cluster stays standalone; empty if it becomes sharded.</param>
    internal sealed record EndStandalone(RequestId Request, NodeId Shard, ulong Epoch, ulong Asked, string Refusal)
        : TopologyCommand(Request);

    /// <summary>A node adds a key member, or gives the one with this ordinal another port.</summary>
    internal sealed record HostMember(RequestId Request, NodeId Machine, int Ordinal, NodeId Member, int RespPort)
        : TopologyCommand(Request);

    /// <summary>Makes a replica the primary of a new, empty shard. It then deletes its keys.</summary>
    internal sealed record Detach(RequestId Request, NodeId Node) : TopologyCommand(Request);

    /// <summary>Appends to the <see cref="SchemaLog"/>, unless its index is no longer the one given.</summary>
    internal sealed record ChangeSchema(RequestId Request, ulong BasedOn, byte[] Entry) : TopologyCommand(Request);

    /// <summary>Raises <see cref="SchemaLog.Horizon"/>, unless a member with points has not confirmed it.</summary>
    internal sealed record ForgetDeletions(RequestId Request, ulong Through, IReadOnlyList<NodeId> ConfirmedBy)
        : TopologyCommand(Request);
}

/// <summary>Slots that go to one node.</summary>
/// <param name="Target">A primary.</param>
/// <param name="Ranges">The slots, each named once.</param>
internal sealed record MigrationPart(NodeId Target, IReadOnlyList<SlotRange> Ranges);
