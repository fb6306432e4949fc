using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>Claims that this node deletes with their acts, because it does not own them and their owners have them.</summary>
/// <remarks>Its WAL record is <see cref="Format"/>, the arrival, and the ids.</remarks>
/// <param name="Ids">The claims.</param>
/// <param name="Through">The last arrival that the owners have confirmed. A claim with a later record stays.</param>
internal sealed record StrayDrop(List<AssertionId> Ids, ulong Through)
{
    private const byte Format = 2;

    public static StrayDrop? TryRead(ReadOnlySpan<byte> record)
    {
        if (record is not [Format, .. var rest])
        {
            return null;
        }

        var reader = new ByteReader(rest);
        var drop = new StrayDrop([], reader.UInt64());
        while (reader is { Failed: false, Remaining: >= AssertionId.Size })
        {
            drop.Ids.Add(AssertionId.Read(ref reader));
        }

        return reader.Ended ? drop : null;
    }

    public void Write(ByteWriter record)
    {
        record.Byte(Format);
        record.UInt64(Through);
        Ids.ForEach(id => id.Write(record));
    }
}
