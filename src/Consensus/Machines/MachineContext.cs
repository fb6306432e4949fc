using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>What the parts of a <see cref="MachineNode"/> share, and how they reach other nodes.</summary>
internal sealed class MachineContext(MachineConfig config, MachineStart start, HostPort address, RaftNode raft)
{
    /// <summary>Gossip and the replicated state may be behind a node's move, so its own word counts first.</summary>
    private static readonly TimeSpan HeardFor = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<ulong, (HostPort Address, TimeSpan At)> _heard = [];

    public MachineConfig Config => config;

    public MachineIdentity Identity { get; private set; } = start.Identity;

    public ulong Id => Identity.Node.Low;

    public HostPort Address => address;

    public RaftFiles Files { get; } = start.Files;

    /// <summary>Includes every committed entry, however far behind the state machine is.</summary>
    public ReplicatedState State { get; set; } = start.State;

    public OutcomeCheck Outcomes { get; } = new();

    /// <summary>Why the state machine cannot serve requests; null if it can.</summary>
    public string? Trouble { get; set; }

    /// <summary>If false, requests wait.</summary>
    public bool TakesRequests => State.Stage != GroupStage.Forming && Outcomes.Difference is null;

    public RaftNode Raft { get; set; } = raft;

    public bool IsLeader => Raft.Role == Role.Leader;

    /// <summary>This node in the state that it has applied; null if it is no member there.</summary>
    public Session? Self => State.Members.GetValueOrDefault(Id);

    /// <summary>The other live nodes, according to gossip.</summary>
    public SortedDictionary<ulong, HostPort> Peers { get; } = [];

    /// <summary>Those of the peers that run release 0.3.0. Their messages are dropped.</summary>
    public SortedSet<ulong> RefusedPeers { get; } = [];

    public TimeSpan Now { get; set; }

    public List<MachineEffect> Effects { get; set; } = [];

    /// <summary>The end of every request's wait that begins now.</summary>
    public TimeSpan RequestDeadline => Now + config.RequestTimeout;

    /// <summary>Why a request has probably timed out.</summary>
    public string Obstacle => Problem ?? "the leader did not answer";

    /// <summary>Why this node cannot serve requests; null if it can.</summary>
    public string? Problem =>
        Raft.LeaderId == 0 && RefusedPeers.Count > 0 ? RefusalOf(RefusedPeers.Min)
        : Identity is { Group.IsNone: true, Pledge.Candidate: not 0 and var founder }
            ? $"this node waits for the node that it elected to found the group, at {AddressOf(founder)}"
        : Identity.Group.IsNone ? $"this node is in no group yet, and sees {Peers.Count} others. "
            + (config.MayFound ? $"Founding one takes {config.Voters} nodes" : "It may not found one")
        : Raft.LeaderId == 0 ? "there is no leader; a majority of the voters must be reachable"
        : Self is null ? "this node is not a member of its group"
        : State.Stage == GroupStage.Forming
            ? $"the imported group has {Raft.Configuration.Incoming.Count} of {config.Voters} voters. "
                + "Start the others with empty directories"
        : Trouble;

    private IEnumerable<ulong> Others => Peers.Keys.Union(State.Members.Keys).Union(_heard.Keys).Where(id => id != Id);

    public void Save(MachineIdentity changed) => Effects.Add(new MachineEffect.SaveIdentity(Identity = changed));

    public void Note(string text, bool isWarning = false) => Effects.Add(new MachineEffect.Note(text, isWarning));

    public void Answer(object token, Outcome outcome) => Effects.Add(new MachineEffect.Answer(token, outcome));

    public void Release(Snapshot? snapshot)
    {
        if (snapshot is not null)
        {
            Effects.Add(new MachineEffect.Release(snapshot.File!));
        }
    }

    /// <summary>Whether a wait has lasted long enough to make this node unhealthy.</summary>
    public bool IsOverdue(TimeSpan since) =>
        Now - since >= LongestStall || Now - since >= config.RequestTimeout / 2;

    public bool IsStopping(ulong id) => State.Members.GetValueOrDefault(id)?.Profile is { IsStopping: true };

    public string RefusalOf(ulong peer) =>
        $"{AddressOf(peer)} has Trefoil.Hosting 0.3.0. Stop all processes, and start them with this release";

    public void Heard(ulong id, HostPort at) => _heard[id] = (at, Now);

    public void ForgetOldAddresses()
    {
        foreach (var (id, _) in _heard.Where(each => Now - each.Value.At > HeardFor).ToList())
        {
            _heard.Remove(id);
        }
    }

    public IEnumerable<ulong> NodesAt(HostPort at) => Others.Where(id => AddressOf(id) == at);

    public HostPort? AddressOf(ulong id) =>
        id == Id ? address
        : _heard.TryGetValue(id, out var heard) ? heard.Address
        : Peers.TryGetValue(id, out var gossiped) ? gossiped
        : State.Members.GetValueOrDefault(id)?.Address;

    public void Send(ulong to, MachineMessage message)
    {
        if (AddressOf(to) is { } at && at != address)
        {
            Effects.Add(new MachineEffect.Send(at, Identity.Group, message));
        }
    }

    public void Broadcast(MachineMessage message)
    {
        foreach (var id in Others)
        {
            Send(id, message);
        }
    }
}
