using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Export;

/// <summary>The answer to <see cref="ClaimMessages.Status"/>, whose request is the version and the node's id.</summary>
/// <param name="NowMs">The node's wall clock, read before everything else.</param>
/// <param name="Counts">What it stores.</param>
/// <param name="Head">The position of its newest arrival; empty if there is none.</param>
/// <param name="Hints">For whom it keeps hints, and since when.</param>
internal sealed record ClaimStatus(
    long NowMs, StoreCounts Counts, ReadOnlyMemory<byte> Head, IReadOnlyList<(NodeId Target, long OldestMs)> Hints)
{
    public static ReadOnlyMemory<byte> Request(NodeId node)
    {
        var writer = ClaimMessages.Begin();
        writer.Node(node);
        return writer.WrittenMemory;
    }

    public static ClaimStatus? TryRead(ReadOnlyMemory<byte> message)
    {
        var reader = ClaimMessages.Open(message);
        var nowMs = (long)reader.UInt64();
        var counts = new StoreCounts((long)reader.Varint(), (long)reader.Varint(), (long)reader.Varint());
        var head = ClaimMessages.Slice(message, ref reader, ClaimMessages.MaxPositionBytes);
        var hints = new List<(NodeId, long)>();
        while (!reader.Failed && reader.Remaining > 0)
        {
            hints.Add((reader.Node(), (long)reader.UInt64()));
        }

        return reader.Ended ? new ClaimStatus(nowMs, counts, head, hints) : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = ClaimMessages.Begin();
        writer.UInt64((ulong)NowMs);
        writer.Varint((ulong)Counts.Claims);
        writer.Varint((ulong)Counts.Records);
        writer.Varint((ulong)Counts.Redactions);
        writer.Bytes(Head.Span);
        foreach (var (target, oldestMs) in Hints)
        {
            writer.Node(target);
            writer.UInt64((ulong)oldestMs);
        }

        return writer.WrittenMemory;
    }
}
