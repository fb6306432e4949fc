using Trefoil.Primitives;

namespace Trefoil.Replication;

/// <summary>The wire form of <see cref="ReplicaMessage"/>: a kind byte, always ≥ <see cref="FirstKind"/>, then the fields. Kinds are append-only.</summary>
internal static class ReplicaCodec
{
    /// <summary>Control messages of the same transport are below.</summary>
    public const byte FirstKind = 0x80;

    private const int MaxText = 1024;
    private const byte Hello = 0x80;
    private const byte Records = 0x81;
    private const byte Heartbeat = 0x82;
    private const byte Ack = 0x83;
    private const byte SnapshotPart = 0x84;
    private const byte SnapshotAck = 0x85;
    private const byte Refused = 0x86;
    private const byte HandOverRequest = 0x87;
    private const byte HandOverAnswer = 0x88;
    private const byte StampedHeartbeat = 0x89;
    private const byte StampedAck = 0x8A;
    private const byte Rewind = 0x8B;
    private const byte HelloForSnapshot = 0x8C;
    private const byte StreamedPart = 0x8D;
    private const byte StampedSnapshotAck = 0x8E;

    /// <summary>Appends the message.</summary>
    public static void Write(ByteWriter writer, ReplicaMessage message)
    {
        switch (message)
        {
            case ReplicaMessage.Hello m:
                Varints(
                    writer, m.WantsSnapshot ? HelloForSnapshot : Hello, m.Epoch, m.Session, m.LastLsn, m.ConsistentLsn);
                m.History.Write(writer);
                break;
            case ReplicaMessage.Rewind m:
                Varints(writer, Rewind, m.Epoch, m.Session, m.Lsn);
                break;
            case ReplicaMessage.Records m:
                Varints(writer, Records, m.Epoch, m.Session, m.From.Lsn, (ulong)m.From.Offset);
                writer.Raw(m.Bytes.Span);
                break;
            case ReplicaMessage.Heartbeat m:
                Varints(writer, m.Stamp == 0 ? Heartbeat : StampedHeartbeat, m.Epoch, m.Session, m.LastLsn, m.AckedLsn);
                WriteStamp(writer, m.Stamp);
                break;
            case ReplicaMessage.Ack m:
                Varints(
                    writer, m.Stamp == 0 ? Ack : StampedAck, m.Epoch, m.Session, m.Next.Lsn, (ulong)m.Next.Offset,
                    m.ReceivedLsn, m.DurableLsn, m.ConsistentLsn);
                WriteStamp(writer, m.Stamp);
                break;
            case ReplicaMessage.SnapshotPart m:
                Varints(
                    writer, m.IsLengthEstimated ? StreamedPart : SnapshotPart, m.Epoch, m.Session, m.Transfer,
                    (ulong)m.Length, m.Shared, (ulong)m.Offset);
                writer.Raw(m.Bytes.Span);
                break;
            case ReplicaMessage.SnapshotAck m:
                Varints(writer, m.Stamp == 0 ? SnapshotAck : StampedSnapshotAck, m.Epoch, m.Session, m.Transfer, (ulong)m.Offset);
                WriteStamp(writer, m.Stamp);
                break;
            case ReplicaMessage.Refused m:
                Varints(writer, Refused, m.Epoch);
                break;
            case ReplicaMessage.HandOverRequest m:
                Varints(writer, HandOverRequest, m.Epoch, m.Token);
                break;
            case ReplicaMessage.HandOverAnswer m:
                Varints(writer, HandOverAnswer, m.Epoch, m.Token);
                writer.Bool(m.Error is not null);
                writer.Text(m.Error ?? "");
                break;
            default:
                throw new ArgumentException($"No wire form for {message}.", nameof(message));
        }
    }

    /// <summary>Reads one whole message; null when malformed. Records and snapshot parts keep a slice of <paramref name="bytes"/>: do not reuse it.</summary>
    public static ReplicaMessage? Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes.Span);
        var kind = reader.Byte();
        ReplicaMessage? message = kind switch
        {
            Hello or HelloForSnapshot => new ReplicaMessage.Hello(
                reader.Varint(), reader.Varint(), reader.Varint(), reader.Varint(), EpochHistory.Read(ref reader))
            { WantsSnapshot = kind == HelloForSnapshot },
            Rewind => new ReplicaMessage.Rewind(reader.Varint(), reader.Varint(), reader.Varint()),
            Records => new ReplicaMessage.Records(reader.Varint(), reader.Varint(), Cursor(ref reader), Rest(ref reader, bytes)),
            Heartbeat or StampedHeartbeat => new ReplicaMessage.Heartbeat(
                reader.Varint(), reader.Varint(), reader.Varint(), reader.Varint())
            { Stamp = kind == Heartbeat ? 0 : ReadStamp(ref reader) },
            Ack or StampedAck => new ReplicaMessage.Ack(
                reader.Varint(), reader.Varint(), Cursor(ref reader), reader.Varint(), reader.Varint(), reader.Varint())
            { Stamp = kind == Ack ? 0 : ReadStamp(ref reader) },
            SnapshotPart or StreamedPart => new ReplicaMessage.SnapshotPart(
                reader.Varint(), reader.Varint(), reader.Varint(), Offset(ref reader), reader.Varint(), Offset(ref reader), Rest(ref reader, bytes))
            { IsLengthEstimated = kind == StreamedPart },
            SnapshotAck or StampedSnapshotAck => new ReplicaMessage.SnapshotAck(
                reader.Varint(), reader.Varint(), reader.Varint(), Offset(ref reader))
            { Stamp = kind == SnapshotAck ? 0 : ReadStamp(ref reader) },
            Refused => new ReplicaMessage.Refused(reader.Varint()),
            HandOverRequest => new ReplicaMessage.HandOverRequest(reader.Varint(), reader.Varint()),
            HandOverAnswer => new ReplicaMessage.HandOverAnswer(reader.Varint(), reader.Varint(), Error(ref reader)),
            _ => null,
        };
        return reader.Ended ? message : null;
    }

    private static void Varints(ByteWriter writer, byte kind, params ReadOnlySpan<ulong> values)
    {
        writer.Byte(kind);
        foreach (var value in values)
        {
            writer.Varint(value);
        }
    }

    private static void WriteStamp(ByteWriter writer, ulong stamp)
    {
        if (stamp != 0)
        {
            writer.Varint(stamp);
        }
    }

    private static ulong ReadStamp(ref ByteReader reader)
    {
        var stamp = reader.Varint();
        if (stamp == 0)
        {
            reader.Fail();
        }

        return stamp;
    }

    private static LogCursor Cursor(ref ByteReader reader) => new(reader.Varint(), reader.Count(int.MaxValue));

    private static long Offset(ref ByteReader reader)
    {
        var value = reader.Varint();
        if (value > long.MaxValue)
        {
            reader.Fail();
            return 0;
        }

        return (long)value;
    }

    private static ReadOnlyMemory<byte> Rest(ref ByteReader reader, ReadOnlyMemory<byte> bytes)
    {
        var count = reader.Failed ? 0 : reader.Remaining;
        reader.Raw(count);
        return bytes[(bytes.Length - count)..];
    }

    private static string? Error(ref ByteReader reader)
    {
        var present = reader.Bool();
        var text = reader.Text(MaxText);
        return present ? text : null;
    }
}
