using Trefoil.Node.Drivers.Peers;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc.Barriers;
using Trefoil.Rpc.Barriers.Messages;

namespace Trefoil.Node.Context;

/// <summary>Connects the polls of read barriers to the peer transport, whose reader threads answer them.</summary>
internal sealed class PeerPolls(NodeContext node, PeerTransport transport)
{
    private readonly CallFilter _filter = new(node);

    public PollFrames Start()
    {
        var polls = new PollFrames(Send, node.Time);
        node.Stops.Push(Shutdown.Step(polls.Dispose));
        transport.Refused = polls.Refused;
        transport.PollReceived = (sender, frame) =>
        {
            if (frame.Request is null)
            {
                polls.Answered(frame);
            }
            else if (AddressOf(sender) is { } member)
            {
                var page = _filter.Refusal is null ? node.Barriers.Poll(frame.Request).Message : null;
                Send(member, new() { Id = frame.Id, Response = page });
            }
        };
        return polls;
    }

    private HostPort? AddressOf(NodeId member) =>
        node.Cluster.Topology.Find(member)?.Endpoints is { RpcPort: > 0 } at ? new(at.Host, at.RpcPort) : null;

    private void Send(HostPort to, PollFrame frame)
    {
        var self = node.Cluster.Self;
        var replyTo = AddressOf(self) ?? new(node.Config.Bind, node.Config.RpcPort);
        transport.Send(to, new(node.Config.ClusterName, ClusterId.None, self, replyTo), frame);
    }
}
