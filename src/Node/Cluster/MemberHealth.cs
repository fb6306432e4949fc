using Microsoft.Extensions.Logging;
using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.Hosting.Gossip;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;

namespace Trefoil.Node.Cluster;

/// <summary>Forwards SWIM events to the log, the control plane and the clients' view of the cluster.</summary>
internal sealed class MemberHealth(ILogger log, ConsensusClusterSource source, TimeProvider time, string clusterName)
{
    private readonly Lock _gate = new();
    private readonly List<ControlInput> _early = [];
    private Action<ControlInput>? _control;

    /// <summary>Also passes on the events so far: SWIM starts first, and reports a live member only once.</summary>
    public void Attach(Action<ControlInput> control)
    {
        lock (_gate)
        {
            _control = control;
            _early.ForEach(control);
            _early.Clear();
        }
    }

    /// <summary>Lets the cluster source query each member's last contact time.</summary>
    public void Watch(SwimDriver swim) => source.WatchContacts(id => ContactOf(swim, id));

    /// <summary>Handles one event on the SWIM thread.</summary>
    public void Notice(SwimEvent news)
    {
        switch (news)
        {
            case SwimEvent.Joined joined:
                Tell("joined", joined.Member, PeerHealth.Alive, NodeLiveness.Alive);
                break;
            case SwimEvent.AliveAgain alive:
                Tell("alive again", alive.Member, PeerHealth.Alive, NodeLiveness.Alive);
                break;
            case SwimEvent.Suspected suspected:
                Tell("suspected", suspected.Member, PeerHealth.Suspect, NodeLiveness.Suspect);
                break;
            case SwimEvent.Failed failed:
                Tell("failed", failed.Member, PeerHealth.Dead, NodeLiveness.Dead);
                break;
            case SwimEvent.Left left:
                Tell("left", left.Member, PeerHealth.Dead, NodeLiveness.Dead);
                break;
            case SwimEvent.VersionSeen seen:
                Post(new ControlInput.VersionSeen(seen.Id, seen.Version));
                break;
            case SwimEvent.ForeignCluster foreign when foreign.Name != clusterName:
                NodeLog.ForeignCluster(log, foreign.From.ToString(), foreign.Name);
                break;
        }
    }

    private void Post(ControlInput input)
    {
        lock (_gate)
        {
            (_control ?? _early.Add)(input);
        }
    }

    private void Tell(string what, Member member, PeerHealth health, NodeLiveness liveness)
    {
        if (member.Id == source.Self)
        {
            return;
        }

        // Gossip meets every member anew at each start. The timeline logs those that really join.
        var level = what == "joined" ? LogLevel.Debug : LogLevel.Information;
        var (id, address) = (member.Id.ToString(), member.Address.ToString());
        NodeLog.Member(log, level, what, id, address);
        Post(new ControlInput.Health(member.Id, health));
        source.HasLeft[member.Id] = what == "left";
        source.SetHealth(member.Id, liveness);
    }

    /// <summary>Ping and pong times as in CLUSTER NODES: Unix milliseconds, or 0 if there is none.</summary>
    private (long PingSentMs, long PongReceivedMs) ContactOf(SwimDriver swim, NodeId id)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var contact in swim.Snapshot.Contacts)
        {
            if (contact.Id == id)
            {
                var waiting = contact.PingSent > (contact.AckReceived ?? TimeSpan.MinValue);
                return (waiting ? At(contact.PingSent) : 0, At(contact.AckReceived));
            }
        }

        return (0, 0);

        long At(TimeSpan? when) => when is { } then ? now - (long)(swim.Elapsed - then).TotalMilliseconds : 0;
    }
}
