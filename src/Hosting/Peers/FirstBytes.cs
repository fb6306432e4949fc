using System.Buffers.Binary;
using System.Net.Sockets;

namespace Trefoil.Hosting.Peers;

/// <summary>Tells the protocols on <c>rpc_port</c> apart by a connection's first bytes, without taking them.</summary>
internal static class FirstBytes
{
    private const int RecordHeaderBytes = 5;
    private const int MaxRecordBytes = 16 << 10;
    private const int PeekPauseMs = 5;

    /// <summary>Neither flag is set for plaintext frames; null if the client closed or stalled first.</summary>
    /// <remarks>A TLS client is routed by the ALPN name in its hello. Each route then does its own handshake.</remarks>
    public static (bool IsTls, bool IsHttp2)? Of(Socket socket)
    {
        Span<byte> first = stackalloc byte[RecordHeaderBytes];
        if (!TryPeek(socket, first[..4]))
        {
            return null;
        }

        if (first is not [0x16, 3, ..])
        {
            return (false, first.StartsWith("PRI "u8)); // RFC 9113, 3.4
        }

        if (!TryPeek(socket, first))
        {
            return null;
        }

        // A frame's length can begin like a TLS record. Read as one, it has the length of its seal's form: 1 or 2.
        var length = BinaryPrimitives.ReadUInt16BigEndian(first[3..]);
        if (length is <= 2 or > MaxRecordBytes)
        {
            return (false, false);
        }

        var hello = new byte[RecordHeaderBytes + length];
        var name = PeerTls.Protocol.Protocol.Span;
        return TryPeek(socket, hello) ? (true, hello.AsSpan().IndexOf([(byte)name.Length, .. name]) < 0) : null;
    }

    /// <summary>Waits for so many bytes, at most for the socket's receive timeout.</summary>
    private static bool TryPeek(Socket socket, Span<byte> bytes)
    {
        // Linux waits for the low-water mark. Elsewhere a peek returns what has arrived, and is repeated.
        if (OperatingSystem.IsLinux())
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReceiveLowWater, bytes.Length);
        }

        var began = TimeProvider.System.GetTimestamp();
        int count;
        while ((count = socket.Receive(bytes, SocketFlags.Peek)) > 0 && count < bytes.Length && !OperatingSystem.IsLinux()
            && TimeProvider.System.GetElapsedTime(began).TotalMilliseconds < socket.ReceiveTimeout
            && !socket.Poll(PeekPauseMs * 1000, SelectMode.SelectError))
        {
        }

        if (OperatingSystem.IsLinux())
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReceiveLowWater, 1);
        }

        return count == bytes.Length;
    }
}
