using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Trefoil.Security;

namespace Trefoil.Hosting.Peers;

/// <summary>Mutual TLS on one framed connection, with synchronous calls only. One thread at a time.</summary>
/// <remarks>
/// The server ends the handshake with one byte. It tells the client that its certificate was accepted, and leaves
/// nothing unread, such as a session ticket, that <see cref="PeerLink"/> would take for the end of the connection.
/// </remarks>
internal sealed class PeerTls : IDisposable
{
    private const byte Accepted = 1;
    private static readonly TimeSpan HandshakeDeadline = TimeSpan.FromSeconds(10);

    private readonly Records _records;
    private readonly SslStream _stream;
    private ArrayBufferWriter<byte> _encrypted = new();

    private PeerTls(Socket socket)
    {
        _records = new(socket);
        _stream = new(_records);
    }

    /// <summary>The ALPN name of the framed transport.</summary>
    public static SslApplicationProtocol Protocol { get; } = new("trefoil-peer");

    /// <exception cref="IOException">The handshake failed, and the cause was reported.</exception>
    public static PeerTls Dial(Socket socket, string host, PeerSecurity security) =>
        Handshake(socket, security, $"to {host}", (stream, refused) =>
        {
            var options = security.Tls!.ClientOptions(host, refused);
            (options.ApplicationProtocols, options.AllowTlsResume) = ([Protocol], false);
            stream.AuthenticateAsClient(options);
            if (stream.ReadByte() != Accepted)
            {
                throw new IOException("the peer did not accept this node's certificate; its log has the cause");
            }
        });

    /// <exception cref="IOException">The handshake failed, and the cause was reported.</exception>
    public static PeerTls Accept(Socket socket, PeerSecurity security) =>
        Handshake(socket, security, $"from {(socket.RemoteEndPoint as IPEndPoint)?.Address}", (stream, refused) =>
        {
            var options = security.Tls!.ServerOptions(refused);
            (options.ApplicationProtocols, options.AllowTlsResume) = ([Protocol], false);
            stream.AuthenticateAsServer(options);
            stream.Write([Accepted]);
        });

    /// <summary>The TLS records of a frame. The caller must send all of them, in order, or close the connection.</summary>
    /// <remarks>They are valid until the next call.</remarks>
    public ReadOnlyMemory<byte> Encrypt(ReadOnlySpan<byte> frame)
    {
        var output = _records.Output = _encrypted;
        output.ResetWrittenCount();
        _stream.Write(frame);
        _records.Output = null;
        _encrypted = output.Capacity > FrameBuffer.KeptBytes ? new() : output;
        return output.WrittenMemory;
    }

    /// <summary>Blocks as the socket does; 0 at the end of the stream.</summary>
    public int Read(Span<byte> buffer) => _stream.Read(buffer);

    /// <summary>Leaves the socket open.</summary>
    public void Dispose()
    {
        _stream.Dispose();
        _records.Dispose();
    }

    private static PeerTls Handshake(
        Socket socket, PeerSecurity security, string peer, Action<SslStream, Action<string>> authenticate)
    {
        var (tls, cause) = (new PeerTls(socket), (string?)null);
        try
        {
            authenticate(tls._stream, refusal => cause = refusal);
            tls._records.IsEstablished = true;
            return tls;
        }
        catch (Exception error) when (error is not OutOfMemoryException) // the types differ by platform
        {
            tls.Dispose();
            security.Warn($"TLS {peer} on rpc_port failed: {cause ?? error.GetBaseException().Message}");
            throw new IOException("The TLS handshake failed.", error);
        }
    }

    /// <summary>The socket as SslStream sees it: one deadline for the whole handshake, and writes that can be diverted.</summary>
    private sealed class Records(Socket socket) : Stream
    {
        private readonly long _began = TimeProvider.System.GetTimestamp();

        public bool IsEstablished { get; set; }

        /// <summary>If set, takes what is written instead of the socket.</summary>
        public ArrayBufferWriter<byte>? Output { get; set; }

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(Span<byte> buffer)
        {
            if (!IsEstablished && (HandshakeDeadline - TimeProvider.System.GetElapsedTime(_began) is var left)
                && (left <= TimeSpan.Zero || !socket.Poll(left, SelectMode.SelectRead)))
            {
                throw new IOException($"the handshake took more than {HandshakeDeadline.TotalSeconds:0} s");
            }

            return buffer.IsEmpty ? 0 : socket.Receive(buffer);
        }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (Output is { } output)
            {
                output.Write(buffer);
            }
            else
            {
                PeerLink.WriteAll(socket, buffer);
            }
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
