using Trefoil.ControlPlane;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Backup;
using Trefoil.Node.Context;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Node.Keys;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Static;

/// <summary>A cluster that a file defines. It has no control plane, and nothing fails over.</summary>
internal sealed class StaticKind(StaticClusterSource source, WatchedClusterFile shards, IDisk disk) : IClusterKind
{
    // The only failure detector. It gives null without time series.
    private Func<StaticPeers?> _peers = static () => null;

    public string? Refusal => null;

    public string RoleRefusal => "a static cluster has no role: start the nodes with 'trefoil start'";

    public string UserRefusal =>
        "all data is restored, but not the backup's users: a static cluster takes them from users_file";

    public IEnumerable<NodeRecord> MarkedMachines => source.Topology.Machines.Where(each => each.Id == source.Self);

    public bool AwaitsSeeds => false;

    public bool MayHavePeers => source.Topology.Machines.Count > 1;

    public bool CanFailOver => false;

    /// <remarks>Nodes may have different files, which no version shows.</remarks>
    public bool HasVersionedMap => false;

    public ControlStatus? Raft => null;

    public NodeId Leader => NodeId.None;

    public bool HasDiverged => false;

    public long RefusedMessages => 0;

    public IEnumerable<string> ChosenKeys => [];

    /// <summary>Opens <c>rpc_port</c>, which carries only gRPC here.</summary>
    public (PeerTransport?, StartFailure?) Listen(NodeContext node)
    {
        var config = node.Config;
        var transport = PeerTransport.Listen(
            config.ClusterName, node.Security.Peers, node.Endpoint(config.RpcPort), (_, _) => { }, out var problem);
        if (transport is null)
        {
            return (null, StartFailure.Failed(problem!));
        }

        node.Stops.Push(Shutdown.Step(transport.Dispose));
        transport.DescriptorCeiling = Descriptors.PeerCeiling;
        return (transport, null);
    }

    public Task<StartFailure?> AwaitClusterAsync(NodeContext node, RpcClient calls, CancellationToken cancellation) =>
        LossWatch.StartAsync(node, source, shards.Router, calls, cancellation);

    public IDataModel NewKeys(NodeContext node, Action stopRequested)
    {
        var start = new MemberStart(source, new(), source.Topology, node.Config.RespPort, Control: null);
        return new KeyHosting(node, start with { Gate = ServingGate.AlwaysOpen() }, stopRequested);
    }

    public IDataModel NewTimeSeries(NodeContext node)
    {
        var points = new StaticTimeSeries(node, shards);
        _peers = () => points.Probe;
        return points;
    }

    public void StartUpkeep(NodeContext node, RpcClient calls)
    {
    }

    public void WhenReady(NodeContext node, Action ready) => ready();

    public Task DepartAsync() => Task.CompletedTask;

    public bool Tell(ControlInput news) => true;

    public void OnPeerLost(Action repair)
    {
    }

    /// <remarks>Keys are served without a lease.</remarks>
    public string? LeaseProblem(ClockStatus clock) => null;

    public bool IsIdentityLost() => false;

    /// <summary>Takes only the restore mark. Users and settings come from the cluster's files.</summary>
    public Task RestoreAsync(Setting setting, SettingsCalls calls, CancellationToken cancellation)
    {
        try
        {
            if (setting.Key == PortableSettings.RestoreKey)
            {
                StaticMark.Store(source, disk, setting.Value);
            }

            return Task.CompletedTask;
        }
        catch (IOException error)
        {
            throw SettingsCalls.Unrestorable(setting.Key, error.Message);
        }
    }

    public string StateOf(NodeId member) => _peers()?.IsUp(member) == false ? "dead" : "alive";

    public string? AbsenceOf(NodeId member) => null;

    public string StateOfSilent(string known) => "dead";

    public IReadOnlyList<ModelCopies> CopiesOf(
        NodeContext node, Topology topology, Func<NodeId, bool> isUp, bool hasMajority) =>
        ModelCopies.Of(topology, _peers()?.Router, !node.Api.IsOff, isUp);

    public (string Name, ReplicationMode Keys, ReplicationMode Points) ModesOf(Topology topology) =>
        ("static", source.File!.ReplicationMode, source.File.ReplicationMode);

    public int ShardsOn(NodeId member, Topology topology) => _peers()?.Router.ShardsOf(member).Count() ?? 0;
}
