using Trefoil.Http;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Service;

namespace Trefoil.Node.TimeSeries;

/// <summary>A node as its writes of points see it.</summary>
internal sealed class PointHost(NodeContext context, IShardSource source) : IPointHost
{
    public ShardRouter Shards => source.Shards;

    public Task Serving => source.Serving;

    public RoleGate Role => context.Role.StoredPoints;

    public WorkingMemory Memory => context.Memory;

    public bool IsClockDoubted => context.Status.Clock.Doubt is not null;

    public string? QuorumClockRefusal => context.Status.Clock.BlockingDoubt;

    public long RetentionMs =>
        IsClockDoubted ? 0 : context.Role.RetentionMs(context.Time.GetUtcNow().ToUnixTimeMilliseconds());

    public string? ClockRefusal() => context.Status.Clock.AdmitPoints();

    public void NeedShards() => source.NeedShards();

    public bool IsUp(NodeId node) => context.Cluster.IsUp(node);

    public bool LacksRoom(NodeId node) => context.Status.Room.LacksRoom(node);
}
