using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Storage.Files;
using Trefoil.Wire.Peer;

namespace Trefoil.Hosting.Peers;

/// <summary>Carries sealed frames between processes over TCP: best effort, and in order per connection.</summary>
/// <remarks>
/// It uses blocking sockets and a thread per connection, so an exhausted thread pool costs no lease or leadership
/// (correctness.md, 8). Each connection carries one direction of one <see cref="PeerLane"/>.
/// </remarks>
internal sealed class FrameTransport : IDisposable
{
    private const int MaxConnections = 2048;
    private static readonly TimeSpan FirstFrameDeadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);

    private readonly object _backOff = new();
    private readonly string _clusterName;
    private readonly PeerSecurity _security;
    private readonly PacketSeal _seal;
    private readonly Socket _listener;
    private readonly ConcurrentDictionary<(HostPort To, PeerLane Lane), PeerLink> _links = new();
    private readonly ConcurrentDictionary<Socket, bool> _inbound = new();
    private readonly ConcurrentDictionary<string, bool> _reported = new(); // at most 256 versions and 256 kinds
    private Func<IFrameReader>? _readers;
    private ByteWriter? _spare; // for the next frame; null while it is in use
    private volatile bool _stopped;

    private FrameTransport(string clusterName, PeerSecurity security, Socket listener)
    {
        (_clusterName, _security, _listener) = (clusterName, security, listener);
        _seal = new PacketSeal(security.Secrets, "peer frame");
    }

    public PeerCounters Counters { get; } = new();

    /// <summary>Called, from a transport thread, when a peer cannot be reached.</summary>
    public Action<HostPort>? Unreachable { get; set; }

    /// <summary>Called when a peer refuses a connection, also in <see cref="PeerLane.Polls"/>.</summary>
    /// <remarks>A silent peer is not reported: polls must time out for reads to stop waiting for it.</remarks>
    public Action<HostPort>? Refused { get; set; }

    /// <summary>Takes over connections that begin with HTTP/2, unread; null closes them.</summary>
    public Action<Socket>? Http2Accepted { get; set; }

    /// <summary>A connection whose descriptor is this high is closed: the rest is reserved for files.</summary>
    public int DescriptorCeiling { get; set; } = int.MaxValue;

    /// <summary>Told the name of each envelope version and message kind that cannot be read, once per name.</summary>
    public Action<string, EndPoint?>? Unreadable { get; set; }

    /// <summary>Binds the port; null, and the reason, if that fails.</summary>
    public static FrameTransport? Bind(string clusterName, PeerSecurity security, IPEndPoint bind, out string? problem)
    {
        var listener = new Socket(bind.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(bind);
            listener.Listen(128);
        }
        catch (SocketException error)
        {
            listener.Dispose();
            problem = error.SocketErrorCode == SocketError.AddressAlreadyInUse
                ? $"port {bind.Port} (rpc_port) on {bind.Address} is in use by another process"
                : $"cannot listen on {bind} (rpc_port): {error.Message}";
            return null;
        }

        problem = null;
        return new(clusterName, security, listener);
    }

    /// <summary>Accepts connections from now on, and makes a reader for each.</summary>
    public void Start(Func<IFrameReader> readers)
    {
        _readers = readers;
        new Thread(Accept) { IsBackground = true, Name = "peer-accept" }.StartAs(WorkPriority.Critical);
    }

    /// <summary>Begins a frame. Append the payload, and pass the writer to <see cref="Send"/>.</summary>
    public ByteWriter Begin(PeerEnvelope envelope)
    {
        var writer = Interlocked.Exchange(ref _spare, null) ?? new ByteWriter(512);
        writer.Clear();
        writer.UInt32(0);
        _seal.Begin(writer);
        envelope.Write(writer);
        return writer;
    }

    /// <summary>Sends the frame if the peer can be reached soon, and drops it otherwise.</summary>
    public void Send(HostPort to, ByteWriter frame, PeerLane lane = PeerLane.Control)
    {
        _seal.End(frame, sizeof(uint));
        frame.PatchUInt32(0, (uint)(frame.Length - sizeof(uint)));
        _links.GetOrAdd((to, lane), static (key, self) => self.NewLink(key.To, key.Lane), this).Send(frame.Written);
        if (frame.Length <= FrameBuffer.KeptBytes / 2)
        {
            Volatile.Write(ref _spare, frame);
        }
    }

    /// <summary>Closes every connection and stops listening.</summary>
    public void Dispose()
    {
        _stopped = true;
        _listener.Dispose();
        foreach (var link in _links.Values)
        {
            link.Dispose();
        }

        foreach (var socket in _inbound.Keys)
        {
            socket.Dispose();
        }
    }

    private PeerLink NewLink(HostPort to, PeerLane lane) =>
        new(to, Dns.GetHostAddresses, Counters, peer => (lane == PeerLane.Polls ? null : Unreachable)?.Invoke(peer))
        {
            Security = _security,
            PausesAfterFailure = lane != PeerLane.Polls,
            Refused = peer => Refused?.Invoke(peer),
        };

    private void Accept()
    {
        while (!_stopped)
        {
            Socket socket;
            try
            {
                socket = _listener.Accept();
            }
            catch (SocketException) when (!_stopped)
            {
                // The client was gone before we came to it, or descriptors ran out: then retrying at once would spin.
                lock (_backOff)
                {
                    Monitor.Wait(_backOff, AcceptPause);
                }

                continue;
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                return;
            }

            if (_inbound.Count >= MaxConnections || socket.Handle >= DescriptorCeiling)
            {
                Interlocked.Increment(ref Counters.RefusedConnections);
                socket.Dispose();
                continue;
            }

            _inbound[socket] = true;
            new Thread(() => Read(socket), 256 << 10) { IsBackground = true, Name = "peer-read" }
                .StartAs(WorkPriority.Critical);
        }
    }

    private void Read(Socket socket)
    {
        var (isOurs, sender) = (true, (HostPort?)null);
        try
        {
            socket.NoDelay = true;
            socket.ReceiveTimeout = (int)FirstFrameDeadline.TotalMilliseconds;
            if (FirstBytes.Of(socket) is not var (isTls, isHttp2) || !Admits(socket, isTls))
            {
                return;
            }

            if (isHttp2 && Http2Accepted is { } accepted)
            {
                isOurs = false;
                accepted(socket);
                return;
            }

            if (isHttp2)
            {
                return; // The gRPC server has not started yet.
            }

            PeerSockets.FailWhenSilent(socket);
            using var tls = isTls ? PeerTls.Accept(socket, _security) : null;
            ReadFrames(socket, tls, ref sender);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or IOException)
        {
            // The peer is gone: whatever mattered is sent again over its next connection.
        }
        finally
        {
            _inbound.TryRemove(socket, out _);
            if (isOurs)
            {
                socket.Dispose();
            }
        }

        // Only a peer that this node sends to is dialed, not any address that a frame names.
        if (!_stopped && sender is { } address)
        {
            Enum.GetValues<PeerLane>().Select(lane => _links.GetValueOrDefault((address, lane)))
                .FirstOrDefault(link => link is not null)?.Probe();
        }
    }

    private bool Admits(Socket socket, bool isTls)
    {
        if (isTls ? _security.Tls is not null : _security.Tls is not { AcceptsPlaintext: false })
        {
            return true;
        }

        Interlocked.Increment(ref Counters.BadFrames);
        _security.Warn($"refused a connection from {(socket.RemoteEndPoint as IPEndPoint)?.Address} on rpc_port: "
            + (isTls ? "it uses TLS, and this node has no certs_dir" : "it is plaintext, and tls_mode is require"));
        return false;
    }

    private void ReadFrames(Socket socket, PeerTls? tls, ref HostPort? sender)
    {
        var buffer = new FrameBuffer();
        var reader = _readers!();
        while (!_stopped && buffer.Fill(socket, tls))
        {
            while (buffer.TryTake(out var frame))
            {
                if (!Take(frame, reader))
                {
                    Report(frame.Span, socket);
                    Interlocked.Increment(ref Counters.BadFrames);
                    return;
                }

                if (sender is null && _seal.TryOpen(frame.Span, out var body))
                {
                    sender = PeerEnvelope.Read(body, out _)!.ReplyTo;
                    socket.ReceiveTimeout = 0; // A peer that has shown itself may be silent for as long as it likes.
                }
            }

            reader.EndRead();
            if (buffer.IsMalformed)
            {
                Interlocked.Increment(ref Counters.BadFrames);
                return;
            }
        }
    }

    /// <summary>Says why a frame was refused, unless its cluster name was the reason.</summary>
    private void Report(ReadOnlySpan<byte> frame, Socket socket)
    {
        if (!_seal.TryOpen(frame, out var body))
        {
            _security.Warn($"refused a message from {(socket.RemoteEndPoint as IPEndPoint)?.Address} on rpc_port: "
                + "it is damaged, or the sender's secret is not accepted here");
            return;
        }

        if (Unreadable is not { } report || body.IsEmpty)
        {
            return;
        }

        var name = body[0] is not (PeerEnvelope.Version or PeerEnvelope.VersionWithRecipient)
            ? $"envelope version {body[0]}"
            : PeerEnvelope.Read(body, out var payload)?.ClusterName == _clusterName && !payload.IsEmpty
                ? $"message kind {payload[0]}"
                : null;
        if (name is not null && _reported.TryAdd(name, true))
        {
            report(name, socket.RemoteEndPoint);
        }
    }

    private bool Take(ReadOnlyMemory<byte> frame, IFrameReader reader)
    {
        if (!_seal.TryOpen(frame.Span, out var body) || PeerEnvelope.Read(body, out var payload) is not { } envelope
            || !frame.Span.Overlaps(payload, out var at) || !reader.Take(envelope, frame.Slice(at, payload.Length)))
        {
            return false;
        }

        Interlocked.Increment(ref Counters.ReceivedFrames);
        return true;
    }
}
