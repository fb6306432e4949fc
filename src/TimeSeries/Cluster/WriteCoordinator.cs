using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Takes writes of clients for the whole cluster: each point goes to all owners of its shard at the same time, this node or not. Any thread.</summary>
public sealed class WriteCoordinator
{
    private readonly TimeSeriesService _service;
    private readonly Func<ShardRouter> _router;
    private readonly Func<HybridTime> _clock;
    private readonly WritePaths _paths;
    private volatile OwnerGroups? _groups; // of the router that was seen last
    private long _tooFew;

    /// <param name="service">This node's, for the shards that it keeps, and to agree with the others on the types of fields.</param>
    /// <param name="router">Who keeps which shards as of now.</param>
    /// <param name="clock">A reading later than all before, here and of what came from others.</param>
    /// <param name="peers">The others.</param>
    /// <param name="keep">Keeps points for a node that is away; true once they are durable.</param>
    /// <param name="time">For deadlines.</param>
    public WriteCoordinator(
        TimeSeriesService service, Func<ShardRouter> router, Func<HybridTime> clock, PointPeers peers, Func<NodeId, ReadOnlyMemory<byte>, Task<bool>> keep, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(peers);
        (_service, _router, _clock) = (service, router, clock);
        _paths = new WritePaths(StoreAsync, peers.SendAsync, keep, time);
    }

    /// <summary>Bytes that are kept here for nodes that are away.</summary>
    public required Func<long> HintBytes { get; init; }

    /// <summary>What the failure detector says of a node.</summary>
    internal Func<NodeId, bool> IsUp { get; set; } = static _ => true;

    /// <summary>Keeps a hint that may be the only copy of a write; null: like any other hint.</summary>
    internal Func<NodeId, ReadOnlyMemory<byte>, Task<bool>>? KeepOnlyCopy { get; init; }

    /// <summary>Writes that fewer nodes had than were asked for.</summary>
    public long TooFew => Interlocked.Read(ref _tooFew);

    /// <summary>Sends points to who keeps them.</summary>
    /// <param name="database">Its name.</param>
    /// <param name="policy">The name of one of its retention policies; empty for the default one.</param>
    /// <param name="batch">Not to be touched before <see cref="PendingWrite.Released"/>.</param>
    /// <param name="level">Copies that are asked for; null for what the cluster's mode says.</param>
    /// <param name="within">Time until the client is told what there is.</param>
    public PendingWrite Write(string database, string policy, PointBatch batch, Consistency? level, TimeSpan within)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (_service.Store.Find(database, policy, out var missing) is not { } target)
        {
            return new PendingWrite(Task.FromResult(missing!), Task.CompletedTask);
        }

        var name = target.Settings.Name;
        if (NewFields.In(target, batch) is not { Count: > 0 } fields)
        {
            return Send(database, name, batch, level, within);
        }

        // A write that an operator's shard state refuses must not fix the types of its fields.
        var groups = GroupsOf(_router());
        return groups.All.Any(group => group.Closed is { Owners.Count: > 0 })
            && Refusal(new BatchSplitter(groups).Split(batch)) is { } refused
            ? refused
            : PendingWrite.After(
                _service.ChangeAsync(new StoreChange.KeepFields(database, name, fields)),
                () => Send(database, name, batch, level, within));
    }

    private OwnerGroups GroupsOf(ShardRouter router) =>
        _groups is { } known && known.Router == router ? known : _groups = new OwnerGroups(router);

    /// <summary>Null unless a part is for a shard that takes no writes.</summary>
    private PendingWrite? Refusal(IReadOnlyList<BatchPart> parts)
    {
        if (parts.FirstOrDefault(part => part.Owners.Closed is not null)?.Owners.Closed is not { } closed)
        {
            return null;
        }

        var reason = $"shard {closed.Id} is {closed.State} and takes no writes now: nothing was stored, retry later";
        return new PendingWrite(Task.FromResult<WriteResult>(TooFewCopies(new(0, 1), reason)), Task.CompletedTask);
    }

    private PendingWrite Send(string database, string policy, PointBatch batch, Consistency? level, TimeSpan within)
    {
        var router = _router();
        var splitter = new BatchSplitter(GroupsOf(router));
        var parts = splitter.Split(batch);
        if (Refusal(parts) is { } refused)
        {
            return refused;
        }

        var version = _clock().Packed;
        var hintsSuffice = (level ?? Consistencies.Of(router.Mode)) == Consistency.Any && router.MinCopies <= 1;
        var paths = hintsSuffice && KeepOnlyCopy is { } keep ? _paths with { Keep = keep } : _paths;
        var writes = parts.Select(part => new PartWrite(
            paths, router.Self, part, PointMessages.Write(database, policy, version, part.Batch),
            QuorumOf(router, part.Owners, level, IsUp, within))).ToArray();
        Array.ForEach(writes, write => write.Begin());
        return new PendingWrite(DecideAsync(writes, splitter.Refusals, within), Task.WhenAll(writes.Select(write => write.Settled)));
    }

    /// <summary>
    /// The influx shell asks for <c>all</c> by default. So that it outlives a node, a managed cluster in quorum mode
    /// reads that as every live owner, and at least a quorum.
    /// </summary>
    internal static QuorumWrite QuorumOf(
        ShardRouter router, OwnerGroup group, Consistency? asked, Func<NodeId, bool> isUp, TimeSpan within)
    {
        var allLive = asked == Consistency.All && router is { MinCopies: > 1, Mode: ReplicationMode.Quorum };
        var level = allLive ? Consistency.Quorum : asked ?? Consistencies.Of(router.Mode);
        return new QuorumWrite(router.Self, group.Owners, group.Joining, level, TimeSpan.Zero, within)
        {
            MinCopies = router.MinCopies,
            Awaited = allLive ? [.. group.Owners.Where(isUp)] : [],
        };
    }

    private async Task<WriteResult> DecideAsync(PartWrite[] writes, List<PointRefusal> refusals, TimeSpan within)
    {
        var decided = Task.WhenAll(writes.Select(write => write.Decided));
        if (!decided.IsCompleted)
        {
            try
            {
                await decided.WaitAsync(within, _paths.Time);
            }
            catch (TimeoutException)
            {
                Array.ForEach(writes, write => write.Expire());
            }
        }

        var results = await decided;
        if (results.Where(result => !result.IsQuorumReached).MinBy(result => result.Copies) is { } worst)
        {
            return TooFewCopies(worst.Problem!, worst.Acks.FirstOrDefault(ack => !ack.IsSuccess).Error?.Message ?? "the others did not answer in time");
        }

        var (written, refused) = (0, refusals.Count);
        foreach (var write in writes)
        {
            var stored = write.Stored;
            (written, refused) = (written + stored.Written, refused + stored.Refused);
            refusals.AddRange(stored.Refusals.Select(refusal => refusal with { Point = write.Part.PlaceOf(refusal.Point) }));
        }

        return new WriteResult.Stored(written, refused, [.. refusals.OrderBy(refusal => refusal.Point).Take(TimeSeriesOptions.MaxRefusals)]);
    }

    private WriteResult.TooFewCopies TooFewCopies(ReplicationError.QuorumNotReached problem, string reason)
    {
        Interlocked.Increment(ref _tooFew);
        return new WriteResult.TooFewCopies(problem, reason);
    }

    private async Task<PointAnswer> StoreAsync(BatchPart part, Messages.PointWrite write) =>
        await _service.Pump.MergeAsync(write.Database, write.RetentionPolicy, part.Batch, write.Version) switch
        {
            WriteResult.Stored stored => new PointAnswer(null, stored),
            var other => PointMessages.Read(PointMessages.Write(other)),
        };
}

/// <summary>A write under way.</summary>
/// <param name="Done">What came of it.</param>
/// <param name="Released">Completes when its batch may be used again: perhaps later, while nodes that are slow get it. It may fail with the disk.</param>
public readonly record struct PendingWrite(Task<WriteResult> Done, Task Released)
{
    /// <summary>One that begins when something else is done, whatever came of that.</summary>
    internal static PendingWrite After(Task<ChangeResult> first, Func<PendingWrite> begin)
    {
        var begun = BeginAsync();
        return new PendingWrite(DoneAsync(), ReleasedAsync());

        async Task<PendingWrite> BeginAsync()
        {
            await first;
            return begin();
        }

        async Task<WriteResult> DoneAsync() => await (await begun).Done;
        async Task ReleasedAsync() => await (await begun).Released;
    }
}
