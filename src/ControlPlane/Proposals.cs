using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Keeps this node's proposals until it has applied them, and resends them under the same id.</summary>
internal sealed class Proposals(
    LocalMember local, MemberDirectory members, RaftGroup group, VoterChanges voters, LeaseGranter leases,
    PairedSettings paired)
{
    private readonly List<Pending> _pending = [];

    // Leader only: requests in its log and not applied yet. Membership tests only, so its order never shows.
    private readonly HashSet<RequestId> _inFlight = [];

    public bool IsEmpty => _pending.Count == 0;

    public bool IsFull => _pending.Count >= local.Config.MaxPending;

    public bool Has<T>(Func<T, bool>? same = null)
        where T : TopologyCommand => _pending.Exists(p => p.Command is T command && same?.Invoke(command) != false);

    /// <summary>Proposes for a caller on this node, who is answered under the input's token.</summary>
    public void Propose(ControlInput.Propose input)
    {
        if (local.Cluster.IsNone)
        {
            local.Refuse(input.Token, "CLUSTERDOWN This node is in no cluster yet");
        }
        else if (IsFull)
        {
            local.Refuse(input.Token, "ERR Too many topology changes in flight, try again");
        }
        else
        {
            StartFor(input.Token, input.Build(local.NextRequest()));
        }
    }

    /// <summary>Proposes a command of the control plane's own. After a timeout its result is a refusal.</summary>
    public void Propose(TopologyCommand command, TimeSpan? timeout = null, Action<CommandResult>? then = null) =>
        Start(new Pending(command, local.Now + (timeout ?? TimeoutOf(command)), Token: null, then));

    public void ProposeForPeer(PeerIdentity from, ControlMessage.Propose propose)
    {
        if (!group.IsLeader)
        {
            local.Send(from.Address, new ControlMessage.NotLeader(propose.Request, group.Leader()));
        }
        else if (TopologyCommandCodec.TryDecode(propose.Command, out var command) && command.Request == propose.Request)
        {
            AppendAsLeader(command, propose.Command);
        }
    }

    public void AppendAsLeader(TopologyCommand command, byte[] bytes)
    {
        if (!_inFlight.Contains(command.Request) && !voters.HoldsBack(command) && !leases.HoldsBack(command)
            && group.Node!.Propose(bytes).IsAccepted)
        {
            _inFlight.Add(command.Request);
        }
    }

    public void FollowHint(ControlMessage.NotLeader other)
    {
        if (Find(other.Request) is not { } pending || other.Leader.IsNone || other.Leader == local.Id)
        {
            return;
        }

        group.LeaderHint = other.Leader;
        if (local.Topology.Find(other.Leader) is { } leader && pending.Hints++ < 3)
        {
            local.Send(members.AddressOf(leader), MessageOf(pending));
        }
    }

    public void Retry()
    {
        foreach (var pending in _pending.ToArray())
        {
            if (local.Now >= pending.Deadline)
            {
                Conclude(pending, new CommandResult.Refused(Refusals.OutcomeUnknown));
            }
            else if (local.Now >= pending.NextSend)
            {
                pending.Hints = 0;
                Submit(pending);
            }
        }
    }

    public void ResendAll() => Array.ForEach([.. _pending], Submit);

    public void OnApplied(RequestId request, CommandResult result)
    {
        _inFlight.Remove(request);
        if (Find(request) is { } pending)
        {
            Conclude(pending, result);
        }
    }

    /// <summary>A whole topology was installed: concludes the requests that it already contains.</summary>
    public void OnTopologyReplaced()
    {
        foreach (var pending in _pending.ToArray())
        {
            if (local.Machine.TryGetResult(pending.Command.Request, out var result))
            {
                Conclude(pending, result);
            }
        }
    }

    public void OnLeadershipChanged() => _inFlight.Clear();

    /// <summary>Drops all proposals and refuses the callers that wait.</summary>
    public void Abandon(string error)
    {
        foreach (var token in _pending.Select(pending => pending.Token).OfType<ulong>())
        {
            local.Refuse(token, error);
        }

        _pending.Clear();
    }

    private TimeSpan TimeoutOf(TopologyCommand command) =>
        command is TopologyCommand.RemoveNode ? local.Config.RemovalTimeout : local.Config.ProposalTimeout;

    private Pending? Find(RequestId request) => _pending.Find(pending => pending.Command.Request == request);

    private ControlMessage.Propose MessageOf(Pending pending) =>
        new(pending.Command.Request, pending.Bytes, local.Topology.Version);

    private void StartFor(ulong token, TopologyCommand command)
    {
        var partner = paired.PartnerFor(command);
        if (partner is { } other && !members.IsAlive(other))
        {
            local.Refuse(token, PairedSettings.PartnerDown);
            return;
        }

        Start(new Pending(command, local.Now + TimeoutOf(command), token, Then: null) { Partner = partner });
    }

    private void Start(Pending pending)
    {
        _pending.Add(pending);
        Submit(pending);
    }

    /// <summary>Hands the proposal to the leader; without one it waits for the next retry.</summary>
    private void Submit(Pending pending)
    {
        pending.NextSend = local.Now + local.Config.ProposalRetry;
        if (group.IsLeader)
        {
            AppendAsLeader(pending.Command, pending.Bytes);
        }
        else
        {
            group.SendToLeader(MessageOf(pending));
        }
    }

    private void Conclude(Pending pending, CommandResult result)
    {
        _pending.Remove(pending);
        pending.Then?.Invoke(result);
        if (pending is { Token: { } held, Partner: { } partner } && result is CommandResult.Done)
        {
            paired.Hold(held, result, partner, pending.Deadline);
        }
        else if (pending.Token is { } token)
        {
            local.Answer(token, result);
        }
    }

    private sealed record Pending(TopologyCommand Command, TimeSpan Deadline, ulong? Token, Action<CommandResult>? Then)
    {
        public byte[] Bytes { get; } = TopologyCommandCodec.Encode(Command);

        /// <summary>The node that must have saved the change before the caller is answered.</summary>
        public NodeId? Partner { get; init; }

        public TimeSpan NextSend { get; set; }

        public int Hints { get; set; }
    }
}
