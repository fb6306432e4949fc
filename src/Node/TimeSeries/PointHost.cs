using Trefoil.Http;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Service;

namespace Trefoil.Node.TimeSeries;

/// <summary>A node as its writes of points see it. <paramref name="agreed"/> is null in a static cluster.</summary>
internal sealed class PointHost(NodeContext context, AgreedShards? agreed) : IPointHost
{
    public ShardRouter Shards => agreed?.Current ?? context.StaticShards!.Router;

    public RoleGate Role => context.Role.StoredPoints;

    public bool IsClockDoubted => context.Status.Clock.Doubt is not null;

    public string? QuorumClockRefusal => context.Status.Clock.BlockingDoubt;

    public long RetentionMs =>
        IsClockDoubted ? 0 : context.Role.RetentionMs(context.Time.GetUtcNow().ToUnixTimeMilliseconds());

    public string? ClockRefusal() => context.Status.Clock.AdmitPoints();

    /// <remarks>No node can join a static cluster.</remarks>
    public Task<bool> BecomeSoleOwnerAsync() => agreed?.BecomeSoleOwnerAsync() ?? Task.FromResult(true);

    public bool IsUp(NodeId node) => context.Cluster.IsUp(node);

    public bool LacksRoom(NodeId node) => context.Status.Room.LacksRoom(node);
}
