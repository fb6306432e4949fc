using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>The key-value RPCs of <c>trefoil backup</c>.</summary>
/// <remarks>Each request and reply starts with <see cref="Version"/>. Numbers are varints. <em>Frames</em> are records
/// of a plain slot copy, each after a 4-byte length. A slot is any of the <c>Tables</c>.</remarks>
internal static class KeyCallNames
{
    public const byte Version = 1;

    /// <summary>Shard → the number of keys that it serves, and of its function libraries.</summary>
    public const string Count = "keys/count";

    /// <summary>Shard, minimum topology version, first slot, last slot, whether it must own them → a
    /// <see cref="SlotSection"/>, the shards that import its one slot, the id of a held file (0: none),
    /// frames.</summary>
    public const string Export = "keys/export";

    /// <summary>File id, offset → the next bytes of the frames in an export's held file; empty at its end.</summary>
    public const string Held = "keys/held";

    /// <summary>A <see cref="LogPlace"/>, minimum topology version, <see cref="ShardsOf"/>, maximum bytes → the next
    /// position, why changes were lost (text), whether more are pending, an optional
    /// <see cref="ChangeRecord"/>.</summary>
    public const string Changes = "keys/changes";

    /// <summary>To a replica: a <see cref="LogPlace"/>, the primary's end as another, maximum bytes → nothing if it
    /// lacks the next record, or else the next position and a <see cref="ChangeRecord"/>.</summary>
    public const string Earlier = "keys/earlier";

    /// <summary>Id of a staged file with the frames (0: none), frames → how many of them were stored.</summary>
    public const string Import = "keys/import";

    /// <summary>As <see cref="Import"/>, with the frames of a <see cref="KeyMergeRequest"/> → a
    /// <see cref="KeyOutcome"/> for each key, up to the first that is not this node's.</summary>
    public const string Merge = "keys/merge";

    /// <summary>File id (0: new), offset, bytes → file id. For a record too long for one request.</summary>
    public const string Stage = "keys/stage";

    /// <summary>Id of a staged file with the frames (0: none), frames of <see cref="ChangeRecord"/>s → the LSN of the
    /// source's log that the standby has reached.</summary>
    public const string Apply = "keys/apply";

    /// <summary>As <see cref="Apply"/>, with one frame that becomes the <see cref="SourcePosition.Checkpoint"/> →
    /// nothing. Without a frame → the stored one.</summary>
    public const string Checkpoint = "keys/checkpoint";

    /// <summary>Minimum topology version → the epoch and LSN of the log's end, once running commands have finished and
    /// no failover can undo it.</summary>
    public const string End = "keys/end";

    /// <summary>The name of a call to a hosted key member, or to the node itself if that is none.</summary>
    public static string At(string call, NodeId hosted) => hosted.IsNone ? call : $"{call}/{hosted}";

    /// <summary>A checksum of the ids of all shards.</summary>
    public static ulong ShardsOf(Topology topology) => topology.Nodes.Where(node => node.IsPrimary)
        .Aggregate(0UL, (sum, node) => sum + ShardOf(node).Low + ShardOf(node).High);

    /// <summary>A node of a fixed map may have no shard id, and is then a shard by itself.</summary>
    public static NodeId ShardOf(NodeRecord node) => node.ShardId.IsNone ? node.Id : node.ShardId;
}
