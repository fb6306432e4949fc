using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Replicas;
using Trefoil.Hosting.Peers;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Replication.Migration;
using Trefoil.Rpc.Barriers.Messages;
using Trefoil.Security;
using Trefoil.Wire.Peer;
using Batch = System.Collections.Generic.List<(
    Trefoil.ControlPlane.PeerIdentity From, Trefoil.Replication.ReplicaMessage Message)>;

namespace Trefoil.Node.Drivers.Peers;

/// <summary>Carries messages of control, replication, migration and read barriers between nodes, as frames.</summary>
/// <remarks>
/// Delivery is best effort. Replication and migration share the connection for bulk, so that no lease waits behind a
/// snapshot. The first byte of a payload says which of the four it is.
/// </remarks>
internal sealed class PeerTransport : IDisposable
{
    /// <summary>The first byte of a <see cref="PollFrame"/>, from feature level 6.</summary>
    private const byte PollKind = 0xFF;

    private readonly FrameTransport _frames;

    private PeerTransport(FrameTransport frames) => _frames = frames;

    /// <summary>Counts of frames and connections.</summary>
    public PeerCounters Counters => _frames.Counters;

    /// <summary>Called, from a transport thread, when a peer cannot be reached.</summary>
    public Action<HostPort>? Unreachable { get => _frames.Unreachable; set => _frames.Unreachable = value; }

    /// <inheritdoc cref="FrameTransport.Refused"/>
    public Action<HostPort>? Refused { set => _frames.Refused = value; }

    /// <summary>
    /// Called from reader threads with the polls of read barriers and their answers, and who sent them.
    /// </summary>
    public Action<NodeId, PollFrame>? PollReceived { get; set; }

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
    public Action<Socket>? Http2Accepted { get => _frames.Http2Accepted; set => _frames.Http2Accepted = value; }

    /// <summary>A connection whose descriptor is this high is closed: the rest is reserved for files.</summary>
    internal int DescriptorCeiling { get => _frames.DescriptorCeiling; set => _frames.DescriptorCeiling = value; }

    /// <summary>Told the name of each envelope version and message kind that cannot be read, once per name.</summary>
    internal Action<string, EndPoint?>? Unreadable { get => _frames.Unreadable; set => _frames.Unreadable = value; }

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
        if (FrameTransport.Bind(clusterName, security, bind, out problem) is not { } frames)
        {
            return null;
        }

        var transport = new PeerTransport(frames);
        frames.Start(() => new Reader(transport, clusterName, received));
        return transport;
    }

    internal static PeerEnvelope EnvelopeOf(MemberRoute route, string clusterName, HostPort replyTo) =>
        new(clusterName, route.Cluster, route.From, replyTo) { Recipient = route.Hosted };

    /// <summary>Sends to a peer if it can be reached soon; drops the message otherwise. Called by one thread.</summary>
    public void Send(HostPort to, PeerEnvelope envelope, ControlMessage message)
    {
        var frame = _frames.Begin(envelope);
        ControlCodec.Write(frame, message);
        _frames.Send(to, frame);
    }

    /// <summary>As the other, over the connection for bulk. Called by one thread, which may be another one.</summary>
    public void Send(HostPort to, PeerEnvelope envelope, MigrationMessage message)
    {
        var frame = _frames.Begin(envelope);
        MigrationCodec.Write(frame, message);
        _frames.Send(to, frame, PeerLane.Bulk);
    }

    /// <summary>As the other, over the connection for bulk. Called by one thread, which may be another one.</summary>
    public void Send(HostPort to, PeerEnvelope envelope, ReplicaMessage message)
    {
        var frame = _frames.Begin(envelope);
        ReplicaCodec.Write(frame, message);
        _frames.Send(to, frame, PeerLane.Bulk);
    }

    /// <summary>As the other, over the connection for polls. Any thread.</summary>
    public void Send(HostPort to, PeerEnvelope envelope, PollFrame message)
    {
        var frame = _frames.Begin(envelope);
        frame.Byte(PollKind);
        frame.Raw(message.ToByteArray());
        _frames.Send(to, frame, PeerLane.Polls);
    }

    /// <summary>Closes every connection and stops listening.</summary>
    public void Dispose() => _frames.Dispose();

    private sealed class Reader(PeerTransport owner, string clusterName, Action<PeerIdentity, ControlMessage> received)
        : IFrameReader
    {
        private readonly Dictionary<NodeId, Batch> _batches = [];

        public bool Take(PeerEnvelope envelope, ReadOnlyMemory<byte> payload)
        {
            if (payload.Span is [PollKind, .. var poll])
            {
                return TakePoll(envelope.Sender, poll);
            }

            var from = new PeerIdentity(envelope.Sender, envelope.Cluster, envelope.ReplyTo);
            if (payload.Span[0] >= ReplicaCodec.FirstKind)
            {
                return envelope.ClusterName == clusterName && (payload.Span[0] >= MigrationCodec.FirstKind
                    ? TakeMigration(from, envelope.Recipient, payload)
                    : TakeReplication(from, envelope.Recipient, payload));
            }

            // An offer or invitation of another name is answered with the reason.
            var message = ControlCodec.Read(payload.Span);
            var mayBeForeign = message is ControlMessage.Offer or ControlMessage.Invite;
            if (message is null || (envelope.ClusterName != clusterName && !mayBeForeign))
            {
                return false;
            }

            received(from, message);
            return true;
        }

        public void EndRead()
        {
            foreach (var (member, batch) in _batches)
            {
                if (batch.Count > 0)
                {
                    owner.ReplicaReceivers.GetValueOrDefault(member)?.Invoke(batch);
                    batch.Clear();
                }
            }
        }

        /// <summary>
        /// Static nodes need not have the same cluster name. The receiver checks that the sender is a member.
        /// </summary>
        private bool TakePoll(NodeId sender, ReadOnlySpan<byte> payload)
        {
            try
            {
                owner.PollReceived?.Invoke(sender, PollFrame.Parser.ParseFrom(payload));
                return true;
            }
            catch (InvalidProtocolBufferException)
            {
                return false;
            }
        }

        private bool TakeMigration(PeerIdentity from, NodeId to, ReadOnlyMemory<byte> payload)
        {
            if (MigrationCodec.Read(payload.ToArray()) is not { } message)
            {
                return false;
            }

            var receiver = owner.MigrationReceivers.GetValueOrDefault(to);
            (receiver ?? (to.IsNone ? owner.MigrationReceived : null))?.Invoke(from, message);
            return true;
        }

        private bool TakeReplication(PeerIdentity from, NodeId to, ReadOnlyMemory<byte> payload)
        {
            var isBatched = owner.ReplicaReceivers.ContainsKey(to);
            if (ReplicaCodec.Read(isBatched ? payload : payload.ToArray()) is not { } message)
            {
                return false;
            }

            if (isBatched)
            {
                (_batches.GetValueOrDefault(to) ?? (_batches[to] = [])).Add((from, message));
            }
            else if (to.IsNone)
            {
                owner.ReplicaReceived?.Invoke(from, message);
            }

            return true;
        }
    }
}
