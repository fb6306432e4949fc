using Trefoil.Primitives;

namespace Trefoil.Replication.Barriers;

/// <summary>
/// Travels with each copy of a client's write, so that owners can tell each other which writes they have.
/// </summary>
/// <param name="Id">A random number.</param>
/// <param name="Cluster">The coordinator's cluster.</param>
/// <param name="Recipients">The nodes that should get the write. Empty in a hint, which is part of no quorum.</param>
internal sealed record WriteTag(ulong Id, ClusterId Cluster, IReadOnlyList<NodeId> Recipients)
{
    private const int HeadBytes = sizeof(ulong) + ClusterId.Size;

    /// <summary>Null if there is no tag, or if it is malformed.</summary>
    public static WriteTag? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeadBytes || (bytes.Length - HeadBytes) % NodeId.Size != 0)
        {
            return null;
        }

        var reader = new ByteReader(bytes);
        var id = reader.UInt64();
        var cluster = reader.Cluster();
        var recipients = new NodeId[reader.Remaining / NodeId.Size];
        for (var i = 0; i < recipients.Length; i++)
        {
            recipients[i] = reader.Node();
        }

        return new(id, cluster, recipients);
    }

    /// <summary>An encoded tag without its recipients.</summary>
    public static ReadOnlyMemory<byte> ForHint(ReadOnlyMemory<byte> encoded) =>
        encoded[..Math.Min(encoded.Length, HeadBytes)];

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new ByteWriter(HeadBytes + (Recipients.Count * NodeId.Size));
        writer.UInt64(Id);
        writer.Cluster(Cluster);
        foreach (var node in Recipients)
        {
            writer.Node(node);
        }

        return writer.WrittenMemory;
    }
}
