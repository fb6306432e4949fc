using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>How far a standby has applied its source's log. It is a catalog entry, so that one WAL record holds
/// both the effects and the position after them.</summary>
/// <remarks>Stored as the byte 1 and the members in their order, numbers as varints. With a checkpoint, it is the byte 2,
/// the same with numbers of 8 bytes, and the checkpoint. It means nothing to a backup or to another cluster.</remarks>
/// <param name="Source">The cluster that the log belongs to.</param>
/// <param name="Generation">Of the standby's role. An entry of another one is left over, and does not count.</param>
/// <param name="Epoch">Of the last applied record.</param>
/// <param name="Lsn">Of the last applied record.</param>
/// <param name="IsTorn">The next record may be partly applied.</param>
internal sealed record SourcePosition(ClusterId Source, ulong Generation, ulong Epoch, ulong Lsn, bool IsTorn = false)
{
    private const byte Plain = 1, WithCheckpoint = 2;

    public static ReadOnlySpan<byte> Key => "standby"u8;

    /// <summary>What the follower of a sharded source needs to go on from some earlier position. Only it reads
    /// this.</summary>
    public byte[] Checkpoint { get; init; } = [];

    public static SourcePosition? TryRead(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var (format, source) = (reader.Byte(), reader.Cluster());
        var position = format == WithCheckpoint
            ? new SourcePosition(source, reader.UInt64(), reader.UInt64(), reader.UInt64(), reader.Bool())
            {
                Checkpoint = reader.Raw(reader.Remaining).ToArray(),
            }
            : new SourcePosition(source, reader.Varint(), reader.Varint(), reader.Varint(), reader.Bool());
        return format is Plain or WithCheckpoint && reader.Ended ? position : null;
    }

    public byte[] ToBytes()
    {
        var writer = new ByteWriter(64 + Checkpoint.Length);
        Action<ulong> number = Checkpoint is [] ? writer.Varint : writer.UInt64;
        writer.Byte(Checkpoint is [] ? Plain : WithCheckpoint);
        writer.Cluster(Source);
        number(Generation);
        number(Epoch);
        number(Lsn);
        writer.Bool(IsTorn);
        writer.Raw(Checkpoint);
        return writer.ToArray();
    }
}
