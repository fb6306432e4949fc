using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.KeyValue.Cluster;

/// <summary>One topology, prepared for the per-request check of whether a slot is served here.</summary>
/// <remarks>Immutable. Replaced when the topology or a node's health changes. A request reads it once.</remarks>
internal sealed class ClusterView
{
    private readonly int _self;
    private readonly bool _ownsAll;

    private ClusterView(Topology topology, NodeId self)
    {
        Topology = topology;
        Self = self;
        _self = topology.PositionOf(self);
        _ownsAll = topology.SlotCountOf(self) == HashSlot.Count;
        IsStandalone = topology.IsStandalone();
        Role = ClusterRole.Of(topology);
        RestoreRefusal = UnfinishedRestore.RefusalOf(topology, UnfinishedRestore.Keys);
        IsClosing = topology.SettingOf(PlacementSettings.StandaloneKey) == StandaloneRules.Closing;
    }

    public Topology Topology { get; }

    public NodeId Self { get; }

    /// <summary>Clients see one plain Redis server: commands span slots, and there are sixteen databases.</summary>
    public bool IsStandalone { get; }

    public ClusterRole Role { get; }

    /// <summary>Null unless a restore of the keys is unfinished.</summary>
    public string? RestoreRefusal { get; }

    /// <summary>The error for a client's write while the cluster is not active or partly restored; else null.</summary>
    public string? WriteRefusal => Role.WriteRefusal is { } role ? $"READONLY You can't write here, {role}"
        : RestoreRefusal is { } restore ? $"LOADING You can't write here, {restore}"
        : null;

    /// <summary>The error for a client's read while the cluster has only a part of its keys; else null.</summary>
    public string? ReadRefusal =>
        (Role.ReadRefusal ?? RestoreRefusal) is { } reason ? $"LOADING You can't read here, {reason}" : null;

    /// <summary>Standalone mode is about to end: only database 0 takes writes.</summary>
    public bool IsClosing { get; }

    /// <summary>Whether any slot is marked migrating or importing. Rarely true; the hot path's only check.</summary>
    public bool HasMarks { get; private init; }

    /// <summary>Slot counts by the owner's health: alive, suspected and dead.</summary>
    public int SlotsOk { get; private init; }

    public int SlotsSuspect { get; private init; }

    public int SlotsFailed { get; private init; }

    /// <summary>The number of primaries that own slots.</summary>
    public int Size { get; private init; }

    /// <summary>The error for every key while this node has lost the only copy of its slots; otherwise null.</summary>
    internal string? LossError { get; private init; }

    /// <summary><c>cluster_state:ok</c>: a majority of shards is reachable (any shard, in a managed cluster). If full
    /// coverage is required, every slot's owner must also be not dead, or about to be replaced by a live in-sync
    /// replica.</summary>
    /// <remarks>A failover in one shard must not stop the others. Leases, not this flag, decide who serves.</remarks>
    public bool IsUp { get; private init; }

    /// <summary>Slots of unfinished migrations whose keys may be here but belong elsewhere; null if none.</summary>
    public HiddenSlots? Hidden { get; private init; }

    public bool IsReplica { get; private init; }

    /// <summary>The primary that this node replicates; none on a primary.</summary>
    public NodeId Primary { get; private init; }

    /// <summary>Whether this node knows itself to be caught up and in its shard's in-sync replica set. Always true with
    /// a map loaded from a file.</summary>
    public bool IsInSet { get; private init; }

    /// <summary>This member's part of the slots that its process holds, and so of the memory for keys.</summary>
    public double MemoryShare { get; private init; }

    /// <summary>Nodes whose disks are full say so in the topology.</summary>
    public bool MarksDisks { get; private init; }

    /// <summary>Too many of this shard's disks are full for it to grow.</summary>
    public bool LacksRoom { get; private init; }

    /// <summary>The <see cref="FeatureLevel"/> of what this node may log.</summary>
    private int Level { get; init; }

    /// <summary>A value may change its table without being logged. Slot migration could not follow that.</summary>
    public bool MayHandOverValues => IsStandalone && !IsClosing;

    public bool Supports(int level) => Level >= level;

    /// <summary>Why <paramref name="features"/> (a plural) cannot be used yet; null if they can.</summary>
    public string? LevelProblem(int level, string features) => Supports(level)
        ? null
        : $"{features} need feature level {level}. Upgrade all nodes, then run 'trefoil cluster upgrade'";

    /// <summary>True when this node owns <paramref name="slot"/>.</summary>
    /// <remarks>Uses the topology's map, because a separate table would need a scan of all slots per change.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Owns(int slot) =>
        _ownsAll || (_self >= 0 && Topology.OwnerPositionOf(Tables.SlotOf(slot)) == _self);

    /// <summary>True when this node owns <paramref name="slot"/> or is importing it.</summary>
    public bool Serves(int slot) => Owns(slot) || MarkOf(slot) is { Kind: SlotMarkKind.Importing };

    /// <summary>The mark of this node on <paramref name="slot"/>, or null.</summary>
    public SlotMark? MarkOf(int slot) => HasMarks ? Topology.Marks.Find(slot, Self) : null;

    /// <summary>Builds the current view of <paramref name="source"/>.</summary>
    public static ClusterView Of(IClusterSource source, bool requireFullCoverage)
    {
        var topology = source.Topology;
        int ok = 0, suspect = 0, failed = 0, lost = 0, size = 0, reachable = 0;
        foreach (var node in topology.Nodes)
        {
            var slots = topology.SlotCountOf(node.Id);
            if (slots == 0)
            {
                continue;
            }

            size++;
            switch (node.Id == source.Self ? NodeLiveness.Alive : source.HealthOf(node.Id).State)
            {
                case NodeLiveness.Dead:
                    failed += slots;
                    var isLost = !HasSuccessor(source, topology, node.Id);
                    lost += isLost ? slots : 0;
                    reachable += isLost ? 0 : 1;
                    break;
                case NodeLiveness.Suspect:
                    suspect += slots;
                    reachable++;
                    break;
                default:
                    ok += slots;
                    reachable++;
                    break;
            }
        }

        var covered = !requireFullCoverage || (topology.AssignedSlots == HashSlot.Count && lost == 0);
        var primary = topology.Find(source.Self)?.PrimaryId ?? NodeId.None;
        var loss = source.LossError;
        return new ClusterView(topology, source.Self)
        {
            LossError = loss,
            Level = source.LevelIn(topology),
            HasMarks = topology.Marks.Count > 0,
            Hidden = HiddenIn(topology, source.Self),
            IsReplica = !primary.IsNone,
            Primary = primary,
            IsInSet = topology.ShardOf(source.Self)?.ReplicaSet.Contains(source.Self) ?? true,
            MemoryShare = topology.HasHostedMembers() ? ShareIn(topology, source.Self) : 1,
            MarksDisks = source.MarksDisks,
            LacksRoom = topology.ShardOf(source.Self) is { } own && !topology.HasRoomForKeys(own),
            SlotsOk = ok,
            SlotsSuspect = suspect,
            SlotsFailed = failed,
            Size = size,
            IsUp = loss is null && covered && reachable >= (topology.IsManaged() ? 1 : (size / 2) + 1),
        };
    }

    /// <summary>Slots that are being imported count. A member without any has no keys to limit.</summary>
    private static double ShareIn(Topology topology, NodeId self)
    {
        var members = topology.MembersOn(topology.MachineOf(self)).ToList();
        var own = members.Where(member => member.Id == self).Sum(Slots);
        return own == 0 ? 1 : (double)own / members.Sum(Slots);

        int Slots(NodeRecord member) => topology.SlotCountOf(member.IsPrimary ? member.Id : member.PrimaryId)
            + topology.Migrations.Where(move => move.State == MigrationState.Running && move.Target == member.ShardId)
                .Sum(move => SlotRanges.Count(move.Ranges));
    }

    /// <summary>The slots that another shard owns, of unfinished migrations into or out of this node's shard.</summary>
    private static HiddenSlots? HiddenIn(Topology topology, NodeId self)
    {
        if (topology.Migrations.Count == 0 || topology.Find(self)?.ShardId is not { } shard)
        {
            return null;
        }

        var hidden = new HiddenSlots(
            from record in topology.Migrations
            where !record.IsClean && (record.Source == shard || record.Target == shard)
            from slot in record.Ranges.Slots()
            where topology.OwnerOf(slot)?.ShardId != shard
            select slot);
        return hidden.Slots.Count == 0 ? null : hidden;
    }

    /// <summary>Whether a dead primary has a live in-sync replica, and a majority exists to elect one.</summary>
    private static bool HasSuccessor(IClusterSource source, Topology topology, NodeId primary)
    {
        if (!source.HasMajority)
        {
            return false;
        }

        foreach (var member in topology.ShardOf(primary)?.ReplicaSet ?? [])
        {
            if (member != primary && (member == source.Self || source.HealthOf(member).State != NodeLiveness.Dead))
            {
                return true;
            }
        }

        return false;
    }
}
