using Trefoil.Primitives;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Rpc;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>An owner that only answers the polls of read barriers. Its journal is empty.</summary>
internal sealed class PolledNode(BarrierDriver barriers, RpcWorld world) : IAsyncDisposable
{
    public HostPort Address => world.Peer;

    public static async Task<PolledNode> StartAsync(Ownership map)
    {
        var barriers = NodeBarriers.Of(RangeKind.Assertions, () => map, _ => null);
        var polls = new BarrierService();
        polls.Open(RangeKind.Assertions, barriers);
        return new(barriers, await RpcWorld.StartAsync(polls.Handlers));
    }

    public async ValueTask DisposeAsync()
    {
        await world.DisposeAsync();
        barriers.Dispose();
    }
}
