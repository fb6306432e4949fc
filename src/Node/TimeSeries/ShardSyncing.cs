using System.Security.Cryptography;
using Trefoil.Node.Assertions;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Node.TimeSeries;

/// <summary>Anti-entropy repair: of points with the other owners of each shard, and of the schema with every
/// node.</summary>
internal sealed class ShardSyncing(
    NodeContext node, TimeSeriesService service, Func<ShardRouter> map, ClockFile clock, Stack<Func<ValueTask>> stops)
{
    private Func<ShardNode, SyncStep, CancellationToken, Task<SyncAnswer>> _askSchema = null!;
    private Func<ShardNode, ShardStep, CancellationToken, Task<ShardAnswer>> _askPoints = null!;
    private Action? _wake;

    /// <summary>The failure detector's verdict on a peer.</summary>
    public required Func<NodeId, bool> IsUp { get; init; }

    public required OutdatedStore Outdated { get; init; }

    public required Func<SchemaView> View { get; init; }

    /// <summary>Starts the ordering and the anti-entropy repair of databases, policies, field types and deletions.</summary>
    public SchemaSyncer StartSchema(SchemaPeers peers, Func<long> hintBytes)
    {
        var answers = new SchemaAnswers(service, clock.Follow, Tell);
        var driver = service.Schema = new(service, node.Time)
        {
            View = View,
            Peers = peers,
            Here = answers,
            Clock = clock.Read,
            HintBytes = hintBytes,
            Raft = node.Cluster.ProposeAsync,
            Faulted = Tell,
        };
        stops.Push(Shutdown.Step(driver.Dispose));
        WakeOnNewMap(driver.Wake);
        node.Calls.Add([.. new SchemaCalls(answers).Handlers, driver.Handler]);
        service.Answers = answers;
        _askSchema = (peer, step, ended) =>
            step.Side == SyncSide.Local ? answers.AnswerAsync(step.Request) : peers.AskAsync(peer, step.Request, ended);
        var syncer = new SchemaSyncer(map, answers, peers, Tell, NewPrng(), node.Time, Tell);
        stops.Push(syncer.DisposeAsync);
        WakeOnNewMap(syncer.Wake);
        return syncer;
    }

    /// <summary>Serves anti-entropy repair of points, and starts it once <paramref name="after"/> completes.</summary>
    public ShardSyncer Start(Task after)
    {
        var answers = new ShardAnswers(service, clock.Observe);
        var calls = PeerCalls.NewClient(node);
        stops.Push(Shutdown.Step(calls.Dispose));
        _askPoints = (peer, step, ended) =>
            step.Side == SyncSide.Local ? answers.AnswerAsync(step.Request, ended) : AskAsync(peer.Rpc, step.Request, ended);
        var syncer = new ShardSyncer(
            new SyncSurroundings(
                map, clock.Read, answers.AnswerAsync, AskAsync, ActAsync, Tell, () => service.Store.Rules)
            {
                TakeLack = service.Pump.Room.TakeLack,
                AwakeFor = () => node.Status.Pauses.AwakeFor,
                IsUp = IsUp,
                Barriers = service.Barriers,
                PullSchema = PullSchemaAsync,
                Promote = PromoteAsync,
            },
            NewPrng(), node.Time, after, Tell);
        stops.Push(syncer.DisposeAsync);
        WakeOnNewMap(syncer.Wake);
        node.Calls.Add(new ShardCalls(answers.AnswerAsync, syncer.Asked, map).Handlers);
        node.Kind.OnPeerLost(syncer.Repair);
        return syncer;

        async Task<ShardAnswer> AskAsync(HostPort peer, ShardRequest request, CancellationToken ended)
        {
            var now = map();
            var asking = new ShardClient(calls, now.Self, now.Placement).AskAsync(peer, request, ended);
            return await node.Cluster.UnlessDeadAsync(peer, asking, node.Time)
                ?? new ShardAnswer.Refused($"{peer} is down");
        }
    }

    /// <summary>Lets whatever has been started look at the map again.</summary>
    public void Wake() => _wake?.Invoke();

    /// <summary>Pulls the schema and all points of some shards from a peer, even the newest; false on error.</summary>
    public async Task<bool> PullAsync(ShardNode peer, IReadOnlySet<int> shards, CancellationToken ended)
    {
        var hasSchema = await PullSchemaAsync(peer, ended);
        var points = new ShardSession(shards, SyncSide.Remote, ulong.MaxValue, new TakenWindows());
        while (hasSchema && points.Next() is { } step)
        {
            points.Handle(await _askPoints(peer, step, ended));
        }

        return hasSchema && points.Report.Failure is null;
    }

    private async Task<bool> PullSchemaAsync(ShardNode peer, CancellationToken ended)
    {
        var schema = new SyncSession(default);
        while (schema.Next() is { } step)
        {
            schema.Handle(await _askSchema(peer, step, ended));
        }

        return schema.Report.Failure is null;
    }

    private async Task PromoteAsync(RangeDescriptor shard, CancellationToken ended) => await node.Cluster.ProposeAsync(
        request => new TopologyCommand.RangeCaughtUp(request, shard.Id, shard.Generation, node.Cluster.Self), ended);

    /// <summary><see cref="AgreedShards"/> subscribed earlier, so it has the new map by then.</summary>
    private void WakeOnNewMap(Action wake)
    {
        _wake += wake;
        node.Cluster.TopologyChanged += wake;
        stops.Push(Shutdown.Step(() => node.Cluster.TopologyChanged -= wake));
        wake();
    }

    private async Task ActAsync(ShardOutcome outcome, CancellationToken ended)
    {
        if (outcome is ShardOutcome.LetGo(var shard, var digest)
            && await service.Pump.LetGoAsync(shard, digest, () => !ended.IsCancellationRequested && IsStray(map(), shard)))
        {
            NodeLog.ShardLetGo(node.Log, shard);
        }

        bool IsStray(ShardRouter router, int shard) =>
            !router.Holds(shard) && !router.Shards[shard].Joining.Contains(router.Self) && !MayGet(shard);

        bool MayGet(int shard) => node.Cluster.Topology is var topology && topology.TimeSeries.Ranges.Any(range =>
            range.Shard == shard && RangeSettings.MayGoTo(topology, RangeKind.TimeSeries, range, node.Cluster.Self));
    }

    private static Prng NewPrng() => new(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));

    private void Tell(Exception fault) => NodeLog.PointRepairFaulted(node.Log, fault);

    private void Tell(ReplacedType replaced)
    {
        var field = replaced.Field;
        NodeLog.TypeReplaced(node.Log, field.Field, field.Measurement, field.Database, field.Type.Name(), replaced.Was.Name());
    }

    private void Tell(SchemaComparison comparison)
    {
        var report = comparison.Session.Report;
        if (report.Failure is { } failure)
        {
            Outdated.NoticeRefusal(failure);
            NodeLog.SchemaNotCompared(node.Log, comparison.Peer.Name, failure);
        }
        else if (report.RecordsReceived + report.RecordsSent > 0)
        {
            NodeLog.SchemaCompared(node.Log, comparison.Peer.Name, report.RecordsReceived, report.RecordsSent, report.Refused);
        }
    }

    private void Tell(ShardComparison comparison, TimeSpan took)
    {
        var report = comparison.Session.Report;
        if (report.Failure is { } failure)
        {
            NodeLog.ShardsNotCompared(node.Log, comparison.Peer.Name, failure);
        }
        else if (report.Batches > 0)
        {
            var isGiven = comparison.Session.From == SyncSide.Local;
            NodeLog.ShardsCompared(node.Log, comparison.Peer.Name, report.Differing, report.Bytes, isGiven ? "went" : "came", report.Refused, (long)took.TotalMilliseconds);
        }
    }
}
