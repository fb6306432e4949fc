using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>Names a relayed connection in the log. It is a hash, so reading the log reveals no relay's token.</summary>
internal readonly record struct ReceiptId(ulong High, uint Low);

/// <summary>The note that says how far a relayed connection had come when one of its commands was logged.</summary>
/// <remarks>Offsets count the connection's bytes over all its links, without checkpoints.
/// <code>[kind 1][id 12][login 4][varint input][varint output][varint unsent][varint length][session][replies]</code>
/// </remarks>
internal readonly ref struct Receipt
{
    /// <summary><see cref="NoteKind.Answered"/> or <see cref="NoteKind.Begun"/>.</summary>
    public required NoteKind Kind { get; init; }

    public required ReceiptId Id { get; init; }

    /// <summary>The offset at which the replies end.</summary>
    public required long Output { get; init; }

    /// <summary>A hash of the user's name.</summary>
    public uint Login { get; init; }

    /// <summary>The offset at which the answered commands end.</summary>
    public long Input { get; init; }

    /// <summary>How many bytes before <see cref="Output"/> the primary had not sent yet, at most.</summary>
    public int Unsent { get; init; }

    /// <summary>The connection's settings; empty if the relay or an earlier receipt has them.</summary>
    public ReadOnlySpan<byte> Session { get; init; }

    /// <summary>The replies that were neither sent nor in an earlier receipt.</summary>
    public ReadOnlySpan<byte> Replies { get; init; }

    public static Receipt Read(ReadOnlySpan<byte> note)
    {
        var reader = new ByteReader(note);
        return new()
        {
            Kind = (NoteKind)reader.Byte(),
            Id = new(reader.UInt64(), reader.UInt32()),
            Login = reader.UInt32(),
            Input = (long)reader.Varint(),
            Output = (long)reader.Varint(),
            Unsent = (int)reader.Varint(),
            Session = reader.Bytes(int.MaxValue),
            Replies = reader.Rest,
        };
    }

    /// <summary>Further replies may be written behind it.</summary>
    public void Write(ByteWriter note)
    {
        note.Byte((byte)Kind);
        note.UInt64(Id.High);
        note.UInt32(Id.Low);
        note.UInt32(Login);
        note.Varint((ulong)Input);
        note.Varint((ulong)Output);
        note.Varint((ulong)Unsent);
        note.Bytes(Session);
        note.Raw(Replies);
    }
}
