using Microsoft.Extensions.Logging;
using Trefoil.Node.Configuration;
using Trefoil.Node.Hints;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Service;

namespace Trefoil.Node.TimeSeries;

/// <summary>Replicates points to other nodes: the RPC client, hinted handoff and the write coordinator.</summary>
internal sealed class PointReplication : IAsyncDisposable
{
    private const string Hints = "wal/hints-ts";

    /// <summary>A returning node must catch up within a minute, even if no membership event announces it.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    private readonly PointPeers _peers;
    private readonly HintKeeper _hints;

    private PointReplication(PointPeers peers, HintKeeper hints, WriteCoordinator coordinator) => (_peers, _hints, Coordinator) = (peers, hints, coordinator);

    public WriteCoordinator Coordinator { get; }

    /// <summary>Opens the hints and starts to deliver them. Returns null and the reason if they are damaged.</summary>
    public static PointReplication? Start(
        TimeSeriesService service, Func<ShardRouter> router, Func<HybridTime> clock, NodeConfig config, ILogger log,
        IDisk disk, Prng random, TimeProvider time, Action<IOException> diskFailed, Func<RpcClient> newClient,
        out string refusal)
    {
        refusal = "";
        var limits = config.Hints with { LongestPause = LongestPause };
        var opened = HintStore.Open(disk, Hints, limits, mayExpire: () => !service.Host.IsClockDoubted, random);
        if (opened is not HintOpenResult.Opened { Store: var store })
        {
            refusal = HintKeeper.Refusal((HintOpenResult.Refused)opened, Hints);
            return null;
        }

        var peers = new PointPeers(newClient(), router, service.Store)
        {
            WaitingBytes = PointLimits.OfPort(config).QueueBytes,
            Memory = service.Host.Memory,
            Backlog = new(time),
        };
        var hints = new HintKeeper(
            store, new PointHintRoutes(router, peers.IsThere), DeliverAsync, time, diskFailed, lost =>
            {
                NodeLog.HintsLost(log, "points", lost.Expired, lost.Refused, lost.Unreadable);

                // Lost hints will never be delivered, so from now on only the remaining ones count as lag.
                peers.Backlog.Behind.ToList().ForEach(peer => peers.Backlog.Repaired(peer));
            })
        {
            Memory = service.Host.Memory,
        };
        var coordinator = new WriteCoordinator(
            service, router, clock, peers, (node, points) => KeepAsync(node, points, expires: true), time)
        {
            HintBytes = () => hints.Bytes,
            KeepOnlyCopy = (node, points) => KeepAsync(node, points, expires: false),
        };
        return new PointReplication(peers, hints, coordinator);

        // Hints for a full node would fill this one too. Anti-entropy repair brings it the points.
        Task<bool> KeepAsync(NodeId node, ReadOnlyMemory<byte> points, bool expires) =>
            service.Host.LacksRoom(node) || service.Host.LacksRoom(router().Self)
                ? Task.FromResult(false)
                : hints.KeepAsync(node, [points], expires);

        Task<bool> DeliverAsync(HintParcel parcel, CancellationToken ended)
        {
            // The hints for a node that has given up its points go to the owners, so it has no lag if it returns.
            var map = router();
            foreach (var former in peers.Backlog.Behind.Where(peer => map.Find(peer) is null))
            {
                peers.Backlog.Repaired(former);
            }

            return parcel.To == map.Self
                ? PointHintRoutes.StoreHereAsync(service.Pump, parcel.Hints)
                : peers.DeliverAsync(parcel.To, parcel.Hints, ended);
        }
    }

    public TimeSpan LagOf(NodeId peer) => _hints.LagOf(peer, _peers.Backlog);

    /// <summary>Ends peer calls, then closes the hints.</summary>
    public async ValueTask DisposeAsync()
    {
        _peers.Dispose();
        await _hints.DisposeAsync();
    }
}
