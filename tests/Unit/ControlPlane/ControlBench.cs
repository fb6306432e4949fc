using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Unit.ControlPlane;

/// <summary>Control nodes on virtual time with a network that works, except where a test cuts it. No disk: effects are kept.</summary>
internal sealed class ControlBench(ControlConfig? config = null)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);
    private readonly List<Member> _nodes = [];
    private readonly Queue<(int To, ControlInput Input)> _wire = new();
    private ulong _lastToken;

    public TimeSpan Now { get; private set; }

    /// <summary>True when nothing gets from the one to the other.</summary>
    public Func<int, int, bool> Cut { get; set; } = (_, _) => false;

    /// <summary>True when SWIM tells the one that the other joined, as it does not if that one was dead when the first one's process started.</summary>
    public Func<int, int, bool> Hears { get; init; } = (_, _) => true;

    public Member this[int index] => _nodes[index];

    public static HostPort AddressOf(int index) => new($"10.0.0.{index + 1}", 7002);

    /// <summary>Node ids grow with the index.</summary>
    public static NodeId IdOf(int index) => new(0x1000, (ulong)index + 1);

    /// <summary>Founds a node of its own, or (not <paramref name="bootstrap"/>) one that waits.</summary>
    public Member Start(bool bootstrap = true)
    {
        var index = _nodes.Count;
        var identity = new Identity(IdOf(index), 1, "test", ClusterId.None, 0, null);
        _nodes.Add(Create(index, new ControlRestore(identity, null, null), bootstrap));
        Run(TimeSpan.FromMilliseconds(50));
        return _nodes[index];
    }

    /// <summary>A second process of a node, on what the first one wrote but for its copy of the topology.</summary>
    public Member RestartWithoutTopology(int index) => _nodes[index] = Create(index, LogOf(index), bootstrap: true);

    /// <summary>A second process of a node, whose directory gives it this boot epoch.</summary>
    public void Restart(int index, uint bootEpoch, long startedAtMs)
    {
        var restore = StoredBy(index, _ => true);
        restore = restore with { Identity = restore.Identity with { BootEpoch = bootEpoch } };
        var performed = _nodes[index].Performed;
        _nodes[index] = Create(index, restore, bootstrap: true, startedAtMs);
        _nodes[index].Performed.InsertRange(0, performed);
        Run(TimeSpan.FromSeconds(5));
    }

    /// <summary>What the next process of a node finds after a crash that lost its copy of the topology.</summary>
    public ControlRestore LogOf(int index) => StoredBy(index, effect => effect is not ControlEffect.SaveTopology);

    /// <summary>A cluster of this many, grown one by one, every member alive to every other.</summary>
    public static ControlBench Of(int nodes, ControlConfig? config = null) => new ControlBench(config).Grow(nodes);

    /// <summary>As <see cref="Of"/>, from nothing.</summary>
    public ControlBench Grow(int nodes)
    {
        for (var i = 0; i < nodes; i++)
        {
            Start();
        }

        for (var i = 1; i < nodes; i++)
        {
            Await(Meet(i, 0), i);
        }

        Run(TimeSpan.FromSeconds(5));
        return this;
    }

    public ulong Meet(int node, int other)
    {
        var identity = _nodes[other].Core.Identity;
        var peer = new MeetPeer(identity.Node, identity.Cluster, identity.ClusterName, 1, 0, AddressOf(other));
        return Ask(node, token => new ControlInput.Meet(token, peer));
    }

    public ulong Propose(int node, Func<RequestId, TopologyCommand> build) =>
        Ask(node, token => new ControlInput.Propose(token, build));

    /// <summary>Runs until the answer is there, at most 30 virtual seconds.</summary>
    public CommandResult Await(ulong token, int node)
    {
        for (var end = Now + TimeSpan.FromSeconds(30); Now < end && !_nodes[node].Answers.ContainsKey(token);)
        {
            Run(Step);
        }

        return _nodes[node].Answers[token];
    }

    public void Deliver(int to, int from, ClusterId cluster, ControlMessage message) =>
        Handle(to, new ControlInput.Peer(new PeerIdentity(IdOf(from), cluster, AddressOf(from)), message));

    public void Handle(int node, ControlInput input)
    {
        var effects = new List<ControlEffect>();
        _nodes[node].Core.Handle(Now, input, effects);
        _nodes[node].Core.Tick(Now, effects);
        Perform(_nodes[node], effects);
    }

    public void Run(TimeSpan duration)
    {
        for (var end = Now + duration; Now < end; Now += Step)
        {
            for (var left = _wire.Count; left > 0; left--)
            {
                var (to, input) = _wire.Dequeue();
                Handle(to, input);
            }

            foreach (var node in _nodes.Where(node => node.Core.Deadline <= Now).ToList())
            {
                var effects = new List<ControlEffect>();
                node.Core.Tick(Now, effects);
                Perform(node, effects);
            }
        }
    }

    private ControlRestore StoredBy(int index, Func<ControlEffect, bool> isKept)
    {
        var (disk, random) = (new MemoryDisk(), new Prng(1));
        using var store = ((ControlOpenResult.Opened)ControlStore.Open(disk, "test", random)).Store;
        foreach (var effect in _nodes[index].Performed.Where(isKept))
        {
            store.Perform(effect);
        }

        return ((ControlOpenResult.Opened)ControlStore.Open(disk, "test", random)).Restore;
    }

    private Member Create(int index, ControlRestore restore, bool bootstrap, long? startedAtMs = null)
    {
        var endpoints = new NodeEndpoints(AddressOf(index).Host, RespPort: 7000, RpcPort: 7002, SwimPort: 7003);
        var settings = (config ?? new ControlConfig()) with { Bootstrap = bootstrap };
        settings = settings with { StartedAtMs = startedAtMs ?? settings.StartedAtMs };
        return new Member(index, new ControlNode(settings, restore, endpoints, "", new Prng((ulong)index + 7), Now));
    }

    private ulong Ask(int node, Func<ulong, ControlInput> build)
    {
        var token = ++_lastToken;
        Handle(node, build(token));
        return token;
    }

    private void Perform(Member node, List<ControlEffect> effects)
    {
        foreach (var effect in effects)
        {
            node.Performed.Add(effect);
            switch (effect)
            {
                case ControlEffect.Send send when _nodes.Find(n => AddressOf(n.Index) == send.To) is { } to && !Cut(node.Index, to.Index):
                    var writer = new ByteWriter();
                    ControlCodec.Write(writer, send.Message);
                    var from = new PeerIdentity(node.Core.Identity.Node, send.Cluster, AddressOf(node.Index));
                    _wire.Enqueue((to.Index, new ControlInput.Peer(from, ControlCodec.Read(writer.Written)!)));
                    break;
                case ControlEffect.Fence { On: true }:
                    _wire.Enqueue((node.Index, new ControlInput.Fenced(node.Keys)));
                    break;
                case ControlEffect.Answer answer:
                    node.Answers.Add(answer.Token, answer.Result);
                    break;
                case ControlEffect.Rebase rebase:
                    TellHealth(node, rebase);
                    break;
                case ControlEffect.Lease lease:
                    node.Lease = (lease.Epoch, lease.Until);
                    break;
                case ControlEffect.Publish { Topology: var topology } when topology.ShardOf(node.Core.Identity.Node) is { IsElecting: true } shard && !node.IsSilent:
                    _wire.Enqueue((node.Index, new ControlInput.LogFenced(topology.ClusterId, shard.Epoch, node.Position)));
                    break;
            }
        }
    }

    /// <summary>SWIM's part: who joins through seeds is soon alive to all, and they to it.</summary>
    private void TellHealth(Member node, ControlEffect.Rebase rebase)
    {
        foreach (var seed in rebase.Seeds)
        {
            var other = _nodes.Find(n => AddressOf(n.Index).Host == seed.Host)!;
            Tell(other.Index, node.Index, rebase.Self);
            Tell(node.Index, other.Index, other.Core.Identity.Node);
        }

        void Tell(int who, int joined, NodeId id)
        {
            if (Hears(who, joined))
            {
                _wire.Enqueue((who, new ControlInput.Health(id, PeerHealth.Alive)));
            }
        }
    }

    internal sealed class Member(int index, ControlNode core)
    {
        public int Index { get; } = index;

        public ControlNode Core { get; } = core;

        public long Keys { get; set; }

        /// <summary>Where its log ends, as it tells when it is fenced.</summary>
        public LogPosition Position { get; set; } = new(0, 0, IsUsable: true);

        /// <summary>It says nothing of its log.</summary>
        public bool IsSilent { get; set; }

        /// <summary>The lease it was given last.</summary>
        public (ulong Epoch, TimeSpan Until) Lease { get; set; }

        public List<ControlEffect> Performed { get; } = [];

        public Dictionary<ulong, CommandResult> Answers { get; } = [];

        public IEnumerable<ControlMessage> Sent => Performed.OfType<ControlEffect.Send>().Select(send => send.Message);
    }
}
