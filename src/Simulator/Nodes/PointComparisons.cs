using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator.Nodes;

/// <summary>Anti-entropy repair: drives <see cref="ShardComparisons"/> as <c>ShardSyncer</c> does.</summary>
internal sealed class PointComparisons(SimulatedNode node, Simulation world, Prng random)
{
    private const int MaxAtOnce = 2;

    /// <summary>After a longer pause, peers may have considered this node dead and written without it.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    private ShardComparisons _comparisons = new(random);
    private ShardContents? _contents;
    private ShardRouter? _followed;
    private TimeSpan? _last;
    private int _underWay;

    public void Start()
    {
        _comparisons = new ShardComparisons(random) { UsesGroups = () => node.Points.Store.UsesGroups };
        (_contents, _last, _underWay) = (new ShardContents(node.Points.Store, node.Points.Map.Placement), null, 0);
    }

    public void Turn()
    {
        var now = node.Clock.Now;
        if (_last is not { } last || now - last > LongestPause)
        {
            _comparisons.Return(now);
        }

        (_last, _followed) = (now, node.Points.Map);
        _comparisons.Follow(_followed, now);
        while (_underWay < MaxAtOnce && _comparisons.Begin(now, node.Points.Clock.Read()) is { } comparison)
        {
            _underWay++;
            Continue(comparison);
        }
    }

    /// <summary>Makes a repair with every peer due now.</summary>
    public void Repair() => _comparisons.CompareAll(node.Clock.Now);

    private void Continue(ShardComparison comparison)
    {
        if (comparison.Session.Next() is not { } step)
        {
            End(comparison);
        }
        else if (step.Side == SyncSide.Local)
        {
            Answer(step.Request, Take);
        }
        else
        {
            node.Points.Ask<ShardAnswer>(
                comparison.Peer, SyncSizes.Of(step.Request), (peer, reply) => peer.Comparisons.Asked(node, step.Request, reply),
                answer => Take(answer ?? new ShardAnswer.Refused("There was no answer in time.")));
        }

        void Take(ShardAnswer answer)
        {
            comparison.Session.Handle(answer);
            _comparisons.Advance(comparison, node.Clock.Now);
            Continue(comparison);
        }
    }

    private void End(ShardComparison comparison)
    {
        _underWay--;
        var outcomes = world.Sabotage.Concludes(node, _comparisons.End(comparison, node.Clock.Now));
        var report = comparison.Session.Report;
        world.Note("points", node.Index, world.Points.Map.NodeOf(comparison.Peer.Id), (ulong)report.Batches,
            $"compared: {report.Differing} shards differ, {report.Batches} batches came, {report.Failure}");
        world.Counts.Add(SimulationCounts.Progress.PointsCompared, report.Failure is null ? 1 : 0);
        world.Counts.Add(SimulationCounts.Progress.PointsDiffered, report.Differing > 0 ? 1 : 0);
        world.Counts.Add(SimulationCounts.Progress.PointsMoved, report.Batches);
        foreach (var outcome in outcomes)
        {
            Act(outcome);
        }
    }

    private void Act(ShardOutcome outcome)
    {
        var self = node.Identity.Node;
        if (outcome is ShardOutcome.LetGo(var shard, var digest))
        {
            node.Points.LetGo(_followed!.Shards[shard], digest);
        }
        else if (outcome is ShardOutcome.CaughtUp(var joined) && node.Points.Map.Shards[joined].Joining.Contains(self))
        {
            var range = node.Control.Topology.TimeSeries.Of(joined)[0];
            world.Workload.Propose(
                node, "RangeCaughtUp", id => new TopologyCommand.RangeCaughtUp(id, range.Id, range.Generation, self));
        }
    }

    private void Asked(SimulatedNode by, ShardRequest request, Action<ShardAnswer> answered)
    {
        if (request is ShardRequest.GetDigests)
        {
            _comparisons.Asked(world.Points.Map.IdOf(by), node.Clock.Now);
        }

        Answer(request, answered);
    }

    private void Answer(ShardRequest request, Action<ShardAnswer> answered)
    {
        if (request is ShardRequest.StorePoints points)
        {
            node.Points.Take(ShardMessages.Write(points, PlacementCodec.Describe(node.Points.Map.Placement)), stored => answered(ShardMessages.Read(stored)));
            return;
        }

        answered(world.Sabotage.Compares(request, _contents!.Answer(request, CancellationToken.None)));
    }
}
