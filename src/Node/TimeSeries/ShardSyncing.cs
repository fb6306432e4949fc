using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Node.TimeSeries;

/// <summary>Compares the points of a node with those of the others that keep the same shards, and what all agree on with every node, where there are others.</summary>
internal sealed class ShardSyncing(ILogger log, TimeSeriesService service)
{
    /// <summary>Starts to compare databases, policies, types and deletions, and answers others that say something of them.</summary>
    /// <param name="peers">The others.</param>
    /// <param name="place">This node in its cluster.</param>
    /// <param name="map">Who there is, now.</param>
    /// <param name="observe">Takes in when others said something.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="stops">What is to be done at the end, last first.</param>
    public SchemaSyncer StartSchema(
        SchemaPeers peers, ClusterPlace place, Func<ShardRouter> map, Action<HybridTime> observe, TimeProvider time, Stack<Func<ValueTask>> stops)
    {
        var answers = new SchemaAnswers(service, observe, Tell);
        place.Calls.Add(new SchemaCalls(answers).Handlers);
        var syncer = new SchemaSyncer(map, answers, peers, Tell, NewPrng(), time, Tell);
        stops.Push(syncer.DisposeAsync);
        return syncer;
    }

    /// <summary>Starts to compare points, and answers others that do.</summary>
    /// <param name="config">For the cluster's secret.</param>
    /// <param name="place">This node in its cluster.</param>
    /// <param name="map">Who keeps what, now.</param>
    /// <param name="clock">The time that versions are read from.</param>
    /// <param name="observe">Takes in when others accepted something.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="after">Nothing is compared before it completes.</param>
    /// <param name="stops">What is to be done at the end, last first.</param>
    public ShardSyncer Start(
        NodeConfig config, ClusterPlace place, Func<ShardRouter> map, Func<HybridTime> clock, Action<HybridTime> observe, TimeProvider time, Task after, Stack<Func<ValueTask>> stops)
    {
        var placement = map().Placement;
        var answers = new ShardAnswers(service, placement, observe);
        var calls = new RpcClient(new CallProof(config.Secret), time);
        stops.Push(NodeHost.Stop(calls.Dispose));
        var client = new ShardClient(calls, place.Cluster.Self, placement);
        var syncer = new ShardSyncer(
            new SyncSurroundings(map, clock, answers.AnswerAsync, AskAsync, (outcome, ended) => ActAsync(place, outcome, ended), Tell, () => service.Store.Rules),
            NewPrng(), time, after, Tell);
        stops.Push(syncer.DisposeAsync);
        place.Calls.Add(new ShardCalls(answers.AnswerAsync, syncer.Asked, placement).Handlers);
        place.Cluster.OnPeerLost(syncer.Repair);
        return syncer;

        async Task<ShardAnswer> AskAsync(HostPort peer, ShardRequest request, CancellationToken ended) =>
            await place.Cluster.UnlessDeadAsync(peer, client.AskAsync(peer, request, ended), time)
            ?? new ShardAnswer.Refused($"{peer} is down");
    }

    private async Task ActAsync(ClusterPlace place, ShardOutcome outcome, CancellationToken ended)
    {
        if (outcome is ShardOutcome.LetGo(var shard, var digest) && await service.Pump.LetGoAsync(shard, digest))
        {
            NodeLog.ShardLetGo(log, shard);
        }
        else if (outcome is ShardOutcome.CaughtUp caughtUp && place.ConfirmShard is { } confirm)
        {
            await confirm(caughtUp.Shard, ended);
        }
    }

    private static Prng NewPrng() => new(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));

    private void Tell(Exception fault) => NodeLog.PointRepairFaulted(log, fault);

    private void Tell(ReplacedType replaced)
    {
        var field = replaced.Field;
        NodeLog.TypeReplaced(log, field.Field, field.Measurement, field.Database, field.Type.Name(), replaced.Was.Name());
    }

    private void Tell(SchemaComparison comparison)
    {
        var report = comparison.Session.Report;
        if (report.Failure is { } failure)
        {
            NodeLog.SchemaNotCompared(log, comparison.Peer.Name, failure);
        }
        else if (report.RecordsReceived + report.RecordsSent > 0)
        {
            NodeLog.SchemaCompared(log, comparison.Peer.Name, report.RecordsReceived, report.RecordsSent, report.Refused);
        }
    }

    private void Tell(ShardComparison comparison, TimeSpan took)
    {
        var report = comparison.Session.Report;
        if (report.Failure is { } failure)
        {
            NodeLog.ShardsNotCompared(log, comparison.Peer.Name, failure);
        }
        else if (report.Batches > 0)
        {
            var isGiven = comparison.Session.From == SyncSide.Local;
            NodeLog.ShardsCompared(log, comparison.Peer.Name, report.Differing, report.Bytes, isGiven ? "went" : "came", report.Refused, (long)took.TotalMilliseconds);
        }
    }
}
