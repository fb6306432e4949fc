using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Rpc;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>A node among others of whom it knows, and none of whom answers.</summary>
internal sealed class SilentCluster : IDisposable
{
    private readonly RpcClient _calls;

    /// <param name="service">What is stored on the node.</param>
    /// <param name="look">What it sees; asked again after <see cref="AssertionCluster.Changed"/>.</param>
    /// <param name="time">Null: the system's.</param>
    /// <param name="propose">Null: a proposal throws.</param>
    /// <param name="polled">Where the polls of its read barriers are answered; null if they fail.</param>
    public SilentCluster(
        AssertionService service, Func<ClusterMap> look, TimeProvider? time = null,
        Func<Func<RequestId, TopologyCommand>, CancellationToken, ValueTask<CommandResult>>? propose = null,
        HostPort? polled = null)
    {
        _calls = RpcWorld.NewClient(time);
        propose ??= (_, _) => throw new InvalidOperationException("nothing is agreed on here");
        var access = new ClusterAccess(_ => look(), propose, new SyncClient(_calls));
        View = new AssertionCluster(
            service, access, map => NodeBarriers.Of(RangeKind.Assertions, () => map().Ownership, _ => polled),
            time ?? TimeProvider.System);
    }

    /// <summary>The cluster as the node's parts have it.</summary>
    public AssertionCluster View { get; }

    /// <summary>The cluster of a node that has no ranges and no peers.</summary>
    public static SilentCluster Alone(AssertionService service) =>
        new(service, () => new ClusterMap(service.Self, Topology.Empty, _ => true, answersAlone: true));

    public void Dispose()
    {
        View.Dispose();
        _calls.Dispose();
    }
}
