using Trefoil.ControlPlane;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Backup;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Node.Keys;
using Trefoil.Node.Lifetime;
using Trefoil.Node.TimeSeries;
using Trefoil.Node.Upkeep;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node;

/// <summary>A cluster that agrees by Raft, and detects failures by SWIM.</summary>
internal sealed class RaftKind(ControlHosting hosting, NodeConfig config) : IClusterKind
{
    private readonly ConsensusClusterSource _source = hosting.Source;
    private volatile Checked? _checked;

    public string? Refusal
    {
        get
        {
            // Cached: this runs for every request, and the result changes only with the topology.
            var (topology, known) = (_source.Topology, _checked);
            if (known is null || !ReferenceEquals(known.Topology, topology))
            {
                _checked = known = new Checked(topology, Readiness.Refusal(topology, _source.Self, _source.Endpoints));
            }

            return _source.NotJoined ?? known.Refusal;
        }
    }

    public string? RoleRefusal => null;

    public string? UserRefusal => null;

    public IEnumerable<NodeRecord> MarkedMachines => _source.Topology.Machines;

    public bool AwaitsSeeds => config.HasOtherSeeds;

    public bool MayHavePeers => true;

    public bool CanFailOver => _source.Topology.Machines.Count > 1;

    public bool HasVersionedMap => true;

    public ControlStatus? Raft => hosting.Control?.Status;

    public NodeId Leader => hosting.Control.Status.Leader;

    public bool HasDiverged => hosting.Control.Status.HasDiverged;

    public long RefusedMessages => hosting.Control?.RefusedMessages ?? 0;

    public IEnumerable<string> ChosenKeys => hosting.Chosen.Keys;

    public (PeerTransport?, StartFailure?) Listen(NodeContext node)
    {
        var failure = hosting.Start(takesLeases: () => LeaseProblem(node.Status.Clock) is null);
        return (hosting.Transport, failure);
    }

    public async Task<StartFailure?> AwaitClusterAsync(
        NodeContext node, RpcClient calls, CancellationToken cancellation)
    {
        node.Status.Disk.Changed += isStalled => Tell(new ControlInput.DiskStalled(isStalled));

        // Until the first round the topology is empty or stale, and no client may see it.
        await hosting.Control.FirstRound.WaitAsync(cancellation);
        await hosting.AwaitFoundingAsync(cancellation);
        return null;
    }

    public IDataModel NewKeys(NodeContext node, Action stopRequested) => new KeyHosting(
        node, new(_source, hosting.Keys, hosting.AtStart.First, config.RespPort, hosting), stopRequested);

    public IDataModel NewTimeSeries(NodeContext node) => new AgreedTimeSeries(node);

    public async Task JoinForCopyAsync(NodeContext node, CancellationToken cancellation)
    {
        var hasStore = ModelStore.All.Where(store => store.Kind is not null)
            .Any(store => Directory.Exists(store.DirectoryIn(config.DataDir)));
        if (!AwaitsSeeds || hasStore || _source.Topology.Machines.Count > 1)
        {
            return;
        }

        await using var meeting = new SeedMeeting(config, _source, hosting.Control, node.Disk, node.Log, node.Time);
        if (await meeting.LargestStoresAsync(cancellation) >= CheckpointCalls.LeastBytes)
        {
            meeting.Start(node.Random.Fork());
            await meeting.AwaitJoinAsync(cancellation);
        }
    }

    public void StartUpkeep(NodeContext node, RpcClient calls)
    {
        if (AwaitsSeeds)
        {
            var meeting = new SeedMeeting(config, _source, hosting.Control, node.Disk, node.Log, node.Time);
            node.Stops.Push(meeting.DisposeAsync);
            meeting.Start(node.Random.Fork());
        }

        var repair = new SelfRepair(node, hosting.Control, new PeerConditions(node, calls));
        node.Stops.Push(repair.DisposeAsync);
        repair.Start();
    }

    public void WhenReady(NodeContext node, Action ready) =>
        StartupNotices.Watch(config, _source, node.Status, node.Log, ready);

    public Task DepartAsync() => hosting.Departure.RunAsync(hosting.Roles.Values);

    public bool Tell(ControlInput news) => hosting.Control.Post(news);

    public void OnPeerLost(Action repair) => _source.PeerLost += repair;

    public string? LeaseProblem(ClockStatus clock) => clock.BlockingDoubt;

    public bool IsIdentityLost() => !hosting.Disk.Exists("identity");

    public Task RestoreAsync(Setting setting, SettingsCalls calls, CancellationToken cancellation) =>
        calls.ReplicateAsync(setting, cancellation);

    public string StateOf(NodeId member) => _source.HealthOf(member).State switch
    {
        NodeLiveness.Alive => "alive",
        NodeLiveness.Suspect => "suspect",
        _ => hosting.HasLeft(member) ? "left" : "dead",
    };

    public string? AbsenceOf(NodeId member) => _source.LivenessOf(member) switch
    {
        NodeLiveness.Suspect => "suspect",
        NodeLiveness.Dead => _source.HasLeft.GetValueOrDefault(member) ? "left" : "dead",
        _ => null,
    };

    public string StateOfSilent(string known) => known;

    public IReadOnlyList<ModelCopies> CopiesOf(
        NodeContext node, Topology topology, Func<NodeId, bool> isUp, bool hasMajority) =>
        ModelCopies.Of(topology, isUp, hasMajority);

    public (string Name, ReplicationMode Keys, ReplicationMode Points) ModesOf(Topology topology) =>
        (topology.IsManaged() ? "managed" : "manual", topology.WantedMode, PointSettings.ModeOf(topology));

    public int ShardsOn(NodeId member, Topology topology) =>
        topology.TimeSeries.Ranges.Count(range => range.IsOwnedBy(member));

    private sealed record Checked(Topology Topology, string? Refusal);
}
