using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Coordinates client writes: sends each point to all owners of its shard in parallel, whether or not this
/// node is one. Any thread.</summary>
internal sealed class WriteCoordinator
{
    private const string SchemaChanged = "the schema changed during the write";

    private readonly TimeSeriesService _service;
    private readonly Func<ShardRouter> _router;
    private readonly Func<HybridTime> _clock;
    private readonly WritePaths _paths;
    private readonly Admission _admission;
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
        (_service, _router, _clock) = (service, router, clock);
        _paths = new WritePaths(StoreAsync, peers.SendAsync, keep, time) { Barriers = service.Barriers };
        _admission = new Admission(service, peers);
    }

    /// <summary>Bytes of hints stored here for unreachable nodes.</summary>
    public required Func<long> HintBytes { get; init; }

    /// <summary>Stores a hint that may be the only copy of a write.</summary>
    public required Func<NodeId, ReadOnlyMemory<byte>, Task<bool>> KeepOnlyCopy { get; init; }

    /// <summary>The number of writes that reached fewer nodes than requested.</summary>
    public long TooFew => Interlocked.Read(ref _tooFew);

    private IPointHost Host => _service.Host;

    /// <summary>Sends points to their owners. An empty <paramref name="policy"/> means the default retention policy,
    /// and a null <paramref name="level"/> the consistency of the cluster's mode. After <paramref name="within"/> the
    /// client gets the result so far. Do not touch <paramref name="batch"/> before
    /// <see cref="PendingWrite.Released"/>.</summary>
    public PendingWrite Write(string database, string policy, PointBatch batch, Consistency? level, TimeSpan within)
    {
        return Write(new(database, policy, batch, level, within));
    }

    /// <summary>Writes restored points, or the <see cref="DenseGroups"/> that they stand for. The result of those
    /// counts values, and gives no reason for a conflict of types. A merge names their version.</summary>
    internal PendingWrite Restore(
        string database, string policy, PointBatch batch, ReadOnlyMemory<byte> groups, ulong? version,
        TimeSpan within) =>
        Write(new(database, policy, batch, null, within) { Groups = groups, GivenVersion = version });

    /// <summary>Writes what a standby's source has stored, with its versions. The source has applied the limits, and
    /// its schema has the types. For groups, the arguments are as in <see cref="Restore"/> with their highest
    /// version.</summary>
    internal PendingWrite Repeat(VersionedPoints stored, PointBatch batch, TimeSpan within)
    {
        var hasGroups = GroupBatch.Is(stored.Points.Span);
        return Prepare(new(stored.Database, stored.Policy, batch, Consistency.Quorum, within)
        {
            Groups = hasGroups ? stored.Points : default,
            GivenVersion = stored.Version,
            IsFromSource = true,
            Conflicts = hasGroups ? [] : MarkedIn(stored.Points.Span),
        });
    }

    /// <summary>The points that the source's store has refused, or had a later value for.</summary>
    private static List<PointRefusal> MarkedIn(ReadOnlySpan<byte> points)
    {
        List<PointRefusal> marked = [];
        var reader = new PointReader(points);
        for (var point = 0; reader.MoveNext(); point++)
        {
            if (reader.IsRefused)
            {
                marked.Add(new(point, default, ""));
            }
        }

        return marked;
    }

    private PendingWrite Write(Request request)
    {
        var counted = Host.Role.BeginWrite();
        var released = Task.CompletedTask;
        try
        {
            var write = (counted.Refusal ?? Host.ClockRefusal()) is { } reason
                ? PendingWrite.Of(TooFewCopies(new(0, _router().MinCopies), reason))
                : Prepare(request);
            released = write.Released;
            return write;
        }
        finally
        {
            released.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(counted.Dispose);
        }
    }

    /// <summary>Whether a write of this consistency needs more than one node.</summary>
    internal bool NeedsPeer(Consistency? level) => _router() is var router
        && router.Shards.Any(shard => Consistencies.CopiesOf(LevelOf(router, level), shard.Owners.Count) > 1);

    /// <summary>Finds the write's policy, and has the types of its new fields agreed.</summary>
    /// <remarks>Where a concurrent write has used up a measurement's room, it tries again with the fields that fit.</remarks>
    private PendingWrite Prepare(Request request, int fieldsTried = int.MaxValue)
    {
        if (_service.Store.Find(request.Database, request.NamedPolicy, out var missing) is not { } target)
        {
            return PendingWrite.Of(missing!);
        }

        // The default policy may have changed while the fields were agreed for the old one.
        var isSamePolicy = request.Policy == target.Settings.Name;
        var fence = (isSamePolicy ? request.Fence : null) ?? new(_service.Store, target, request.NamedPolicy);
        if (request.IsFromSource)
        {
            var groups = GroupsOf(_router());
            var parts = new BatchSplitter(groups).Split(request.Batch, request.Conflicts);
            request = request with { Policy = target.Settings.Name, Fence = fence, HasAcceptedTypes = true };
            return Refusal(groups.Router, parts, request.Level) ?? Send(request, groups, parts, refusals: []);
        }

        // New fields leave half of the room for their series. Those that did not fit get no second turn.
        var memory = _service.Store.Memory;
        var types = new NewFields(target, _service.Store.MaxFields, request.HasLackedMemory ? 0 : memory.Free / 2);
        var fields = types.Find(request.Batch);
        var mayMeetOtherTypes = _service.Store.Position is not null && _service.Schema is not { IsOrdered: true };
        request = request with
        {
            Policy = target.Settings.Name,
            Fence = fence,
            HasAcceptedTypes = mayMeetOtherTypes,
            Conflicts = mayMeetOtherTypes || request.HasConfirmedTypes ? types.Conflicts : [],
            HasLackedMemory = request.HasLackedMemory || types.LackingMemory.Count > 0,
        };
        if (fields.Count > 0 && (fields.Count < fieldsTried || !isSamePolicy))
        {
            return Register(request, fields, types.FieldBytes);
        }

        // An owner that lacks the field would store such a point. This node refuses it, unless it has missed a drop.
        var hasDoubtfulConflicts = types.Conflicts.Count > request.Conflicts.Count;
        if (hasDoubtfulConflicts && _service.Confirm(isStrict: false) is { } confirming)
        {
            return PendingWrite.After(confirming, _ => Prepare(request with { HasConfirmedTypes = true }, fieldsTried));
        }

        if (types.LackingMemory.Count > 0)
        {
            var reason = memory.Refusal;
            var lacking = types.LackingMemory.Select(point => new PointRefusal(point, RefusalKind.SeriesLimit, reason));
            request = request with { Conflicts = [.. request.Conflicts, .. lacking] };
        }

        return Admit(request, hasNewFields: fields.Count > 0 || types.HasExcess, types.MostSeriesBytes);
    }

    private PendingWrite Register(Request request, IReadOnlyList<NewField> fields, long bytes)
    {
        // A write that a shard's state or full disks refuse must not fix the types of its fields.
        var groups = GroupsOf(_router());
        var mayBeRefused =
            groups.All.Any(group => group.Closed is { Owners.Count: > 0 } || group.Owners.Any(Host.LacksRoom));
        if (mayBeRefused
            && Refusal(groups.Router, new BatchSplitter(groups).Split(request.Batch), request.Level) is { } refused)
        {
            return refused;
        }

        var reserved = _service.Store.Memory.Reserve();
        if (!reserved.TryAdd(bytes))
        {
            return Prepare(request); // Concurrent writes have taken the room, so fewer fields fit.
        }

        return PendingWrite.After(
            KeepAsync(),
            result => result is ChangeResult.Refused(var error)
                ? PendingWrite.Of(TooFewCopies(new(0, groups.Router.MinCopies), $"the write has new fields, and {error}"))
                : Prepare(request, fields.Count));

        async Task<ChangeResult> KeepAsync()
        {
            using var held = reserved;
            return await _service.ChangeAsync(new StoreChange.KeepFields(request.Database, request.Policy, fields));
        }
    }

    private OwnerGroups GroupsOf(ShardRouter router) =>
        _groups is { } known && known.Router == router ? known : _groups = new OwnerGroups(router);

    /// <summary>Null unless a part is for a shard that takes no writes, or whose owners have no room.</summary>
    private PendingWrite? Refusal(ShardRouter router, IReadOnlyList<BatchPart> parts, Consistency? level)
    {
        if (parts.FirstOrDefault(part => part.Owners.Closed is not null)?.Owners.Closed is { } closed)
        {
            var reason = $"shard {closed.Id} is {closed.State} and takes no writes now: nothing was stored, retry later";
            return PendingWrite.Of(TooFewCopies(new(0, 1), reason));
        }

        return parts.All(part => HasRoom(part.Owners.Owners)) ? null : PendingWrite.Of(new WriteResult.NoRoom());

        bool HasRoom(IReadOnlyList<NodeId> owners) => owners.Count(Host.LacksRoom) is var full && (full == 0
            || owners.Count - full >= Math.Max(Consistencies.CopiesOf(LevelOf(router, level), owners.Count), router.MinCopies));
    }

    /// <summary>Sends what exceeds no limit. Fields that the nodes have not agreed on may exceed theirs.</summary>
    private PendingWrite Admit(Request request, bool hasNewFields, long mostBytes)
    {
        var groups = GroupsOf(_router());
        var (router, splitter) = (groups.Router, new BatchSplitter(groups));
        var parts = splitter.Split(request.Batch, request.Conflicts);
        if (Refusal(router, parts, request.Level) is { } refused)
        {
            return refused;
        }

        var reserved = _service.Store.Memory.Reserve();
        var mayExceed = hasNewFields || _admission.IsNeeded(router.Self, request.Database, parts, request.Batch.Count)
            || !reserved.TryAddBound(mostBytes);
        var write = !mayExceed ? Send(request, groups, parts, splitter.Refusals) : PendingWrite.After(
            _admission.DecideAsync(router.Self, request.Database, request.Policy, parts, reserved),
            excess => excess is null ? PendingWrite.Of(new WriteResult.Full()) : SendAllBut(request, excess));
        write.StoredHere.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(reserved.Dispose);
        return write;
    }

    /// <summary>The owners may have changed while the limits were decided.</summary>
    private PendingWrite SendAllBut(Request request, List<PointRefusal> excess)
    {
        excess.RemoveAll(refusal => !LimitCheck.Applies(refusal.Kind, request.IsRestored));
        var groups = GroupsOf(_router());
        var splitter = new BatchSplitter(groups);
        var parts = splitter.Split(request.Batch, [.. request.Conflicts, .. excess]);
        return Refusal(groups.Router, parts, request.Level) ?? Send(request, groups, parts, splitter.Refusals);
    }

    private PendingWrite Send(
        Request request, OwnerGroups groups, IReadOnlyList<BatchPart> parts, List<PointRefusal> refusals)
    {
        var version = request.GivenVersion ?? NewVersion(request);
        request = request with { Version = version, SentAt = _paths.Time.GetTimestamp() };
        var writes = Begin(request, groups, parts);
        var done = DecideAsync(request, writes, refusals);
        return new PendingWrite(done, Task.WhenAll(writes.Select(write => write.Settled).Append(done)))
        {
            StoredHere = Task.WhenAll(writes.Select(write => write.StoredHere)),
        };
    }

    /// <summary>The version just after a drop is left to the points that a merge brings back.</summary>
    private ulong NewVersion(Request request)
    {
        var version = Math.Max(_clock().Packed, request.LostTo + 1);
        return version == request.Fence!.LastDrop + 1 ? Math.Max(_clock().Packed, version + 1) : version;
    }

    private PartWrite[] Begin(Request request, OwnerGroups groups, IReadOnlyList<BatchPart> parts)
    {
        var router = groups.Router;
        var hintsSuffice = LevelOf(router, request.Level) == Consistency.Any && router.MinCopies <= 1;
        var paths = hintsSuffice ? _paths with { Keep = KeepOnlyCopy } : _paths;
        if (request is { IsFromSource: true, Groups.IsEmpty: false })
        {
            // A hint has one version for all of its points, so these are left to anti-entropy repair.
            paths = paths with { Keep = static (_, _) => Task.FromResult(false) };
        }

        var writes = parts.Select(part =>
        {
            var tag = _service.Barriers.NewTag(router.Ownership, [.. part.Owners.Owners, .. part.Owners.Joining]);
            var message = PointMessages.Write(request.Database, request.Policy, request.Version, part.Batch);
            message.HasAcceptedTypes = request.IsFromSource;
            message = request.Groups.IsEmpty ? message
                : PointMessages.WithGroups(message, part, request.Groups, keepsVersions: request.IsFromSource);
            var quorum = QuorumOf(router, part.Owners, request.Level, Host.IsUp, request.Within);
            return new PartWrite(paths, router.Self, part, PointMessages.Tagged(message, tag), quorum)
            {
                Fence = groups.FenceOf(part.Owners),
                HasAcceptedTypes = request.HasAcceptedTypes,
            };
        }).ToArray();
        foreach (var write in writes)
        {
            write.Begin();
            _ = CountUntilSettledAsync(write);
        }

        return writes;
    }

    /// <summary>A client's request counts the points until its answer, but slower owners hold on to them.</summary>
    private async Task CountUntilSettledAsync(PartWrite write)
    {
        await write.Decided;
        using var held = write.Settled.IsCompleted ? null : Host.Memory.Requests.Lease(write.Part.Batch.HeldBytes);
        await write.Settled;
    }

    /// <summary>The influx shell requests <c>all</c> by default. So that such writes survive a node failure, a managed
    /// cluster in quorum mode treats it as every live owner, and at least a quorum.</summary>
    internal static QuorumWrite QuorumOf(
        ShardRouter router, OwnerGroup group, Consistency? asked, Func<NodeId, bool> isUp, TimeSpan within)
    {
        var level = LevelOf(router, asked);
        var allLive = asked == Consistency.All && level != Consistency.All;
        return new QuorumWrite(router.Self, group.Owners, group.Joining, WritePolicy.OfPoints(level))
        {
            Deadline = within,
            MinCopies = router.MinCopies,
            Awaited = allLive ? [.. group.Owners.Where(isUp)] : [],
        };
    }

    private static Consistency LevelOf(ShardRouter router, Consistency? asked) =>
        asked == Consistency.All && router is { MinCopies: > 1, Mode: ReplicationMode.Quorum }
            ? Consistency.Quorum
            : asked ?? Consistencies.Of(router.Mode);

    /// <summary>Null once every part has its copies on the current owners.</summary>
    private async Task<WriteResult?> AwaitCopiesAsync(Request request, PartWrite[] writes)
    {
        var decided = Task.WhenAll(writes.Select(write => write.Decided));
        if (!decided.IsCompleted)
        {
            try
            {
                await decided.WaitAsync(TimeLeft(request), _paths.Time);
            }
            catch (TimeoutException)
            {
                Array.ForEach(writes, write => write.Expire());
            }
        }

        var results = await decided;
        if (results.Where(result => !result.IsQuorumReached).MinBy(result => result.Copies) is { } worst)
        {
            var error = worst.Acks.FirstOrDefault(ack => !ack.IsSuccess).Error;
            return Unconfirmed(worst.Problem!, error?.Message ?? "the others did not answer in time");
        }

        var schemaIndex = writes.Length == 0 ? 0 : writes.Max(write => write.SchemaIndex);
        if (!await _service.ReachesSchemaAsync(schemaIndex, TimeLeft(request)))
        {
            return Unconfirmed(new(0, 1), SchemaChanged);
        }

        var isFenced = LevelOf(_router(), request.Level) >= Consistency.Quorum;
        foreach (var write in isFenced ? writes : [])
        {
            var verdict = await _service.Barriers.CheckAsync(write.Fence, TimeLeft(request));
            if (verdict != FenceVerdict.Holds && await ResendAsync(request, write) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    /// <summary>
    /// Sends a part to its new owners. It keeps its version, so an owner that has it changes nothing.
    /// </summary>
    private async Task<WriteResult?> ResendAsync(Request request, PartWrite write)
    {
        // Slow owners may hold on to these points after the client's batch was released.
        var copy = new PointBatch();
        copy.TryLoad(write.Part.Batch.Bytes);
        request = request with { Groups = write.Groups };
        var groups = GroupsOf(_router());
        var parts = new BatchSplitter(groups).Split(copy);
        if (TimeLeft(request) == TimeSpan.Zero || parts.Any(each => each.Owners.Owners.Count == 0))
        {
            return Unconfirmed(new(0, 1), "the owners of a shard changed during the write");
        }

        var resent = Begin(request, groups, parts);
        var failure = await AwaitCopiesAsync(request, resent);
        write.LostTo = Math.Max(write.LostTo, LostTo(resent));
        return failure;
    }

    private static ulong LostTo(PartWrite[] writes) => writes.Length == 0 ? 0 : writes.Max(write => write.LostTo);

    private TimeSpan TimeLeft(Request request) => request.Within == Timeout.InfiniteTimeSpan
        ? request.Within
        : TimeSpan.FromTicks(Math.Max(0, (request.Within - _paths.Time.GetElapsedTime(request.SentAt)).Ticks));

    private async Task<WriteResult> DecideAsync(Request request, PartWrite[] writes, List<PointRefusal> refusals)
    {
        if (await AwaitCopiesAsync(request, writes) is { } failure)
        {
            return failure;
        }

        // What has beaten it may have been acknowledged before it began, under a clock that is ahead of this node's.
        var lostTo = request is { IsFromSource: false, IsRestored: false, LostTo: 0 } ? LostTo(writes) : 0;
        var isOutdated =
            !request.IsRepeated && request.Fence!.IsOutdated(request.Version, _service.Schema?.FencesOldDefaults == true);
        if (isOutdated)
        {
            return await RepeatAsync(request with { IsRepeated = true });
        }

        if (lostTo > 0)
        {
            return await RepeatAsync(request with { NamedPolicy = request.Policy, LostTo = lostTo });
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

    /// <summary>Writes again with a new version. Any change that is still unknown here overlaps the write.</summary>
    private async Task<WriteResult> RepeatAsync(Request request)
    {
        var copy = new PointBatch();
        copy.TryLoad(request.Batch.Bytes);
        var result = await Prepare(request with { Batch = copy, Within = TimeLeft(request) }).Done;

        // After a change of the schema, the first attempt may have stored points that this one refuses.
        var isClear = result is WriteResult.Stored stored
            ? !request.IsRepeated || stored.Refusals.All(refusal => refusal.Kind == RefusalKind.TooOld)
            : result is WriteResult.NoDatabase or WriteResult.NoPolicy;
        var reason = request.IsRepeated ? SchemaChanged : "another write of the same points had a later time";
        return isClear ? result : Unconfirmed(new(0, 1), reason);
    }

    private WriteResult.TooFewCopies Unconfirmed(ReplicationError.QuorumNotReached problem, string reason) =>
        TooFewCopies(problem, $"{reason}; the outcome is unknown, and the points may still be stored");

    private WriteResult.TooFewCopies TooFewCopies(ReplicationError.QuorumNotReached problem, string reason)
    {
        Interlocked.Increment(ref _tooFew);
        var lacksPartner =
            problem.Needed > 1 && _router() is { IsPair: true } pair && !pair.Nodes.All(node => Host.IsUp(node.Id));
        return new WriteResult.TooFewCopies(problem, lacksPartner ? $"{reason}. {Refusals.MissingNode}" : reason);
    }

    private async Task<PointAnswer> StoreAsync(BatchPart part, Messages.PointWrite write)
    {
        part.Batch.HasAcceptedTypes |= write.HasAcceptedTypes;
        var result = GroupBatch.Is(write.Points.Span)
            ? await _service.Pump.MergeGroupsAsync(PointMessages.Read(write))
            : await _service.Pump.MergeAsync(write.Database, write.RetentionPolicy, part.Batch, write.Version);
        return PointMessages.Read(PointMessages.Journaled(write, PointMessages.Write(result), _service.Journal));
    }

    private sealed record Request(string Database, string NamedPolicy, PointBatch Batch, Consistency? Level, TimeSpan Within)
    {
        /// <summary>The policy's name, also if the client has named none.</summary>
        public string Policy { get; init; } = "";

        public SchemaFence? Fence { get; init; }

        public bool HasAcceptedTypes { get; init; }

        /// <summary>Points that are not sent, so that the hints of the others have only accepted types.</summary>
        public List<PointRefusal> Conflicts { get; init; } = [];

        /// <summary>Some of its new fields did not fit into memory.</summary>
        public bool HasLackedMemory { get; init; }

        /// <summary>One for each point of the batch, or none.</summary>
        public ReadOnlyMemory<byte> Groups { get; init; }

        public bool IsRestored { get; } = Batch.IsRestored;

        /// <summary>It comes from a standby's source, with its <see cref="GivenVersion"/>.</summary>
        public bool IsFromSource { get; init; }

        /// <summary>Null if the clock gives the version.</summary>
        public ulong? GivenVersion { get; init; }

        /// <summary>It has passed a barrier for the schema, so this node knows the types of its fields.</summary>
        public bool HasConfirmedTypes { get; init; }

        /// <summary>It is made again, because its schema was outdated.</summary>
        public bool IsRepeated { get; init; }

        /// <summary>If it is made again because stored values counted instead of its own: their highest version.</summary>
        public ulong LostTo { get; init; }

        /// <summary>Set when the points are first sent, like <see cref="SentAt"/>.</summary>
        public ulong Version { get; init; }

        public long SentAt { get; init; }
    }
}

/// <summary>A write in flight.</summary>
/// <param name="Done">The result.</param>
/// <param name="Released">Completes when the batch may be reused, which slow nodes can delay beyond the result. Can
/// fault on a disk failure.</param>
internal readonly record struct PendingWrite(Task<WriteResult> Done, Task Released)
{
    /// <summary>Completes when this node has stored its own copies, which a quorum of others need not wait for.</summary>
    internal Task StoredHere { get; init; } = Task.CompletedTask;

    /// <summary>A write that was decided without being sent.</summary>
    internal static PendingWrite Of(WriteResult result) => new(Task.FromResult(result), Task.CompletedTask);

    /// <summary>Starts a write after <paramref name="first"/> completes.</summary>
    internal static PendingWrite After<T>(Task<T> first, Func<T, PendingWrite> begin)
    {
        var begun = BeginAsync();
        return new PendingWrite(DoneAsync(), ReleasedAsync()) { StoredHere = StoredHereAsync() };

        async Task<PendingWrite> BeginAsync() => begin(await first);
        async Task<WriteResult> DoneAsync() => await (await begun).Done;
        async Task ReleasedAsync() => await (await begun).Released;
        async Task StoredHereAsync() => await (await begun).StoredHere;
    }
}
