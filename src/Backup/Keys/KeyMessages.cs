using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>The client side of <see cref="KeyCallNames"/>.</summary>
internal static class KeyMessages
{
    public const int MaxRequestBytes = 4 << 20;

    public static ByteWriter Request(int capacity = 256)
    {
        var request = new ByteWriter(capacity);
        request.Byte(KeyCallNames.Version);
        return request;
    }

    /// <summary>Returns the reply without its version.</summary>
    public static async Task<ReadOnlyMemory<byte>> AskAsync(
        this IClusterLink link, NodeRecord node, string call, ByteWriter request, CancellationToken cancellation)
    {
        var path = call is KeyCallNames.Import or KeyCallNames.Stage or KeyCallNames.Apply or KeyCallNames.Checkpoint
            or KeyCallNames.Merge
            ? "/v1/restore/"
            : "/v1/backup/";
        path += KeyCallNames.At(call, node.IsHosted ? node.Id : NodeId.None);
        var answer = await link.CallAsync(node, path, request.WrittenMemory, cancellation);
        RequireAnswer(answer is [KeyCallNames.Version, ..]);
        return answer.AsMemory(1);
    }

    /// <summary>The request that carries frames. If they are too long for one, they first go into a file on the
    /// node.</summary>
    public static async Task<ByteWriter> CarryAsync(
        this IClusterLink link, NodeRecord node, ReadOnlyMemory<byte> frames, CancellationToken cancellation)
    {
        var id = 0UL;
        for (var offset = 0; frames.Length > MaxRequestBytes && offset < frames.Length; offset += MaxRequestBytes)
        {
            var piece = Request(MaxRequestBytes + 32);
            piece.Varint(id);
            piece.Varint((ulong)offset);
            piece.Raw(frames.Span.Slice(offset, Math.Min(MaxRequestBytes, frames.Length - offset)));
            id = NumberIn(await link.AskAsync(node, KeyCallNames.Stage, piece, cancellation));
        }

        var request = Request(id == 0 ? frames.Length + 16 : 16);
        request.Varint(id);
        request.Raw(id == 0 ? frames.Span : default);
        return request;
    }

    public static ulong NumberIn(ReadOnlyMemory<byte> answer)
    {
        var reader = new ByteReader(answer.Span);
        var number = reader.Varint();
        RequireAnswer(reader.Ended);
        return number;
    }

    public static IEnumerable<NodeRecord> Primaries(this Topology topology) =>
        topology.Nodes.Where(node => node.IsPrimary);

    public static NodeRecord? PrimaryOf(this Topology topology, NodeId shard) =>
        topology.Primaries().FirstOrDefault(node => KeyCallNames.ShardOf(node) == shard);

    /// <summary>The databases beyond the slots exist only in standalone mode, where one node owns all slots.</summary>
    public static NodeRecord? OwnerOfTable(this Topology topology, int table) => topology.OwnerOf(Tables.SlotOf(table));

    /// <summary>The shards that own slots. Each has a catalog of its own.</summary>
    public static NodeId[] OwningShards(this Topology topology) =>
        [.. topology.Primaries().Where(node => topology.SlotCountOf(node.Id) > 0).Select(KeyCallNames.ShardOf)];

    /// <summary>Whether a primary owns or imports slots. One that does not may be down without harm.</summary>
    public static bool HasSlots(this Topology topology, NodeRecord primary) =>
        topology.SlotCountOf(primary.Id) > 0 || topology.Marks.Any(mark => mark.Holder == primary.Id)
        || topology.Migrations.Any(move => move.State == MigrationState.Running && move.Target == primary.ShardId);

    public static BackupFailure Unowned(int slot) =>
        new($"Slot {slot} has no owner. Assign all slots, as 'redis-cli --cluster fix' does, and restore again.")
        {
            IsTransient = true,
        };

    public static void RequireAnswer(bool isWellFormed)
    {
        if (!isWellFormed)
        {
            throw new BackupFailure(
                "A node sent keys in a form that this program cannot read. Use the node's version of trefoil.");
        }
    }

    public static void RequireStored(bool isWellFormed)
    {
        if (!isWellFormed)
        {
            throw new BackupFailure(
                "The repository has keys in a form that this program cannot read. Use the trefoil that wrote them.");
        }
    }
}
