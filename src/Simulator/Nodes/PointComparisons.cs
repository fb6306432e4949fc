using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator.Nodes;

/// <summary>Anti-entropy repair: drives <see cref="ShardComparisons"/> as <c>ShardSyncer</c> does.</summary>
internal sealed class PointComparisons(SimulatedNode node, Simulation world, Prng random)
{
    private ShardComparisons _comparisons = new(random, new(new Prng(0)), _ => false); // until the start
    private ShardContents? _contents;
    private ShardRouter? _followed;
    private long _rules;

    public CopyProgress? Progress => _comparisons.Round.Progress;

    public void Start()
    {
        _comparisons = new(random, node.Points.Barriers.Round, peer => world.Nodes[world.Points.Map.NodeOf(peer)].Up);
        _contents = new ShardContents(node.Points.Store);
    }

    public void Turn()
    {
        var now = node.Clock.Now;
        var map = _followed = node.Points.Map;
        node.Points.Barriers.Wake();
        _comparisons.Round.Observe(lacksRoom: false, now);
        if (node.Points.Schema is not null && _rules != node.Points.Store.Rules)
        {
            _rules = node.Points.Store.Rules;
            _comparisons.Forget();
        }

        _comparisons.Follow(map, now);
        while (_comparisons.Round.Promotions.Next(now) is { } range)
        {
            world.Workload.Propose(
                node, "RangeCaughtUp", id =>
                    new TopologyCommand.RangeCaughtUp(id, range.Id, range.Generation, map.Self));
        }

        while (_comparisons.Begin(now, node.Points.Clock.Read()) is { } comparison)
        {
            if (comparison.IsForBarriers && node.Points.Schema is { } schema)
            {
                schema.Exchange(comparison.Peer, _ => Continue(comparison));
            }
            else
            {
                Continue(comparison);
            }
        }
    }

    /// <summary>Makes a repair with every peer due now.</summary>
    public void Repair() => _comparisons.Round.CompareAll(node.Clock.Now);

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
        var outcomes = world.Sabotage.Concludes(node, _comparisons.Finish(comparison, node.Clock.Now));
        node.Points.Barriers.Wake();
        var report = comparison.Session.Report;
        world.Note("points", node.Index, world.Points.Map.NodeOf(comparison.Peer.Id), (ulong)report.Batches,
            $"compared: {report.Differing} shards differ, {report.Batches} batches came, {report.Failure}");
        world.Counts.Add(SimulationCounts.Progress.PointsCompared, report.Failure is null ? 1 : 0);
        world.Counts.Add(SimulationCounts.Progress.PointsDiffered, report.Differing > 0 ? 1 : 0);
        world.Counts.Add(SimulationCounts.Progress.PointsMoved, report.Batches);
        foreach (var (shard, digest) in outcomes.Cast<ShardOutcome.LetGo>())
        {
            node.Points.LetGo(_followed!.Shards[shard], digest);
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
