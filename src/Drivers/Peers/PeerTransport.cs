using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Trefoil.ControlPlane;
using Trefoil.Migration;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Security;
using Trefoil.Wire.Peer;
using Batch = System.Collections.Generic.List<(
    Trefoil.ControlPlane.PeerIdentity From, Trefoil.Replication.ReplicaMessage Message)>;

namespace Trefoil.Drivers.Peers;

/// <summary>What the transport has done since it was started.</summary>
public sealed class PeerCounters
{
    internal long SentFrames, ReceivedFrames, DroppedFrames, BadFrames, RefusedConnections;

    /// <summary>Frames handed to the kernel.</summary>
    public long Sent => Interlocked.Read(ref SentFrames);

    /// <summary>Frames read and understood.</summary>
    public long Received => Interlocked.Read(ref ReceivedFrames);

    /// <summary>Frames given up because a peer was away or too slow.</summary>
    public long Dropped => Interlocked.Read(ref DroppedFrames);

    /// <summary>Frames that were malformed, badly sealed, or of another cluster's name; their connections were closed.</summary>
    public long Bad => Interlocked.Read(ref BadFrames);

    /// <summary>Connections closed at once because too many were open.</summary>
    public long Refused => Interlocked.Read(ref RefusedConnections);
}

/// <summary>Carries control and replication messages between nodes: framed TCP, best effort, in order per peer while a connection lasts.</summary>
/// <remarks>
/// Blocking sockets and threads of its own, one per connection, and never the thread pool or an async socket: a command that
/// holds a client thread for five seconds may not cost a lease or a leadership (correctness.md, 8). Messages to a peer
/// use a connection that only we write to; its answers come over one of its own. Replication, which is bulk, has a second such
/// connection to each peer, so that no lease waits behind a snapshot, and slots that move share it; the first byte of a payload says what it is.
/// Whoever begins with HTTP/2 on the port is handed over to the server of calls: read as the length of a frame, its first four bytes are half a gigabyte.
/// </remarks>
public sealed class PeerTransport : IDisposable
{
    private const int MaxConnections = 2048;
    private static readonly TimeSpan FirstFrameDeadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);

    private readonly object _backOff = new();
    private readonly string _clusterName;
    private readonly PeerSecurity _security;
    private readonly PacketSeal _seal;
    private readonly Socket _listener;
    private readonly Action<PeerIdentity, ControlMessage> _received;
    private readonly ConcurrentDictionary<HostPort, PeerLink> _links = new();
    private readonly ConcurrentDictionary<HostPort, PeerLink> _bulkLinks = new();
    private readonly ConcurrentDictionary<Socket, bool> _inbound = new();
    private readonly ConcurrentDictionary<string, bool> _reported = new(); // at most 256 versions and 256 kinds
    private ByteWriter? _spare; // for the next frame; null while it is in use
    private volatile bool _stopped;

    private PeerTransport(
        string clusterName, PeerSecurity security, Socket listener, Action<PeerIdentity, ControlMessage> received)
    {
        _clusterName = clusterName;
        _security = security;
        _seal = new PacketSeal(security.Secrets, "peer frame");
        _listener = listener;
        _received = received;
    }

    /// <summary>Counts of frames and connections.</summary>
    public PeerCounters Counters { get; } = new();

    /// <summary>Called, from a transport thread, when a peer cannot be reached.</summary>
    public Action<HostPort>? Unreachable { get; set; }

    /// <summary>Called from reader threads with what members of this node's shard say; null: nobody here replicates.</summary>
    public Action<PeerIdentity, ReplicaMessage>? ReplicaReceived { get; set; }

    /// <summary>The same, with what the other ends of migrations say.</summary>
    public Action<PeerIdentity, MigrationMessage>? MigrationReceived { get; set; }

    /// <summary>
    /// By hosted key member, and under <see cref="NodeId.None"/> for the node itself, in place of
    /// <see cref="ReplicaReceived"/>. Each gets its messages of one read together, and they are valid only during the
    /// call. Their connection is not read meanwhile.
    /// </summary>
    internal ConcurrentDictionary<NodeId, Action<Batch>> ReplicaReceivers { get; } = [];

    /// <summary>The same in place of <see cref="MigrationReceived"/>.</summary>
    internal ConcurrentDictionary<NodeId, Action<PeerIdentity, MigrationMessage>> MigrationReceivers { get; } = [];

    /// <summary>Takes over connections for gRPC, with or without TLS, of which nothing has been read; null: they are closed.</summary>
    public Action<Socket>? Http2Accepted { get; set; }

    /// <summary>A connection whose descriptor is this high is closed: the rest is reserved for files.</summary>
    internal int DescriptorCeiling { get; set; } = int.MaxValue;

    /// <summary>Told the name of each envelope version and message kind that cannot be read, once per name.</summary>
    internal Action<string, EndPoint?>? Unreadable { get; set; }

    /// <summary>Binds the control port and starts to listen; null, and the reason, when the port is not to be had.</summary>
    /// <param name="clusterName">Frames of other names are dropped.</param>
    /// <param name="secret">Seals every frame; empty for none.</param>
    /// <param name="bind">The address to listen on.</param>
    /// <param name="received">Called from reader threads, one frame at a time per connection.</param>
    /// <param name="problem">Why it could not listen.</param>
    public static PeerTransport? Listen(
        string clusterName, string secret, IPEndPoint bind, Action<PeerIdentity, ControlMessage> received, out string? problem) =>
        Listen(clusterName, new PeerSecurity(secret), bind, received, out problem);

    /// <summary>The same with several secrets and TLS.</summary>
    internal static PeerTransport? Listen(
        string clusterName, PeerSecurity security, IPEndPoint bind, Action<PeerIdentity, ControlMessage> received,
        out string? problem)
    {
        ArgumentNullException.ThrowIfNull(bind);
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
        var transport = new PeerTransport(clusterName, security, listener, received);
        new Thread(transport.Accept) { IsBackground = true, Name = "peer-accept" }.Start();
        return transport;
    }

    /// <summary>Sends to a peer if it can be reached soon; drops the message otherwise. Called by one thread.</summary>
    public void Send(HostPort to, PeerEnvelope envelope, ControlMessage message)
    {
        ArgumentNullException.ThrowIfNull(envelope);
        var writer = BeginFrame(envelope);
        ControlCodec.Write(writer, message);
        SendFrame(LinkTo(to, _links), writer);
    }

    /// <summary>As the other, over the connection for bulk. Called by one thread, which may be another one.</summary>
    public void Send(HostPort to, PeerEnvelope envelope, MigrationMessage message)
    {
        ArgumentNullException.ThrowIfNull(envelope);
        var writer = BeginFrame(envelope);
        MigrationCodec.Write(writer, message);
        SendFrame(LinkTo(to, _bulkLinks), writer);
    }

    /// <summary>As the other, over the connection for bulk. Called by one thread, which may be another one.</summary>
    public void Send(HostPort to, PeerEnvelope envelope, ReplicaMessage message)
    {
        ArgumentNullException.ThrowIfNull(envelope);
        var writer = BeginFrame(envelope);
        ReplicaCodec.Write(writer, message);
        SendFrame(LinkTo(to, _bulkLinks), writer);
    }

    /// <summary>Closes every connection and stops listening.</summary>
    public void Dispose()
    {
        _stopped = true;
        _listener.Dispose();
        foreach (var link in _links.Values.Concat(_bulkLinks.Values))
        {
            link.Dispose();
        }

        foreach (var socket in _inbound.Keys)
        {
            socket.Dispose();
        }
    }

    private void OnUnreachable(HostPort address) => Unreachable?.Invoke(address);

    private PeerLink LinkTo(HostPort to, ConcurrentDictionary<HostPort, PeerLink> links) =>
        links.TryGetValue(to, out var link)
            ? link
            : links.GetOrAdd(
                to, static (address, self) => new(address, self.Counters, self.OnUnreachable) { Security = self._security }, this);

    /// <summary>The frame as it goes out: a length, then the sealed body. The message follows.</summary>
    private ByteWriter BeginFrame(PeerEnvelope envelope)
    {
        var writer = Interlocked.Exchange(ref _spare, null) ?? new ByteWriter(512);
        writer.Clear();
        writer.UInt32(0);
        _seal.Begin(writer);
        envelope.Write(writer);
        return writer;
    }

    private void SendFrame(PeerLink link, ByteWriter writer)
    {
        _seal.End(writer, sizeof(uint));
        writer.PatchUInt32(0, (uint)(writer.Length - sizeof(uint)));
        link.Send(writer.Written);
        if (writer.Length <= FrameBuffer.KeptBytes / 2)
        {
            Volatile.Write(ref _spare, writer);
        }
    }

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
            new Thread(() => Read(socket), 256 << 10) { IsBackground = true, Name = "peer-read" }.Start();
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
        if (!_stopped && sender is { } address
            && (_links.TryGetValue(address, out var link) || _bulkLinks.TryGetValue(address, out link)))
        {
            link.Probe();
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
        var batches = new Dictionary<NodeId, Batch>();
        while (!_stopped && buffer.Fill(socket, tls))
        {
            while (buffer.TryTake(out var frame))
            {
                if (!Take(frame, batches))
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

            foreach (var (member, batch) in batches)
            {
                if (batch.Count > 0)
                {
                    ReplicaReceivers.GetValueOrDefault(member)?.Invoke(batch);
                    batch.Clear();
                }
            }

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

    private bool Take(ReadOnlyMemory<byte> frame, Dictionary<NodeId, Batch> batches)
    {
        if (!_seal.TryOpen(frame.Span, out var body))
        {
            return false;
        }

        if (PeerEnvelope.Read(body, out var payload) is not { } envelope)
        {
            return false;
        }

        if (payload.Length > 0 && payload[0] >= ReplicaCodec.FirstKind)
        {
            return envelope.ClusterName == _clusterName && frame.Span.Overlaps(payload, out var at)
                && TakeBulk(envelope, frame.Slice(at, payload.Length), batches);
        }

        if (ControlCodec.Read(payload) is not { } message)
        {
            return false;
        }

        if (envelope.ClusterName != _clusterName && message is not (ControlMessage.Offer or ControlMessage.Invite))
        {
            return false; // An offer or invitation of another name is answered with the reason instead.
        }

        Interlocked.Increment(ref Counters.ReceivedFrames);
        _received(new PeerIdentity(envelope.Sender, envelope.Cluster, envelope.ReplyTo), message);
        return true;
    }

    private bool TakeBulk(PeerEnvelope envelope, ReadOnlyMemory<byte> payload, Dictionary<NodeId, Batch> batches)
    {
        var (from, to) = (new PeerIdentity(envelope.Sender, envelope.Cluster, envelope.ReplyTo), envelope.Recipient);
        if (payload.Span[0] >= MigrationCodec.FirstKind)
        {
            if (MigrationCodec.Read(payload.ToArray()) is not { } moved)
            {
                return false;
            }

            (MigrationReceivers.GetValueOrDefault(to) ?? (to.IsNone ? MigrationReceived : null))?.Invoke(from, moved);
        }
        else
        {
            var isBatched = ReplicaReceivers.ContainsKey(to);
            if (ReplicaCodec.Read(isBatched ? payload : payload.ToArray()) is not { } message)
            {
                return false;
            }

            if (isBatched)
            {
                (batches.GetValueOrDefault(to) ?? (batches[to] = [])).Add((from, message));
            }
            else if (to.IsNone)
            {
                ReplicaReceived?.Invoke(from, message);
            }
        }

        Interlocked.Increment(ref Counters.ReceivedFrames);
        return true;
    }
}
