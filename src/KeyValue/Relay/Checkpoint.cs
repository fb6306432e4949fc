using System.Buffers.Binary;
using System.Security.Cryptography;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>What a primary has to say about the input that it has answered.</summary>
internal enum CheckpointKind : byte
{
    /// <summary>The connection has state that cannot move.</summary>
    Pinned,

    /// <summary>It can move if all its input is answered, or if receipts tell what became of the rest.</summary>
    Movable,

    /// <summary>It must move. The input that is not answered has not run, and never will here.</summary>
    Final,

    /// <summary>As <see cref="Movable"/>, and a command is blocked. Only links with receipts have this kind.</summary>
    Blocked,

    /// <summary>Only raises the last checkpoint's LSN. Only links with receipts have this kind.</summary>
    Refresh,
}

/// <summary>A note from the primary to the relay, between the replies of a relayed connection.</summary>
/// <remarks>It begins with the link's random token, which no client knows. A script follows unless its length is -1,
/// which means that the last one still holds.</remarks>
/// <param name="Kind">Whether the connection can move.</param>
/// <param name="Answered">The number of input bytes that the next primary does not need.</param>
/// <param name="Silent">The commands of the script, and of the input after it, that get no reply.</param>
/// <param name="ScriptBytes">The length of the script that rebuilds the session.</param>
internal readonly record struct Checkpoint(CheckpointKind Kind, long Answered, int Silent, int ScriptBytes)
{
    public const int TokenBytes = 12;
    public const int HeaderBytes = TokenBytes + 29;

    /// <summary>All records of the input after <see cref="Answered"/> have a higher LSN; 0 if they get no receipts.</summary>
    public ulong Lsn { get; init; }

    /// <summary>How long the next command that gets a reply has been blocked; 0 if it is not.</summary>
    public uint WaitedMs { get; init; }

    /// <summary>It has no line feed, so the end of a reply never looks like its beginning.</summary>
    public static byte[] NewToken() =>
        Array.ConvertAll(RandomNumberGenerator.GetBytes(TokenBytes), static each => (byte)(each | 0x80));

    public static Checkpoint Read(ReadOnlySpan<byte> header) => new(
        (CheckpointKind)header[TokenBytes], BinaryPrimitives.ReadInt64LittleEndian(header[(TokenBytes + 1)..]),
        BinaryPrimitives.ReadInt32LittleEndian(header[(TokenBytes + 9)..]),
        BinaryPrimitives.ReadInt32LittleEndian(header[(TokenBytes + 13)..]))
    {
        Lsn = BinaryPrimitives.ReadUInt64LittleEndian(header[(TokenBytes + 17)..]),
        WaitedMs = BinaryPrimitives.ReadUInt32LittleEndian(header[(TokenBytes + 25)..]),
    };

    public void Write(RespWriter output, ReadOnlySpan<byte> token)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        token.CopyTo(header);
        header[TokenBytes] = (byte)Kind;
        BinaryPrimitives.WriteInt64LittleEndian(header[(TokenBytes + 1)..], Answered);
        BinaryPrimitives.WriteInt32LittleEndian(header[(TokenBytes + 9)..], Silent);
        BinaryPrimitives.WriteInt32LittleEndian(header[(TokenBytes + 13)..], ScriptBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(header[(TokenBytes + 17)..], Lsn);
        BinaryPrimitives.WriteUInt32LittleEndian(header[(TokenBytes + 25)..], WaitedMs);
        output.Raw(header);
    }
}
