using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>Runs anti-entropy repair of a node's ranges on the production schedule, and requests the node's promotion
/// for ranges where it has caught up.</summary>
internal sealed class ClaimComparisons(SimulatedNode node, Simulation world, Prng random)
{
    private const int MaxAtOnce = 2;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<ulong, SetDigest> _given = []; // by range; looked up, never walked
    private SyncPlan _plan = new(random);
    private ClusterMap? _planned;
    private int _underWay;
    private bool _isGiving;

    private RangeTrees Trees => node.Claims.Store.Ranges;

    private bool CopiesInBulk => FeatureLevel.Of(node.Control.Topology) >= FeatureLevel.RangeCopies;

    public void Start()
    {
        (_plan, _planned, _underWay, _isGiving) = (new SyncPlan(random) { IsOneNodeAtATime = true }, null, 0, false);
        _given.Clear();
        node.Claims.After(Tick * random.Fraction(), Turn);
    }

    /// <summary>True if the node owns no range and has handed all its records to their owners.</summary>
    public bool HasGivenAll => node.Claims.Map.Ranges.Ranges.All(range => !range.IsOwnedBy(node.Identity.Node)
        && Trees.SizeOf(range.Id) is { } size && (size.Records == 0 || _given.GetValueOrDefault(range.Id) == size.Root));

    /// <summary>Makes all repairs due now.</summary>
    public void Hurry() => _plan.Hurry(NodeId.None, node.Clock.Now);

    private void Turn()
    {
        node.Claims.After(Tick, Turn);
        var map = node.Claims.Map;
        Trees.Follow(map.Ranges);
        Trees.Build();
        if (map != _planned)
        {
            _plan.Update(RangeTargets.Of(_planned = map), node.Clock.Now);
        }

        Begin(map);
        Give(map);
    }

    private void Begin(ClusterMap map)
    {
        while (_underWay < MaxAtOnce && _plan.Begin(node.Clock.Now) is { } pair)
        {
            _underWay++;
            var range = map.Ranges.Find(pair.Set);
            var set = range is null ? RangeTrees.Bodiless : new SetName(range.Id, range.Generation);
            var isCatchingUp = range?.IsServedBy(map.Self) == false && range.IsServedBy(pair.Node);
            var source = isCatchingUp && map.Find(pair.Node) is { } peer ? world.NodeAt(peer.Rpc.Host) : null;
            var check = source is null ? null : world.Claims.Oracle.BeginCopy(source, node, range!, map.Ranges);
            Compare(new SyncSession(set) { CopiesInBulk = CopiesInBulk }, map.Find(pair.Node), report =>
            {
                _underWay--;
                world.Note("claim", node.Index, -1, pair.Set, $"compared range {pair.Set}: {report}");
                if (isCatchingUp && world.Sabotage.HasClaims(node, ClaimRefill.HasAll(report)))
                {
                    check?.Invoke();
                    world.Workload.Propose(
                        node, "RangeCaughtUp",
                        id => new TopologyCommand.RangeCaughtUp(id, set.Id, set.Generation, map.Self));
                }

                _plan.End(pair, report.IsComplete, node.Clock.Now);
            });
        }
    }

    /// <summary>Sends an owner the local records of a range that this node does not own.</summary>
    private void Give(ClusterMap map)
    {
        foreach (var range in map.Ranges.Ranges.Where(range => !_isGiving && range.Owners.Count > 0 && !range.IsOwnedBy(map.Self)))
        {
            if (Trees.SizeOf(range.Id) is { Records: > 0 } size && !(_given.TryGetValue(range.Id, out var root) && root == size.Root)
                && map.OwnersOf(range).FirstOrDefault(owner => owner.IsAlive) is { } owner)
            {
                _isGiving = true;
                var set = new SetName(range.Id, range.Generation);
                Compare(new SyncSession(set, givesOnly: true) { CopiesInBulk = CopiesInBulk }, owner, report =>
                {
                    _isGiving = false;
                    if (report.Failure is null)
                    {
                        _given[range.Id] = size.Root;
                    }
                });
            }
        }
    }

    private void Compare(SyncSession session, ClusterPeer? with, Action<SyncReport> done)
    {
        if (with is null || world.NodeAt(with.Rpc.Host) is not { } peer)
        {
            done(new SyncReport { Failure = "There is no such member." });
            return;
        }

        Continue();

        void Continue()
        {
            if (session.Next() is not { } step)
            {
                world.Counts.Add(SimulationCounts.Progress.ClaimsCompared);
                world.Counts.Add(SimulationCounts.Progress.ClaimsMoved, session.Report.RecordsReceived + session.Report.RecordsSent);
                done(session.Report);
            }
            else if (step.Side == SyncSide.Local)
            {
                node.Claims.Answer(step.Request, keptFor: default, Take);
            }
            else
            {
                node.Claims.Ask(peer, step.Request, Take);
            }
        }

        void Take(SyncAnswer answer)
        {
            session.Handle(answer);
            Continue();
        }
    }
}
