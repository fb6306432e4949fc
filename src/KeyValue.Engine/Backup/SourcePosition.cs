using Trefoil.Primitives;

namespace Trefoil.KeyValue.Backup;

/// <summary>How far a standby has applied its source's log. It is a catalog entry, so that one WAL record holds
/// both the effects and the position after them.</summary>
/// <remarks>Stored as the byte 1 and the members in their order, numbers as varints. It means nothing to a backup or to
/// another cluster.</remarks>
/// <param name="Source">The cluster that the log belongs to.</param>
/// <param name="Generation">Of the standby's role. An entry of another one is left over, and does not count.</param>
/// <param name="Epoch">Of the last applied record.</param>
/// <param name="Lsn">Of the last applied record.</param>
/// <param name="IsTorn">The next record may be partly applied.</param>
internal sealed record SourcePosition(ClusterId Source, ulong Generation, ulong Epoch, ulong Lsn, bool IsTorn = false)
{
    private const byte Format = 1;

    public static ReadOnlySpan<byte> Key => "standby"u8;

    public static SourcePosition? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        var position =
            new SourcePosition(reader.Cluster(), reader.Varint(), reader.Varint(), reader.Varint(), reader.Bool());
        return format == Format && reader.Ended ? position : null;
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter(64);
        writer.Byte(Format);
        writer.Cluster(Source);
        writer.Varint(Generation);
        writer.Varint(Epoch);
        writer.Varint(Lsn);
        writer.Bool(IsTorn);
        return writer.ToArray();
    }
}
