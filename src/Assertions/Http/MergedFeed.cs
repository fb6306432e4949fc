using System.Globalization;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>One client's feed of the whole cluster: pages from one owner of each range, as they come. One owner.</summary>
/// <remarks>
/// The client has a position in each node's store and no queue, and one page of each node is in memory. When a node fails or
/// a range moves, the nodes whose share has changed replay their history from the time through which all was sent.
/// </remarks>
internal sealed class MergedFeed(
    AssertionService service, AssertionCluster cluster, Exchange exchange, FeedRequest request, PrefixArrivals listed,
    CancellationToken ended) : IAsyncDisposable
{
    /// <summary>How long another node looks for an event. It has failed if it takes twice as long.</summary>
    public static readonly TimeSpan PeerWait = TimeSpan.FromSeconds(4);

    private readonly LocalFeed _local = new(service, cluster, exchange, request, listed);
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(ended);
    private readonly List<(FeedPosition From, Task<Outcome> Task)> _reads = []; // the oldest first
    private readonly List<NodeId> _failed = [];
    private readonly List<NodeId> _drained = [];
    private List<FeedPosition> _parts = request.From;
    private ClusterMap? _map;

    /// <summary>A finite feed has sent everything.</summary>
    public bool IsAtEnd => _drained.Count == _parts.Count;

    /// <summary>Ids are arrivals of this node, and not positions for any node.</summary>
    public bool CountsArrivals => request.CountsArrivals && _parts is [var only] && only.Node == service.Self;

    public string Id =>
        CountsArrivals ? _parts[0].After.ToString(CultureInfo.InvariantCulture) : FeedPosition.WriteAll(_parts);

    /// <summary>Finds the nodes, and where each of them begins. Null once all have answered.</summary>
    public async Task<Invalid?> OpenAsync()
    {
        if (request.IsOwn)
        {
            return null;
        }

        while (true)
        {
            // A feed that follows gets what an owner lacks when it arrives, so it may use owners that did not pass.
            var refusal = await new QuorumReads(cluster).FindReadersAsync(exchange, exchange.Rule, _failed);
            if ((refusal ?? Plan(request.IsFinite ? exchange.Map : cluster.Map)) is { } problem)
            {
                return problem;
            }

            var outcomes = await Task.WhenAll(_parts.Select(part => ReadAsync(part, TimeSpan.Zero)));
            _failed.AddRange(_parts.Where((_, index) => outcomes[index].HasFailed).Select(part => part.Node));
            if (Array.TrueForAll(outcomes, outcome => outcome.Page is not null))
            {
                _parts = [.. outcomes.Select(outcome => outcome.Page!.Start)];
                return null;
            }
        }
    }

    /// <summary>The next page of any node, which may be empty once the time is over. Null if the feed cannot go on.</summary>
    public async Task<FeedPage?> NextAsync(TimeSpan wait)
    {
        while (request.IsOwn || cluster.Map.Ownership == _map?.Ownership || Replan())
        {
            foreach (var part in _parts.Where(part => !_drained.Contains(part.Node) && !IsRead(part)))
            {
                _reads.Add((part, ReadAsync(part, request.IsFinite ? TimeSpan.Zero : wait)));
            }

            var done = await Task.WhenAny(_reads.Select(read => read.Task));
            var index = _reads.FindIndex(read => read.Task == done);
            var from = _reads[index].From;
            _reads.RemoveAt(index);
            var outcome = await done;
            if (outcome.Page is { } page && _parts.Contains(from))
            {
                return page;
            }

            _failed.AddRange(outcome.HasFailed ? [from.Node] : []);
            _map = null;
        }

        return null;
    }

    /// <summary>The client has got the events of a node up to here.</summary>
    public void Advance(FeedPosition to, bool isDrained = false)
    {
        _parts[_parts.FindIndex(part => part.Node == to.Node)] = to;
        if (isDrained && request.IsFinite)
        {
            _drained.Add(to.Node);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Task reads = Task.WhenAll(_reads.Select(read => read.Task));
        await reads.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private bool IsRead(FeedPosition part) => _reads.Exists(read => read.From == part);

    /// <summary>A finite feed repeats nothing, so it cannot go on with other shares.</summary>
    private bool Replan()
    {
        var before = _parts;
        var readers = request.IsFinite ? exchange.Map.Readers : null;
        return Plan(readers is null ? cluster.Map : cluster.Map.ReadingFrom(readers)) is null
            && (!request.IsFinite || _parts.SequenceEqual(before));
    }

    private Invalid? Plan(ClusterMap map)
    {
        _map = map;
        var isAlone = request.IsFinite ? _map.ServesAll : _map.OwnsAll;
        if (cluster.Host.NotJoined is { } reason)
        {
            return new(ProblemCodes.Starting, "", reason);
        }

        if (FeedShare.Plan(_map, _parts, isAlone, _failed) is not { } parts)
        {
            return OwnerCalls.Unreachable("an owner of some of the ranges");
        }

        _parts = parts;
        return null;
    }

    private async Task<Outcome> ReadAsync(FeedPosition part, TimeSpan wait)
    {
        var among = request.IsOwn ? null : _parts.ConvertAll(each => each.Node);
        return part.Node == service.Self
            ? new(await _local.ReadAsync(part, among, wait, _stop.Token), HasFailed: false)
            : await AskAsync(_map!, among!, part, waits: wait > TimeSpan.Zero);
    }

    private async Task<Outcome> AskAsync(ClusterMap map, List<NodeId> among, FeedPosition part, bool waits)
    {
        var prefix = Uri.EscapeDataString(request.Prefix.ToString());
        var target = $"{exchange.Target.Path}?position={part}&follow={(waits ? "true" : "false")}&prefix={prefix}"
            + (request.IsStrict ? "&strict=true" : "");
        var question = OwnerCalls.RequestOf(exchange, new Passage(map.RangesVersion, among), target: target);
        var within = waits ? 2 * PeerWait : PeerWait;
        var answer = await cluster.Http.AskAsync(map.Find(part.Node)!.Api, question, within, _stop.Token);
        if (answer is { IsStaleRoute: true })
        {
            var newer = await cluster.MapAfterAsync(map, [answer], _stop.Token);
            return new(null, HasFailed: newer.RangesVersion <= map.RangesVersion);
        }

        var page = answer is { Status: StatusCodes.Status200OK } ? FeedPage.Decode(answer.Body.Span) : null;
        return page?.Start.Node == part.Node ? new(page, HasFailed: false) : new(null, HasFailed: true);
    }

    /// <summary>Without a page and a failure, the ranges have changed.</summary>
    private readonly record struct Outcome(FeedPage? Page, bool HasFailed);
}
