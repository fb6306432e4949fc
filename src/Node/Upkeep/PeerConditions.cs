using Trefoil.Assertions.Cluster;
using Trefoil.ControlPlane;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Upkeep.Messages;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Upkeep;

/// <summary>Tells peers of this node's clock and damage, and asks for theirs. Any thread.</summary>
internal sealed class PeerConditions(NodeContext node, RpcClient calls)
{
    private static readonly RpcMethod<ConditionRequest, Condition> Get =
        new("trefoil.conditions.v1.Conditions", "Get", RpcRight.Peer);

    /// <summary>Raised when a peer asks, which shows that it is up.</summary>
    public event Action<NodeId>? Asked;

    public RpcClient Calls => calls;

    public RpcHandler Handler =>
        RpcHandler.Unary(Get, (request, _) => Task.FromResult<RpcAnswer<Condition>>(Answer(request)));

    /// <summary>Null if that node does not answer.</summary>
    public async Task<Condition?> AskAsync(NodeRecord peer, TimeSpan within, CancellationToken cancellation)
    {
        var address = MemberDirectory.ControlAddress(peer);
        if (address.Port == 0)
        {
            return null;
        }

        var answer = await calls.CallAsync(address, Get, new() { Caller = $"{node.Cluster.Self}" }, within, cancellation);

        return answer.Message?.Node == $"{peer.Id}" ? answer.Message : null;
    }

    private Condition Answer(ConditionRequest request)
    {
        var topology = node.Cluster.Topology;
        var caller = NodeId.TryParse(request.Caller, out var id) ? topology.Find(id) : null;
        var condition = new Condition
        {
            Node = $"{node.Cluster.Self}",
            WallMs = SteadyClock.WallOf(node.Time).GetUtcNow().ToUnixTimeMilliseconds(),
            HasDamage = node.Status.Damage.Any,
            HasFutureTimes = node.Status.Clock.StoresAhead.Any(),
            IsServing = node.Status is { Models: not null, IsStopping: false },
            TopologyVersion = topology.Version,
            CallerAddress = caller is { Endpoints.RpcPort: > 0 } ? $"{MemberDirectory.ControlAddress(caller)}" : "",
        };
        if (node.Cluster.LevelIn(topology) >= FeatureLevel.SafeDefaults)
        {
            condition.Damaged.Add(node.Status.Damage.Names);
            condition.IsRepairDue = node.Status.Damage.IsRepairDue;
        }

        if (node.Status.Clock.Trust == ClockTrust.Confirmed)
        {
            condition.ConfirmedMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        }

        Asked?.Invoke(id);
        return condition;
    }
}
