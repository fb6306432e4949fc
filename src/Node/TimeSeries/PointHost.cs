using Trefoil.Http;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Service;

namespace Trefoil.Node.TimeSeries;

/// <summary>A node as its writes of points see it.</summary>
internal sealed class PointHost(NodeContext context, Func<ShardRouter> shards, Func<Task<bool>> becomeSoleOwner)
    : IPointHost
{
    public ShardRouter Shards => shards();

    public RoleGate Role => context.Role.StoredPoints;

    public bool IsClockDoubted => context.Status.Clock.Doubt is not null;

    public string? QuorumClockRefusal => context.Status.Clock.BlockingDoubt;

    public long RetentionMs =>
        IsClockDoubted ? 0 : context.Role.RetentionMs(context.Time.GetUtcNow().ToUnixTimeMilliseconds());

    public string? ClockRefusal() => context.Status.Clock.AdmitPoints();

    public Task<bool> BecomeSoleOwnerAsync() => becomeSoleOwner();

    public bool IsUp(NodeId node) => context.Cluster.IsUp(node);

    public bool LacksRoom(NodeId node) => context.Status.Room.LacksRoom(node);
}
