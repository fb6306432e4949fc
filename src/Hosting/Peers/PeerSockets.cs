using System.Net.Sockets;

namespace Trefoil.Hosting.Peers;

/// <summary>Socket options for connections between nodes. The gRPC and RESP clients compile this file too.</summary>
internal static class PeerSockets
{
    private const int TcpLevel = 6;
    private const int TcpUserTimeout = 18;
    private const int UnacknowledgedMs = 3000;

    /// <summary>Makes a connection fail when its peer is silent, so that it is replaced as soon as a partition heals.</summary>
    /// <remarks>
    /// TCP doubles its retransmission delay, so a connection that outlives a partition stays unusable for about as
    /// long again (RFC 6298). Only Linux can limit that; elsewhere keepalive covers idle connections.
    /// </remarks>
    public static void FailWhenSilent(Socket socket) => KeepAlive(socket, limitRetransmission: true);

    /// <summary>Waits until a non-blocking connect has succeeded or failed; false if it is still pending.</summary>
    /// <remarks>Windows reports a refused connection only as an error, and never as writable.</remarks>
    public static bool AwaitConnect(Socket socket, TimeSpan within)
    {
        List<Socket> writable = [socket], failed = [socket];
        Socket.Select(null, writable, failed, within);
        return writable.Count + failed.Count > 0;
    }

    /// <summary>Makes an idle connection fail about ten seconds after the peer's machine is lost.</summary>
    public static void KeepAlive(Socket socket, bool limitRetransmission = false)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 5);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 5);
            if (limitRetransmission && OperatingSystem.IsLinux())
            {
                socket.SetRawSocketOption(TcpLevel, TcpUserTimeout, BitConverter.GetBytes(UnacknowledgedMs));
            }
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.ProtocolOption)
        {
            // Older systems and some sandboxes lack these options; their own timing applies.
        }
    }
}
