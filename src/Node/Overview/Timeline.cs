using Trefoil.Admin.Snapshots;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node.Overview;

/// <summary>A node's local view of the cluster at one time, in Unix milliseconds.</summary>
/// <remarks><c>Absent</c> has the members that are suspect, dead or left.</remarks>
internal sealed record Moment(long Time, NodeId Self, Topology Topology, IReadOnlyDictionary<NodeId, string> Absent)
{
    /// <summary>Identifies this node while it is not in a topology.</summary>
    public HostPort Address { get; init; }

    public NodeId Leader { get; init; }

    public bool HasMajority { get; init; } = true;

    public IReadOnlyList<string> Damage { get; init; } = [];

    public string StateOf(NodeId node) => Absent.GetValueOrDefault(Topology.MachineOf(node), "alive");

    public bool IsUp(NodeId node) => StateOf(node) is "alive" or "suspect";
}

/// <summary>Turns successive moments into events. Pure; one thread at a time.</summary>
internal sealed class Timeline
{
    public const int Capacity = 200;

    /// <summary>Ranges move a few at a time. Moves with shorter pauses than this are reported as one.</summary>
    private const long QuietMs = 5000;

    public const string Error = "error";
    private const string Info = "info";
    private const string Warning = "warning";

    private readonly Dictionary<RangeKind, (long LastSeen, int Done)> _copying = [];
    private Moment _before;
    private Moment _now;
    private NodeId _leader;
    private bool _lacksCopies;

    public Timeline(Moment first)
    {
        (_before, _now) = (first with { Damage = [] }, first);
        Tell(Info, first.Self, $"Node {Name(first.Self)} started. This timeline begins here.");
    }

    /// <summary>Newest first. Replaced as a whole, so any thread may read it.</summary>
    public IReadOnlyList<ClusterEvent> Events { get; private set; } = [];

    /// <summary>Gets each event after the first, as it is added.</summary>
    public Action<ClusterEvent>? Added { get; init; }

    public void Observe(Moment now)
    {
        _now = now;
        var topology = now.Topology;
        var isChanged = !ReferenceEquals(_before.Topology, topology);
        if (_before.Topology.ClusterId != topology.ClusterId || (_before.Topology.Machines.Count == 0 && topology.Machines.Count > 0))
        {
            (_leader, _lacksCopies) = (NodeId.None, false);
            _copying.Clear();
            Tell(Info, now.Self, $"Node {Name(now.Self)} "
                + (topology.Machines.Count > 1 ? $"joined the cluster, which has {topology.Machines.Count} nodes." : "began a new cluster."));
        }
        else if (isChanged)
        {
            Members();
            Shards();
            Migrations();
            Role();
        }

        Health();
        Ranges(isChanged && _before.Topology.ClusterId == topology.ClusterId);
        if (isChanged || !_before.Absent.SequenceEqual(now.Absent))
        {
            Copies();
        }

        _before = now;
    }

    private void Members()
    {
        var (old, current) = (_before.Topology, _now.Topology);
        if (current.IsRemoved() && !old.IsRemoved())
        {
            Tell(Warning, _now.Self, $"Node {Name(_now.Self)} was removed from the cluster.");
            return;
        }

        foreach (var node in current.Machines.Select(node => node.Id))
        {
            if (old.Find(node) is null)
            {
                Tell(Info, node, $"Node {Name(node)} joined.");
            }
            else if (current.IsDraining(node) && !old.IsDraining(node))
            {
                Tell(Info, node, $"Node {Name(node)} is being drained.");
            }
        }

        foreach (var node in old.Machines.Where(node => current.Find(node.Id) is null))
        {
            Tell(Info, node.Id, $"Node {Name(node.Id)} was removed.");
        }
    }

    private void Shards()
    {
        foreach (var shard in _now.Topology.Shards.Where(shard => _now.Topology.SlotCountOf(shard.Primary) > 0))
        {
            if (_before.Topology.FindShard(shard.Id) is not { } old)
            {
                continue;
            }

            if (old.Primary != shard.Primary)
            {
                Tell(Warning, shard.Primary, $"Failover from {Name(old.Primary)} to {Name(shard.Primary)}, "
                    + $"which now serves {Say.Slots(_now.Topology.SlotCountOf(shard.Primary))}.");
            }

            foreach (var replica in shard.ReplicaSet.Except(old.ReplicaSet).Where(node => node != shard.Primary))
            {
                Tell(Info, replica, $"Replica {Name(replica)} is in sync with {Name(shard.Primary)}.");
            }

            var members = _now.Topology.MembersOf(shard).Select(member => member.Id).Where(node => node != old.Primary);
            foreach (var replica in old.ReplicaSet.Except(shard.ReplicaSet).Intersect(members).Where(_now.IsUp))
            {
                Tell(Warning, replica, $"Replica {Name(replica)} is no longer in sync with {Name(shard.Primary)}.");
            }
        }
    }

    private void Migrations()
    {
        foreach (var move in _now.Topology.Migrations.Where(move => _before.Topology.FindMigration(move.Id)?.State != move.State))
        {
            var what = $"The migration of {Say.Slots(move.SlotCount)} from {Name(move.SourceNode)} to {Name(move.TargetNode)}";
            Tell(move.State == MigrationState.Aborted ? Warning : Info, move.TargetNode, move.State switch
            {
                MigrationState.Running => $"{what} started.",
                MigrationState.Completed => $"{what} finished.",
                _ => $"{what} was aborted{(move.Message.Length > 0 ? ": " : "")}{move.Message.TrimEnd('.')}.",
            });
        }
    }

    /// <summary>A standby's progress changes the topology every second, and is no event.</summary>
    private void Role()
    {
        var (old, role) = (ClusterRole.Of(_before.Topology), ClusterRole.Of(_now.Topology));
        if (role.Kind != old.Kind)
        {
            Tell(role.Kind == RoleKind.Sealed ? Warning : Info, NodeId.None, role.Kind switch
            {
                RoleKind.Active => "The cluster is now active, and takes writes.",
                RoleKind.Sealed => $"The cluster is now sealed for the cluster {role.Peer}, and takes no writes.",
                RoleKind.Copying =>
                    $"The cluster is now copying a backup of the cluster {role.Peer}, to be its standby.",
                _ => $"The cluster is now a standby of the cluster {role.Peer}, and takes no writes.",
            });
        }

        var hasStopped = role.Problem.Length > 0;
        if (hasStopped && role.Problem != old.Problem)
        {
            Tell(Error, NodeId.None, $"The follower has stopped: {Say.Printable(role.Problem).TrimEnd('.')}.");
        }
        else if (!hasStopped && old.Problem.Length > 0 && role.Follows)
        {
            Tell(Info, NodeId.None, "The follower has resumed.");
        }
    }

    private void Health()
    {
        foreach (var node in _now.Topology.Machines.Select(node => node.Id).Where(node => _before.StateOf(node) != _now.StateOf(node)))
        {
            var (severity, what) = _now.StateOf(node) switch
            {
                "suspect" => (Warning, "is suspected of being down"),
                "dead" => (Error, "is down"),
                "left" => (Warning, "shut down"),
                _ => (Info, _before.IsUp(node) ? "answers again" : "is back"),
            };
            Tell(severity, node, $"Node {Name(node)} {what}.");
        }

        if (_now.HasMajority != _before.HasMajority)
        {
            Tell(_now.HasMajority ? Info : Error, _now.Self, $"Node {Name(_now.Self)} "
                + (_now.HasMajority ? "reaches a majority of the Raft voters again." : "lost the majority of the Raft voters."));
        }

        if (_now.Leader != _leader && _now.Topology.Find(_now.Leader) is not null)
        {
            _leader = _now.Leader;
            Tell(Info, _leader, $"Node {Name(_leader)} is the Raft leader.");
        }

        foreach (var damage in _now.Damage.Except(_before.Damage))
        {
            Tell(Error, _now.Self, $"Node {Name(_now.Self)}: {damage}");
        }
    }

    private void Ranges(bool isChanged)
    {
        foreach (var kind in Enum.GetValues<RangeKind>())
        {
            var (old, map, isKnown) = (_before.Topology.MapOf(kind), _now.Topology.MapOf(kind), _copying.TryGetValue(kind, out var run));
            if (!isKnown && !isChanged)
            {
                continue;
            }

            var done = !isChanged || ReferenceEquals(old, map) ? 0 : old.Ranges
                .Join(map.Ranges, range => range.Id, range => range.Id,
                    (was, now) => now.Owners.Count(owner => owner.IsServing && !was.IsServedBy(owner.Node)))
                .Sum();
            if (done > 0 || map.Ranges.Any(range => range.Serving < range.Owners.Count))
            {
                _copying[kind] = (_now.Time, run.Done + done);
                if (!isKnown)
                {
                    Tell(Info, NodeId.None, $"Copying ranges of {ModelView.NameOf(kind)} to new owners started.");
                }
            }
            else if (isKnown && _now.Time - run.LastSeen >= QuietMs)
            {
                _copying.Remove(kind);
                var made = Say.Some(run.Done, "copy was", "copies were");
                Tell(Info, NodeId.None, $"Copying ranges of {ModelView.NameOf(kind)} finished: {made} made.", run.LastSeen);
            }
        }
    }

    private void Copies()
    {
        var models = ModelCopies.Of(_now.Topology, _now.IsUp, _now.HasMajority).Where(model => model.Ranges > 0).ToList();
        var lacked = _lacksCopies;
        _lacksCopies = models.Any(model => model.UnderReplicated > 0 || model.FewestCopies == 0);
        if (lacked && !_lacksCopies && models.Count > 0 && models.Min(model => model.FewestCopies) is > 1 and var fewest)
        {
            var least = models.Any(model => model.FewestCopies > fewest) ? "at least " : "";
            Tell(Info, NodeId.None, $"Replication is complete: all data has {least}{fewest} copies.");
        }
    }

    private string Name(NodeId id) => (_now.Topology.Find(id) ?? _before.Topology.Find(id)) is { Endpoints: var at }
        ? new HostPort(at.Host, at.RespPort).ToString()
        : id == _now.Self ? _now.Address.ToString() : NodeRecord.RespIdOf(id)[..8];

    private void Tell(string severity, NodeId node, string text, long? earlier = null)
    {
        var news = new ClusterEvent(earlier ?? _now.Time, severity, node.IsNone ? null : Name(node), text);
        var later = Events.TakeWhile(known => known.Time > earlier).ToList();
        Events = [.. later.Append(news).Concat(Events.Skip(later.Count)).Take(Capacity)];
        Added?.Invoke(news);
    }
}
