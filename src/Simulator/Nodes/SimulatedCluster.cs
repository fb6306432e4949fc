#pragma warning disable RS0030 // What the engine asks of a cluster it asks with tasks; nobody here waits for one.
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>The engine's view of the cluster and the path of its CLUSTER commands, backed by the machine's SWIM and
/// control core.</summary>
/// <remarks>Tasks complete in the event in which the core replies, and their continuations run inline, so that a run
/// stays on one thread.</remarks>
internal sealed class SimulatedCluster(SimulatedMember member, Topology first) : IClusterSource
{
    private readonly Dictionary<ulong, Action<CommandResult>> _asked = [];
    private readonly List<(ulong Version, TaskCompletionSource<bool> Shown)> _awaited = [];
    private List<NodeId> _cutOff = [];
    private List<NodeId> _dead = [];
    private Action? _changed;
    private bool _offered;

    /// <inheritdoc/>
    /// <remarks>Uses its own list: compiler-generated events use atomics, and no threading is allowed here.</remarks>
    public event Action? TopologyChanged
    {
        add => _changed += value;
        remove => _changed -= value;
    }

    public NodeId Self => member.Hosted.IsNone ? member.Node.Control.Identity.Node : member.Hosted;

    public Topology Topology { get; private set; } = first;

    public bool AcceptsWrites => !_offered;

    public string? RefusalReason => _offered ? "TRYAGAIN This node is joining another cluster" : null;

    public ClusterStatistics Statistics => ClusterStatistics.None;

    public IReadOnlyList<KeyValuePair<string, string>> Consensus => member.Node.Control.Status().InfoFields;

    public bool HasMajority
    {
        get
        {
            var voters = member.Node.Control.Status().Voters;
            return voters.Count == 0 || voters.Count(voter => HealthOf(voter).State != NodeLiveness.Dead) > voters.Count / 2;
        }
    }

    /// <summary>Starts the handover for CLUSTER FAILOVER. The core replies by token.</summary>
    public Action<ulong>? HandOver { get; set; }

    public NodeHealth HealthOf(NodeId id)
    {
        id = Topology.MachineOf(id);
        if (id == Topology.MachineOf(Self))
        {
            return new NodeHealth(NodeLiveness.Alive);
        }

        foreach (var peer in member.Node.Swim.Members)
        {
            if (peer.Id == id)
            {
                return new(peer.IsLive ? NodeLiveness.Alive : NodeLiveness.Dead) { IsCutOff = _cutOff.Contains(id) };
            }
        }

        return new NodeHealth(member.Node.Swim.Expected.HasFailed(id) ? NodeLiveness.Dead : NodeLiveness.Unknown);
    }

    /// <summary>Finds the broken links, as a node's <c>LinkWatch</c> does by dialing, and announces changes of health.</summary>
    public void WatchLinks()
    {
        var (world, self) = (member.Node.World, member.Node.Index);
        var cutOff = world.Nodes.Where(peer => world.Network.IsCut(self, peer.Index) || world.Network.IsCut(peer.Index, self))
            .Select(peer => peer.Identity.Node).ToList();
        var dead = Topology.Machines.Select(peer => peer.Id).Where(id => HealthOf(id).State == NodeLiveness.Dead).ToList();
        if (!cutOff.SequenceEqual(_cutOff) || !dead.SequenceEqual(_dead))
        {
            _cutOff = cutOff;
            _dead = dead;
            _changed?.Invoke();
        }
    }

    public void Publish(Topology topology)
    {
        Topology = topology = member.Node.World.Sabotage.Routes(member.Node, topology);
        _changed?.Invoke();
        foreach (var awaited in _awaited.Where(each => each.Version <= topology.Version).ToArray())
        {
            _awaited.Remove(awaited);
            awaited.Shown.SetResult(true);
        }
    }

    /// <summary>Refuses writes while <paramref name="on"/> is true.</summary>
    public void Fence(bool on)
    {
        _offered = on;
        _changed?.Invoke();
    }

    /// <summary>Completes a request; false if the token is not this engine's.</summary>
    public bool Answered(ulong token, CommandResult result)
    {
        if (!_asked.Remove(token, out var asked))
        {
            return false;
        }

        asked(result);
        return true;
    }

    public void Propose(Func<RequestId, TopologyCommand> build, Action<CommandResult> answered) =>
        member.Post(new ControlInput.Propose(Expect(answered), build));

    public ValueTask<CommandResult> ProposeAsync(Func<RequestId, TopologyCommand> build, CancellationToken cancellation) =>
        Ask(token => member.Post(new ControlInput.Propose(token, build)));

    /// <inheritdoc/>
    /// <remarks>Production asks another node over RESP. Here only owners give their slots away.</remarks>
    public ValueTask<CommandResult> TakeSlotAsync(NodeId owner, int slot, NodeId to, CancellationToken cancellation) =>
        new(new CommandResult.Refused("ERR ask the slot's owner"));

    public ValueTask<bool> ShowsAsync(ulong version, CancellationToken cancellation)
    {
        if (Topology.Version >= version)
        {
            return new(true);
        }

        var shown = new TaskCompletionSource<bool>();
        _awaited.Add((version, shown));
        return new(shown.Task);
    }

    /// <inheritdoc/>
    /// <remarks>The simulator's operators introduce nodes themselves (<c>Workload</c>).</remarks>
    public ValueTask<CommandResult> MeetAsync(string host, int port, CancellationToken cancellation) =>
        new(new CommandResult.Refused("ERR not by this way"));

    public ValueTask<CommandResult> ForgetAsync(NodeId id, CancellationToken cancellation)
    {
        var now = member.Keys.NowMs;
        return ProposeAsync(request => new TopologyCommand.RemoveNode(request, id, now), cancellation);
    }

    public ValueTask<CommandResult> ResetAsync(bool hard, CancellationToken cancellation)
    {
        var now = member.Keys.NowMs;
        return Ask(token => member.Post(new ControlInput.Reset(token, hard, now)));
    }

    public ValueTask<CommandResult> HandOverAsync(CancellationToken cancellation) => Ask(token => HandOver?.Invoke(token));

    public PeerDescription Describe() => new([new("id", Self.ToString())]);

    private ValueTask<CommandResult> Ask(Action<ulong> post)
    {
        var asked = new TaskCompletionSource<CommandResult>();
        post(Expect(asked.SetResult));
        return new(asked.Task);
    }

    private ulong Expect(Action<CommandResult> answered)
    {
        var token = member.Keys.NextToken();
        _asked.Add(token, answered);
        return token;
    }
}
