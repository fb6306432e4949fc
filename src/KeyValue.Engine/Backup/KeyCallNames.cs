using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Backup;

/// <summary>The calls of <c>trefoil backup</c> for keys. Each request and answer starts with <see cref="Version"/>.</summary>
/// <remarks>
/// Numbers are varints. <em>Frames</em> are records of a plain slot copy, each after a 4-byte length. A slot is any of
/// the <c>Tables</c>.
/// </remarks>
internal static class KeyCallNames
{
    public const byte Version = 1;

    /// <summary>Shard → the number of keys that it serves, and of its function libraries.</summary>
    public const string Count = "keys/count";

    /// <summary>
    /// Shard, least topology version, first slot, last slot, whether it must own them → a <see cref="SlotSection"/>,
    /// the shards that import its one slot, the id of a held file (0: none), frames.
    /// </summary>
    public const string Export = "keys/export";

    /// <summary>File id, offset → the next bytes of the frames that an export left in a file; none at its end.</summary>
    public const string Held = "keys/held";

    /// <summary>
    /// A <see cref="LogPlace"/>, least topology version, <see cref="ShardsOf"/>, most bytes → the next place, why
    /// changes were lost (text), whether more are waiting, a <see cref="ChangeRecord"/> or nothing.
    /// </summary>
    public const string Changes = "keys/changes";

    /// <summary>Id of a staged file with the frames (0: none), frames → how many of them were stored.</summary>
    public const string Import = "keys/import";

    /// <summary>File id (0: a new one), offset, bytes → file id. For a record that is too long for one request.</summary>
    public const string Stage = "keys/stage";

    /// <summary>A checksum of the ids of all shards.</summary>
    public static ulong ShardsOf(Topology topology) => topology.Nodes.Where(node => node.IsPrimary)
        .Aggregate(0UL, (sum, node) => sum + ShardOf(node).Low + ShardOf(node).High);

    /// <summary>A node of a fixed map may have no shard id, and is then a shard by itself.</summary>
    public static NodeId ShardOf(NodeRecord node) => node.ShardId.IsNone ? node.Id : node.ShardId;
}
