using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Http;

/// <summary>Forwards a request to the owners of its subject, one at a time, within the client's timeout.</summary>
/// <remarks>Requests are idempotent: assertions are content-addressed; acts keep their last or first state.</remarks>
internal sealed class OwnerCalls(AssertionCluster cluster)
{
    /// <summary>The minimum time per owner, if available. A slow owner must leave time for the next.</summary>
    private static readonly TimeSpan ShortestTurn = TimeSpan.FromSeconds(1);

    /// <summary>The client headers that are forwarded.</summary>
    private static readonly string[] Passed = ["Accept", "Authorization", "Content-Type", "If-None-Match", "Traceparent", "X-Request-Id"];

    /// <summary>Forwards a request to an owner of a subject. Two nulls mean that this node should serve it.</summary>
    public async Task<(PeerAnswer? Answer, Invalid? Problem)> AskAsync(Exchange exchange, ConceptPath subject, ReadOnlyMemory<byte> body = default)
    {
        var map = exchange.Map.Readers is null ? cluster.Map : exchange.Map;
        for (var isRetry = false; ; isRetry = true)
        {
            var range = map.RangeOf(subject.Span);
            exchange.Map = map;
            var home = range is null ? null : HomeOf(exchange, range);
            if (range is null || (home is null && map.Answers(range)))
            {
                return (null, null);
            }

            var answer = await AskAsync(exchange, map, range, home, body);
            if (answer is { IsStaleRoute: true } && !isRetry)
            {
                map = await cluster.MapAfterAsync(map, [answer], exchange.Aborted);
                continue;
            }

            return answer is not null || HasCopy(map, range)
                ? (answer, null)
                : (null, Unreachable($"the owners of {subject}"));
        }
    }

    /// <summary>The peer that has the session's earlier writes, if it serves the range.</summary>
    public static ClusterPeer? HomeOf(Exchange exchange, RangeDescriptor range) => exchange.Home is { } home && range.IsServedBy(home.Id) ? home : null;

    /// <summary>The refusal for when no owner replied.</summary>
    public static Invalid Unreachable(string who) => new(ProblemCodes.OwnersUnreachable, "", $"{who} cannot be reached: retry in a second");

    public static PeerRequest RequestOf(Exchange exchange, Passage? passage, ReadOnlyMemory<byte> body = default, string? target = null)
    {
        var request = exchange.Context.Request;
        List<KeyValuePair<string, string>> headers = [Forwarding(exchange), .. Barrier(exchange)];
        foreach (var name in Passed)
        {
            if (request.Headers[name] is [{ } value])
            {
                headers.Add(new(name, value));
            }
        }

        if (passage is not null)
        {
            headers.Add(new(Passage.Header, passage.ToString()));
        }

        return new PeerRequest(HttpMethods.IsHead(request.Method) ? HttpMethods.Get : request.Method, target ?? exchange.Target.Raw, headers, body);
    }

    /// <summary>The header that identifies the client and marks its request as already counted here.</summary>
    public static KeyValuePair<string, string> Forwarding(Exchange exchange) => new(
        RequestIdentity.ForwardedHeader,
        exchange.Identity.Forwarding(isCounted: true, vouches: true));

    /// <summary>
    /// The header that makes another node pass its <see cref="SessionBarrier"/>, if the request needs that.
    /// </summary>
    public static KeyValuePair<string, string>[] Barrier(Exchange exchange) =>
        exchange.BarrierToken is { } token ? [new(Exchange.SessionHeader, token)] : [];

    /// <summary>The timeout for one of several attempts.</summary>
    public static TimeSpan TurnOf(Exchange exchange)
    {
        var (left, half) = (exchange.TimeLeft, exchange.TimeLeft / 2);
        return half > ShortestTurn ? half : left;
    }

    /// <summary>Whether this node may answer when no other owner does.</summary>
    private static bool HasCopy(ClusterMap map, RangeDescriptor range) =>
        map.Readers is null ? range.IsOwnedBy(map.Self) : range.IsServedBy(map.Self) && map.MayRead(map.Self);

    /// <summary>An owner's response; null if none replies, or all are busy or behind and this node can serve.</summary>
    private async Task<PeerAnswer?> AskAsync(Exchange exchange, ClusterMap map, RangeDescriptor range, ClusterPeer? home, ReadOnlyMemory<byte> body)
    {
        PeerAnswer? last = null;
        var mayBeStored = false;
        var request = RequestOf(exchange, new Passage(map.RangesVersion, []), body);
        var canAnswer = map.Answers(range) || (request.Method == HttpMethods.Get && HasCopy(map, range));
        IEnumerable<ClusterPeer> owners = home is null ? map.OwnersOf(range) : map.Answers(range) ? [home] : map.OwnersOf(range).Where(peer => peer != home).Prepend(home);
        foreach (var peer in owners)
        {
            var answer = await cluster.AskAsync(peer, request, TurnOf(exchange), exchange.Aborted);
            mayBeStored |= answer is null && peer.IsAlive && request.Method != HttpMethods.Get;
            if (answer is not null)
            {
                last = answer;
                if (answer.Status != StatusCodes.Status503ServiceUnavailable)
                {
                    break;
                }
            }
            else if (peer == home)
            {
                exchange.KeepToken(); // It has died, perhaps, and membership does not know yet.
            }
        }

        // A refusal says that nothing was stored, which an owner that did not answer may have done.
        return (canAnswer || mayBeStored) && last is { Status: StatusCodes.Status503ServiceUnavailable } ? null : last;
    }
}
