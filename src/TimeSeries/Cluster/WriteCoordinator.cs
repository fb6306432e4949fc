using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Coordinates client writes: sends each point to all owners of its shard in parallel, whether or not this
/// node is one. Any thread.</summary>
public sealed class WriteCoordinator
{
    private readonly TimeSeriesService _service;
    private readonly Func<ShardRouter> _router;
    private readonly Func<HybridTime> _clock;
    private readonly WritePaths _paths;
    private volatile OwnerGroups? _groups; // of the router that was seen last
    private long _tooFew;

    /// <param name="service">Stores the local shards and agrees on field types with the other nodes.</param>
    /// <param name="router">Returns the current shard map.</param>
    /// <param name="clock">Returns a reading later than all earlier local and observed ones.</param>
    /// <param name="peers">The other nodes.</param>
    /// <param name="keep">Stores a hint for an unreachable node; true once it is durable.</param>
    /// <param name="time">For deadlines.</param>
    public WriteCoordinator(
        TimeSeriesService service, Func<ShardRouter> router, Func<HybridTime> clock, PointPeers peers, Func<NodeId, ReadOnlyMemory<byte>, Task<bool>> keep, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(peers);
        (_service, _router, _clock) = (service, router, clock);
        _paths = new WritePaths(StoreAsync, peers.SendAsync, keep, time);
    }

    /// <summary>Bytes of hints stored here for unreachable nodes.</summary>
    public required Func<long> HintBytes { get; init; }

    /// <summary>The failure detector's verdict on a node.</summary>
    internal Func<NodeId, bool> IsUp { get; set; } = static _ => true;

    /// <summary>Stores a hint that may be the only copy of a write; null treats it like any other hint.</summary>
    internal Func<NodeId, ReadOnlyMemory<byte>, Task<bool>>? KeepOnlyCopy { get; init; }

    /// <summary>The number of writes that reached fewer nodes than requested.</summary>
    public long TooFew => Interlocked.Read(ref _tooFew);

    /// <summary>Sends points to their owners. An empty <paramref name="policy"/> means the default retention policy,
    /// and a null <paramref name="level"/> the consistency of the cluster's mode. After <paramref name="within"/> the
    /// client gets the result so far. Do not touch <paramref name="batch"/> before
    /// <see cref="PendingWrite.Released"/>.</summary>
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

    /// <summary>The influx shell requests <c>all</c> by default. So that such writes survive a node failure, a managed
    /// cluster in quorum mode treats it as every live owner, and at least a quorum.</summary>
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

/// <summary>A write in flight.</summary>
/// <param name="Done">The result.</param>
/// <param name="Released">Completes when the batch may be reused, which slow nodes can delay beyond the result. Can
/// fault on a disk failure.</param>
public readonly record struct PendingWrite(Task<WriteResult> Done, Task Released)
{
    /// <summary>Starts a write after <paramref name="first"/> completes, whatever its result.</summary>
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
