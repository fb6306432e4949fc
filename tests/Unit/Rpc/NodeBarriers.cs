using Trefoil.Primitives;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Unit.Rpc;

/// <summary>The read barriers of a node that has no control plane and no ordered schema.</summary>
internal static class NodeBarriers
{
    public static BarrierDriver Of(RangeKind kind, Func<Ownership> map, Func<NodeId, HostPort?> addressOf)
    {
        var peers = new BarrierClient(kind, RpcWorld.NewClient(), addressOf);
        return new(map, BarrierSchema.None, peers, new Prng(1), TimeProvider.System)
        {
            DefaultWait = TimeSpan.FromSeconds(10),
            ReportSynced = _ => true,
        };
    }
}
