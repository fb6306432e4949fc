using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>Sums up the outcomes of all commands up to a log entry, so that two nodes can compare them.</summary>
/// <param name="Index">The last entry that had a command.</param>
/// <param name="Hash">Covers each result and each rejection, but not the text of an exception.</param>
/// <param name="Commands">How many there were, which also numbers them.</param>
/// <param name="Rejections">How many of them the state machine rejected.</param>
internal readonly record struct OutcomeDigest(ulong Index, ulong Hash, ulong Commands, ulong Rejections)
{
    public static OutcomeDigest Read(ref ByteReader reader) =>
        new(reader.Varint(), reader.UInt64(), reader.Varint(), reader.Varint());

    public void Write(ByteWriter writer)
    {
        writer.Varint(Index);
        writer.UInt64(Hash);
        writer.Varint(Commands);
        writer.Varint(Rejections);
    }

    public OutcomeDigest After(ulong index, Outcome outcome)
    {
        var isRejected = outcome.Kind == OutcomeKind.Failed;
        Span<byte> link = stackalloc byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(link, Commands);
        BinaryPrimitives.WriteUInt64LittleEndian(link[sizeof(ulong)..], isRejected ? 0 : Hash64.Of(outcome.Result));
        return new(index, Hash + Hash64.Of(link), Commands + 1, Rejections + (isRejected ? 1UL : 0));
    }
}
