using System.Buffers.Binary;

namespace Trefoil.Wire.Grpc;

/// <summary>What stands before each message of a call: one byte, 1 if the message is compressed, then its length, big-endian.</summary>
internal static class GrpcFrame
{
    /// <summary>Bytes before the message.</summary>
    public const int HeaderSize = 5;

    /// <summary>Longest message that is sent or taken, in bytes: what gRPC clients take unless they are told otherwise.</summary>
    public const int MaxMessageBytes = 4 << 20;

    /// <summary>Writes the <see cref="HeaderSize"/> bytes before a message that is not compressed.</summary>
    public static void WriteHeader(Span<byte> destination, int length)
    {
        destination[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(destination[1..], length);
    }

    /// <summary>Reads <see cref="HeaderSize"/> bytes: the length of the message, and why it is not taken, or OK.</summary>
    public static GrpcStatus ReadHeader(ReadOnlySpan<byte> header, out int length)
    {
        var claimed = BinaryPrimitives.ReadUInt32BigEndian(header[1..]);
        length = claimed > MaxMessageBytes ? 0 : (int)claimed;
        return header[0] switch
        {
            0 when claimed <= MaxMessageBytes => GrpcStatus.Ok,
            0 => new GrpcStatus(GrpcCode.ResourceExhausted, $"a message of {claimed} bytes; the most is {MaxMessageBytes}"),
            1 => new GrpcStatus(GrpcCode.Unimplemented, "the message is compressed; it is taken as it is only (grpc-accept-encoding: identity)"),
            _ => new GrpcStatus(GrpcCode.Internal, $"a message begins with the byte {header[0]}, which is neither 0 nor 1"),
        };
    }
}
