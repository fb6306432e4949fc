using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Barriers;

/// <summary>What a read needs.</summary>
/// <param name="Ranges">Selects its ranges from a map, which may change during the search.</param>
internal sealed record ReadScope(Func<Ownership, IReadOnlyList<RangeDescriptor>> Ranges)
{
    /// <summary>A node answers for all of these ranges that it serves, or for none. This node is tried first.</summary>
    public bool IsByNode { get; init; }

    /// <summary>Nodes that have already failed this read.</summary>
    public IReadOnlyCollection<NodeId> Excluded { get; init; } = [];
}

/// <summary>Finds a reader for each range of a read: an owner that has passed a barrier since the read began.</summary>
/// <remarks>A pure state machine on the read's coordinator. It asks one owner of each range, the next if that one
/// fails, and all after <see cref="BarrierTimes.Hedge"/>. Call <see cref="Step"/> at the start, after each answer, and
/// at <see cref="NextStep"/>, until it <see cref="IsDone"/>.</remarks>
internal sealed class ReaderSearch(ReadScope scope, TimeSpan began, TimeSpan within)
{
    private readonly Dictionary<(NodeId Owner, RangeVersion Range), Outcome> _outcomes = [];
    private readonly List<BarrierRequest> _pending = [];
    private Ownership? _map;
    private BarrierRequest? _ownRequest;

    private enum Outcome
    {
        Unasked,
        Pending,
        Failed,
        PassedReturning,
        Passed,
    }

    public bool IsDone { get; private set; }

    /// <summary>Every range has a reader. Otherwise the answer must be marked or refused.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The time ran out. An incomplete search that ends sooner has found too few owners that answer.</summary>
    public bool HasTimedOut { get; private set; }

    /// <summary>This node is the reader of every range, and no other was needed.</summary>
    public bool IsLocal { get; private set; }

    /// <summary>This node's own barrier has also shown that it has the newest schema.</summary>
    public bool HasSchema { get; private set; }

    public TimeSpan NextStep { get; private set; }

    /// <summary>The ranges of the read, in the map of the last step.</summary>
    public IReadOnlyList<RangeDescriptor> Ranges { get; private set; } = [];

    /// <summary>The version of that map.</summary>
    public ulong Version => _map?.Version ?? 0;

    /// <summary>Returns the requests to send. <see cref="Answered"/> should follow for each.</summary>
    public IReadOnlyList<BarrierRequest> Step(BarrierRound local, TimeSpan now)
    {
        var isFirst = _map is null;
        if (_map != local.Map)
        {
            _map = local.Map;
            Ranges = scope.Ranges(_map);
        }

        var isLate = now - began >= BarrierTimes.Hedge;
        var timeLeft = began + within - now;
        NextStep = began + (isLate || within < BarrierTimes.Hedge ? within : BarrierTimes.Hedge);
        var self = _map.Self;
        var servesAll = _map.ServesAll || Ranges.All(range => range.IsServedBy(self));
        var isLagging = local.Lag > BarrierTimes.OverdueForRead;
        if (isFirst && servesAll && !isLagging && scope.Excluded.Count == 0)
        {
            // The usual case needs no outcome for each range.
            _pending.Add(_ownRequest = new(self, [.. Ranges.Select(RangeVersion.Of)], timeLeft));
            return [_ownRequest];
        }

        _ownRequest = null;
        _pending.ForEach(request => Record(request.Owner, request.Ranges, Outcome.Pending));
        var open = Lacking(isLate ? Outcome.PassedReturning : Outcome.Passed);
        var asksAll = isLate || isLagging;
        var requests = timeLeft > TimeSpan.Zero ? Ask(open, local, asksAll, servesAll || scope.IsByNode, timeLeft) : [];
        if (isLate)
        {
            _pending.ForEach(request => local.Probe(request.Owner));
        }

        _pending.AddRange(requests);
        HasTimedOut = timeLeft <= TimeSpan.Zero;
        IsDone = HasTimedOut || !open.Exists(IsAwaited);
        IsComplete = IsDone && (open.Count == 0 || Lacking(Outcome.PassedReturning).Count == 0);
        return requests;
    }

    public void Answered(BarrierRequest request, BarrierResult result)
    {
        _pending.Remove(request);
        HasSchema |= result.HasSchema && request.Owner == _map!.Self;
        if (request == _ownRequest && result.Passed.Count == request.Ranges.Count && !result.IsReturning)
        {
            IsDone = IsComplete = IsLocal = true;
            return;
        }

        Record(request.Owner, request.Ranges, result.IsFinal ? Outcome.Failed : Outcome.Unasked);
        Record(request.Owner, result.Passed, result.IsReturning ? Outcome.PassedReturning : Outcome.Passed);
    }

    /// <summary>The owners that have passed the barrier for one of the <see cref="Ranges"/>.</summary>
    public IEnumerable<NodeId> ReadersOf(RangeDescriptor range) => IsLocal
        ? [_map!.Self]
        : range.ServingNodes.Where(node => OutcomeOf(node, range) >= Outcome.PassedReturning);

    /// <summary>The nodes that have passed the barrier for all of the <see cref="Ranges"/> that they serve.</summary>
    public IReadOnlyList<NodeId> WholeReaders() => IsLocal ? [_map!.Self] : [.. NodesWith(Outcome.PassedReturning)];

    private IEnumerable<NodeId> NodesWith(Outcome least) => _outcomes.Keys.Select(key => key.Owner).Distinct()
        .Where(node => ServedBy(node).All(range => OutcomeOf(node, range) >= least));

    private IEnumerable<RangeDescriptor> ServedBy(NodeId node) => Ranges.Where(range => range.IsServedBy(node));

    /// <summary>A range without owners has no writes to miss.</summary>
    private List<RangeDescriptor> Lacking(Outcome least)
    {
        var whole = scope.IsByNode ? NodesWith(least).ToList() : null;
        return [.. Ranges.Where(range => range.Serving > 0 && !range.ServingNodes.Any(node => Reads(node, range)))];

        bool Reads(NodeId node, RangeDescriptor range) => whole?.Contains(node) ?? OutcomeOf(node, range) >= least;
    }

    private bool IsAwaited(RangeDescriptor range) => range.ServingNodes.Any(node =>
        OutcomeOf(node, range) == Outcome.Pending || (scope.IsByNode && _pending.Exists(each => each.Owner == node)));

    private List<BarrierRequest> Ask(
        List<RangeDescriptor> open, BarrierRound local, bool asksAll, bool prefersSelf, TimeSpan timeLeft)
    {
        var asked = new SortedDictionary<NodeId, List<RangeVersion>>();
        foreach (var range in open.OrderBy(range => !range.IsServedBy(local.Map.Self)))
        {
            var candidates = range.ServingNodes
                .Where(node => !scope.Excluded.Contains(node) && !local.IsSilent(node))
                .OrderBy(node => prefersSelf && node == local.Map.Self ? 0 : local.IsFailing(node) ? 2 : 1);
            foreach (var node in candidates.TakeWhile(_ => asksAll || !IsAwaited(range)))
            {
                var isNew = asked.TryAdd(node, []);
                var wanted = !scope.IsByNode ? [range] : isNew ? ServedBy(node) : [];
                var unasked =
                    wanted.Where(each => OutcomeOf(node, each) == Outcome.Unasked).Select(RangeVersion.Of).ToList();
                Record(node, unasked, Outcome.Pending);
                asked[node].AddRange(unasked);
            }
        }

        return [.. asked.Where(each => each.Value.Count > 0).Select(each => new BarrierRequest(each.Key, each.Value, timeLeft))];
    }

    private Outcome OutcomeOf(NodeId owner, RangeDescriptor range) =>
        _outcomes.GetValueOrDefault((owner, RangeVersion.Of(range)));

    private void Record(NodeId owner, IEnumerable<RangeVersion> ranges, Outcome outcome)
    {
        foreach (var range in ranges)
        {
            _outcomes[(owner, range)] = outcome;
        }
    }
}
