using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;

namespace Trefoil.Simulator.Nodes;

/// <summary>Runs the sessions and proposals of a <see cref="ClaimRepair"/> on virtual time.</summary>
internal sealed class ClaimComparisons(SimulatedNode node, Simulation world, Prng random)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(200);

    private ClaimRepair _repair = null!;

    public CopyProgress? Progress => _repair.Round.Progress;

    /// <summary>True if the node owns no range and has handed all its records to their owners.</summary>
    public bool HasGivenAll =>
        node.Claims.Map is { Ownership.Owned: [] } map && _repair.HandedOffBy == map.RangesVersion;

    private TimeSpan Now => node.Clock.Now;

    public void Start()
    {
        _repair = new(node.Claims.Barriers.Round, random);
        node.Claims.After(Tick * random.Fraction(), Turn);
    }

    /// <summary>Makes all repairs due now.</summary>
    public void Hurry() => _repair.Round.CompareAll(Now);

    private void Turn()
    {
        node.Claims.After(Tick, Turn);
        var (map, trees) = (node.Claims.Map, node.Claims.Store.Ranges);
        trees.Follow(map.Ranges);
        trees.Build();
        node.Claims.Barriers.Wake();
        _repair.Round.Observe(lacksRoom: false, Now);
        var strays = ClaimRepair.StraysIn(trees, map);
        _repair.Follow(map, strays, Now);
        foreach (var drop in StrayScan.Drops(node.Claims.Store, map.Ranges, strays.FindAll(_repair.MayDrop)))
        {
            node.Claims.Drop(drop);
        }

        while (_repair.Round.Promotions.Next(Now) is { } range)
        {
            world.Workload.Propose(
                node, "RangeCaughtUp", id =>
                    new TopologyCommand.RangeCaughtUp(id, range.Id, range.Generation, map.Self));
        }

        Begin();
    }

    private void Begin()
    {
        while (_repair.Begin(Now) is { } comparison)
        {
            if (world.NodeAt(comparison.Peer.Rpc.Host) is { } peer)
            {
                Compare(comparison, peer);
            }
            else
            {
                _repair.End(comparison, new SyncReport { Failure = "There is no such member." }, Now);
            }
        }
    }

    private void Compare(ClaimComparison comparison, SimulatedNode peer)
    {
        var (map, target) = (node.Claims.Map, comparison.Job.Target);
        var learned = target.Ranges.FirstOrDefault(
            range => !target.IsHandoff && !range.IsServedBy(map.Self) && range.IsServedBy(comparison.Peer.Id));
        var checkCopy = learned is null ? null : world.Claims.Oracle.BeginCopy(peer, node, learned, map.Ranges);
        var session = new SyncSession(comparison.Set, givesOnly: target.IsHandoff)
        {
            CopiesInBulk = true,
            AsksBySums = true,
            Settles = comparison.Settles,
            Addressee = target.IsHandoff ? comparison.Peer.Id : NodeId.None,
        };
        Continue();

        void Continue()
        {
            if (session.Next() is not { } step)
            {
                End(comparison, session.Report, checkCopy);
            }
            else if (step.MayPause && _repair.Round.MayPause(Now))
            {
                node.Claims.After(DifferingLeaves.Pause, () => node.Claims.Answer(step.Request, keptFor: default, Take));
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
            var before = session.Report;
            session.Handle(answer);
            _repair.Advance(comparison, before, session.Report);
            Continue();
        }
    }

    private void End(ClaimComparison comparison, SyncReport report, Action? checkCopy)
    {
        world.Counts.Add(SimulationCounts.Progress.ClaimsCompared);
        world.Counts.Add(SimulationCounts.Progress.ClaimsMoved, report.RecordsReceived + report.RecordsSent);
        world.Note("claim", node.Index, -1, comparison.Set.Id, $"compared range {comparison.Set.Id}: {report}");
        if (world.Sabotage.HasClaims(node, ClaimRepair.HasAll(report)))
        {
            checkCopy?.Invoke();
        }

        _repair.End(comparison, report, Now);
        node.Claims.Barriers.Wake();
        if (_repair.Round.IsUrgent)
        {
            node.Claims.After(TimeSpan.Zero, Begin);
        }
    }
}
