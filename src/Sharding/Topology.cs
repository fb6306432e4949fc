using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Sharding;

/// <summary>A member that was removed: asking to forget it again within a minute answers OK.</summary>
/// <param name="Id">The node.</param>
/// <param name="AtMs">When, in milliseconds since 1970 by the clock of whoever proposed it.</param>
internal readonly record struct RemovedNode(NodeId Id, long AtMs);

/// <summary>One cluster-wide setting.</summary>
public readonly record struct Setting(string Key, string Value);

/// <summary>Who is in the cluster and who owns which slot, at one version: an immutable snapshot.</summary>
/// <remarks>
/// Read one reference per request and answer everything from it: two reads may see two versions. Changes come out of
/// <see cref="TopologyMachine"/>, or the whole map out of a file (<see cref="ClusterFile"/>); readers cannot tell which.
/// </remarks>
public sealed record Topology
{
    /// <summary>Most members a topology holds; one more is refused.</summary>
    public const int MaxNodes = 16384;

    /// <summary>Most settings; one more is refused.</summary>
    public const int MaxSettings = 1024;

    /// <summary>Longest cluster name, in bytes of UTF-8.</summary>
    public const int MaxNameBytes = 128;

    internal Topology()
    {
    }

    /// <summary>Nothing yet: no cluster, no node, no slot assigned.</summary>
    public static Topology Empty { get; } = new();

    /// <summary>The Raft index of the last applied entry, also of entries that changed nothing.</summary>
    public ulong Version { get; internal init; }

    /// <summary>The cluster's random identity.</summary>
    public ClusterId ClusterId { get; internal init; }

    /// <summary>The cluster's name.</summary>
    public string ClusterName { get; internal init; } = "";

    /// <summary>Redis' current epoch: at least every node's configuration epoch.</summary>
    public ulong CurrentEpoch { get; internal init; }

    /// <summary>The Raft id the next join gets: above every id ever given.</summary>
    public ulong NextMemberId { get; internal init; } = 1;

    /// <summary>The members, sorted by <see cref="NodeRecord.Id"/>.</summary>
    /// <remarks>With the setting <c>shards</c>, these include the further key members that a process hosts.</remarks>
    public IReadOnlyList<NodeRecord> Nodes => Members;

    /// <summary>Removed within the last minute, oldest first.</summary>
    internal IReadOnlyList<RemovedNode> Removed { get; init; } = [];

    /// <summary>Cluster-wide settings, sorted by key.</summary>
    public IReadOnlyList<Setting> Settings { get; internal init; } = [];

    /// <summary>Slots that are being moved key by key, as each end sees them.</summary>
    internal SlotMarks Marks { get; init; } = SlotMarks.None;

    /// <summary>The shards, sorted by <see cref="ShardRecord.Id"/>; empty where the map comes from a file, which has no failover.</summary>
    internal IReadOnlyList<ShardRecord> Shards { get; init; } = [];

    /// <summary>Slots that move with all their keys, in the order in which they began: all that are not clean, and the newest of the others.</summary>
    internal IReadOnlyList<MigrationRecord> Migrations { get; init; } = [];

    /// <summary>Who keeps the assertions about which subjects; without a shard where no member ever kept any.</summary>
    internal MetaRange Ranges { get; init; } = MetaRange.None;

    /// <summary>Who keeps which shards of time series, one range a shard; without a shard where no member ever kept any.</summary>
    internal MetaRange TimeSeries { get; init; } = MetaRange.None;

    /// <summary>Which shard of <see cref="TimeSeries"/> a point is in: fixed when they are defined; null before.</summary>
    internal ShardPlacement? Placement { get; init; }

    /// <summary>How many of the 16384 slots have an owner.</summary>
    public int AssignedSlots
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => HashSlot.Count - Slots.CountOf(0);
    }

    /// <summary>The id that the next range of any kind gets: above every id ever given.</summary>
    internal ulong NextRangeId { get; init; } = 1;

    internal SchemaLog Schema { get; init; } = SchemaLog.Empty;

    /// <summary>The nodes that are processes: <see cref="Nodes"/> without the hosted key members.</summary>
    internal IReadOnlyList<NodeRecord> Machines { get; private init; } = [];

    internal NodeRecord[] Members
    {
        get;
        init => (field, Machines) = (
            value,
            Array.Exists(value, node => node.IsHosted) ? Array.FindAll(value, node => !node.IsHosted) : value);
    } = [];

    internal SlotMap Slots { get; init; } = SlotMap.Unassigned(0);

    /// <summary>One node that owns every slot: a cluster inside a program.</summary>
    /// <exception cref="ArgumentException">The record names no node, no address, or a port out of range.</exception>
    public static Topology OneNode(NodeRecord self, ClusterId clusterId, string clusterName)
    {
        ArgumentNullException.ThrowIfNull(self);
        ArgumentNullException.ThrowIfNull(clusterName);
        return self.Problem() is { } problem
            ? throw new ArgumentException(problem, nameof(self))
            : Fixed([self], [[SlotRange.All]], clusterId, clusterName);
    }

    /// <summary>The member with this id, or null. O(log nodes).</summary>
    public NodeRecord? Find(NodeId id) => IndexOf(id) is var index and >= 0 ? Members[index] : null;

    /// <summary>The member with these 40 hex digits, or null.</summary>
    public NodeRecord? FindByRespId(ReadOnlySpan<char> respId) =>
        respId.Length == 40 && NodeId.TryParse(respId[..32], out var id) && Find(id) is { } node
            && respId.SequenceEqual(node.RespId) ? node : null;

    /// <summary>The owner of <paramref name="slot"/> (0..16383), or null. O(1).</summary>
    public NodeRecord? OwnerOf(int slot) => Slots[slot] is var owner and > 0 ? Members[owner - 1] : null;

    /// <summary>Where the owner of <paramref name="slot"/> (0..16383) stands in <see cref="Nodes"/>; −1 for nobody. O(1).</summary>
    public int OwnerPositionOf(int slot) => Slots[slot] - 1;

    /// <summary>Where <paramref name="id"/> stands in <see cref="Nodes"/>; −1 for a stranger. O(log nodes).</summary>
    public int PositionOf(NodeId id) => Math.Max(-1, IndexOf(id));

    /// <summary>True when <paramref name="id"/> owns <paramref name="slot"/> (0..16383). O(1).</summary>
    public bool Owns(NodeId id, int slot) => OwnerOf(slot) is { } owner && owner.Id == id;

    /// <summary>How many slots <paramref name="id"/> owns; 0 for a stranger.</summary>
    public int SlotCountOf(NodeId id) => IndexOf(id) is var index and >= 0 ? Slots.CountOf(index + 1) : 0;

    /// <summary>The slots of <paramref name="id"/> as ascending ranges that do not touch; empty for a stranger.</summary>
    internal IEnumerable<SlotRange> RangesOf(NodeId id) => IndexOf(id) is var index and >= 0 ? Slots.RangesOf(index + 1) : [];

    /// <summary>The slots nobody owns, as ascending ranges that do not touch.</summary>
    internal IEnumerable<SlotRange> UnassignedRanges => Slots.RangesOf(0);

    /// <summary>The shard that a member is in; null for a stranger, and where there are none. O(log nodes + log shards).</summary>
    internal ShardRecord? ShardOf(NodeId node) => Find(node) is { } member ? FindShard(member.ShardId) : null;

    /// <summary>The shard with this id, or null.</summary>
    internal ShardRecord? FindShard(NodeId id)
    {
        var (low, high) = (0, Shards.Count - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            switch (Shards[middle].Id.CompareTo(id))
            {
                case 0:
                    return Shards[middle];
                case < 0:
                    low = middle + 1;
                    break;
                default:
                    high = middle - 1;
                    break;
            }
        }

        return null;
    }

    /// <summary>Who is in a shard, in its replica set or not: sorted by id.</summary>
    internal IEnumerable<NodeRecord> MembersOf(ShardRecord shard) => Members.Where(node => node.ShardId == shard.Id);

    /// <summary>Nobody but its primary is in a shard, and it owns no slot: whatever keys are there, no client of this cluster waits for them.</summary>
    internal bool IsVacant(ShardRecord shard) => SlotCountOf(shard.Primary) == 0 && !MembersOf(shard).Any(node => node.Id != shard.Primary);

    /// <summary>The replication mode that the settings ask for; a shard's own may still be on its way there.</summary>
    internal ReplicationMode WantedMode => ShardRules.ModeOf(this);

    /// <summary>The migration with this id, if it is remembered.</summary>
    internal MigrationRecord? FindMigration(MigrationId id)
    {
        foreach (var record in Migrations)
        {
            if (record.Id == id)
            {
                return record;
            }
        }

        return null;
    }

    /// <summary>The running migration of <paramref name="slot"/> (0..16383), or null.</summary>
    internal MigrationRecord? MigrationOf(int slot)
    {
        foreach (var record in Migrations)
        {
            if (record.State == MigrationState.Running && record.Contains(slot))
            {
                return record;
            }
        }

        return null;
    }

    /// <summary>Whether the present attempt of a migration is not void: both shards serve the epochs in which it began.</summary>
    internal bool IsCurrent(MigrationRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        return FindShard(record.Source) is { IsElecting: false } source && source.Epoch == record.SourceEpoch
            && FindShard(record.Target) is { IsElecting: false } target && target.Epoch == record.TargetEpoch;
    }

    /// <summary>Who keeps the ranges of a kind.</summary>
    internal MetaRange MapOf(RangeKind kind) => kind == RangeKind.Assertions ? Ranges : TimeSeries;

    /// <summary>The slot (0..16383) of a key.</summary>
    public static int SlotOf(ReadOnlySpan<byte> key) => HashSlot.Of(key);

    /// <summary>The value of a setting, or null.</summary>
    public string? SettingOf(string key)
    {
        for (var i = 0; i < Settings.Count; i++)
        {
            if (Settings[i].Key == key)
            {
                return Settings[i].Value;
            }
        }

        return null;
    }

    /// <summary>As <see cref="SettingOf(string)"/> for a prefix and an id. Most prefixes have no setting.</summary>
    internal string? SettingOf(string prefix, NodeId node)
    {
        for (var i = 0; i < Settings.Count; i++)
        {
            if (Settings[i].Key.StartsWith(prefix, StringComparison.Ordinal))
            {
                return SettingOf(prefix + node);
            }
        }

        return null;
    }

    /// <summary>Whether a member runs the time-series model, or still owns a shard of it.</summary>
    internal bool HasPointsOn(NodeRecord node) =>
        node.KeepsTimeSeries || TimeSeries.Ranges.Any(shard => shard.IsOwnedBy(node.Id));

    /// <summary>The topology for tools and gateways, which may be of an older release and need no schema.</summary>
    internal Topology WithoutSchema() => this with { Schema = SchemaLog.Empty };

    /// <summary>The whole snapshot as bytes.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter(1024);
        TopologyCodec.Write(writer, this);
        return writer.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> wrote; false for anything else.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Topology? topology)
    {
        var reader = new ByteReader(bytes);
        return TopologyCodec.TryRead(ref reader, out topology) && reader.Ended;
    }

    /// <summary>Equal content, version included.</summary>
    public bool Equals(Topology? other) =>
        ReferenceEquals(this, other)
        || (other is not null && other.Version == Version && other.ClusterId == ClusterId
            && Encode().AsSpan().SequenceEqual(other.Encode()));

    /// <inheritdoc/>
    public override int GetHashCode() => (int)(Version ^ ClusterId.Low);

    /// <summary>One line for logs.</summary>
    public override string ToString() =>
        $"{ClusterName} version {Version}: {Machines.Count} nodes, {AssignedSlots} of {HashSlot.Count} slots";

    /// <summary>A map that is not made by commands: from a file, or of one node.</summary>
    internal static Topology Fixed(
        IReadOnlyList<NodeRecord> nodes, IReadOnlyList<IReadOnlyList<SlotRange>> slots, ClusterId clusterId, string name)
    {
        var order = Enumerable.Range(0, nodes.Count).OrderBy(i => nodes[i].Id).ToArray();
        var members = order.Select((from, i) => nodes[from] with { MemberId = (ulong)i + 1 }).ToArray();
        var map = SlotMap.Unassigned(members.Length);
        for (var i = 0; i < order.Length; i++)
        {
            map = map.With(slots[order[i]], (ushort)(i + 1));
        }

        return new Topology
        {
            Version = 1,
            ClusterId = clusterId,
            ClusterName = name,
            CurrentEpoch = members.Max(node => node.ConfigEpoch),
            NextMemberId = (ulong)members.Length + 1,
            Members = members,
            Slots = map,
        };
    }

    /// <summary>Position in <see cref="Nodes"/>, or the complement of where it would be.</summary>
    internal int IndexOf(NodeId id)
    {
        var (low, high) = (0, Members.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            switch (Members[middle].Id.CompareTo(id))
            {
                case 0:
                    return middle;
                case < 0:
                    low = middle + 1;
                    break;
                default:
                    high = middle - 1;
                    break;
            }
        }

        return ~low;
    }
}
