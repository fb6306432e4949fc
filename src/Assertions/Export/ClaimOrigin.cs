using Trefoil.Primitives;

namespace Trefoil.Assertions.Export;

/// <summary>
/// The answer to <see cref="ClaimMessages.Origin"/>, whose request is that of <see cref="ClaimStatus"/>.
/// </summary>
/// <param name="Source">The node whose store this one has copied; none if it is no copy.</param>
/// <param name="Head">The position of the last arrival that came with that copy.</param>
internal sealed record ClaimOrigin(NodeId Source, ReadOnlyMemory<byte> Head)
{
    public static ClaimOrigin? TryRead(ReadOnlyMemory<byte> message)
    {
        var reader = ClaimMessages.Open(message);
        var source = reader.Node();
        var head = ClaimMessages.Slice(message, ref reader, ClaimMessages.MaxPositionBytes);
        return reader.Ended ? new(source, head) : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = ClaimMessages.Begin();
        writer.Node(Source);
        writer.Bytes(Head.Span);
        return writer.WrittenMemory;
    }
}
