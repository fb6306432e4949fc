using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Http;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Http;

/// <summary>Passes requests on to who can answer them, one after the other within the client's time.</summary>
/// <remarks>Everything the API does may be sent twice: assertions are named by their content, acts keep their last or first state.</remarks>
internal sealed class OwnerCalls(AssertionCluster cluster)
{
    /// <summary>Least time for one owner, while there is any: a slow one does not use up what another needs.</summary>
    private static readonly TimeSpan ShortestTurn = TimeSpan.FromSeconds(1);

    /// <summary>Headers of a client that go with its request.</summary>
    private static readonly string[] Passed = ["Accept", "Authorization", "Content-Type", "If-None-Match", "Traceparent", "X-Request-Id"];

    /// <summary>Has an owner of a subject answer. Neither an answer nor a problem: this node is to answer itself.</summary>
    /// <param name="exchange">The client's.</param>
    /// <param name="subject">What it is about.</param>
    /// <param name="body">Of the request; empty for none.</param>
    public async Task<(PeerAnswer? Answer, Invalid? Problem)> AskAsync(Exchange exchange, ConceptPath subject, ReadOnlyMemory<byte> body = default)
    {
        var map = cluster.Map;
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

            return answer is not null || range.IsOwnedBy(map.Self) ? (answer, null) : (null, Unreachable($"the owners of {subject}"));
        }
    }

    /// <summary>Where the session of a write has its earlier ones, if that node serves the range.</summary>
    public static ClusterPeer? HomeOf(Exchange exchange, RangeDescriptor range) => exchange.Home is { } home && range.IsServedBy(home.Id) ? home : null;

    /// <summary>The refusal when nobody who could answer did.</summary>
    public static Invalid Unreachable(string who) => new(ProblemCodes.OwnersUnreachable, "", $"{who} cannot be reached: retry in a second");

    /// <summary>The client's request as another member gets it.</summary>
    public static PeerRequest RequestOf(Exchange exchange, Passage? passage, ReadOnlyMemory<byte> body = default, string? target = null)
    {
        var request = exchange.Context.Request;
        List<KeyValuePair<string, string>> headers = [Forwarding(exchange)];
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

    /// <summary>Tells the other member who the client is, and that its request has been counted here.</summary>
    public static KeyValuePair<string, string> Forwarding(Exchange exchange) => new(
        RequestIdentity.ForwardedHeader,
        exchange.Identity.Forwarding(
            isCounted: true, vouches: FeatureLevel.Of(exchange.Map.Topology) >= FeatureLevel.Vouchers));

    /// <summary>How long one of several may take.</summary>
    public static TimeSpan TurnOf(Exchange exchange)
    {
        var (left, half) = (exchange.TimeLeft, exchange.TimeLeft / 2);
        return half > ShortestTurn ? half : left;
    }

    /// <summary>What one of them answers; null if none does, or if all are busy or behind and this node can do it as well.</summary>
    private async Task<PeerAnswer?> AskAsync(Exchange exchange, ClusterMap map, RangeDescriptor range, ClusterPeer? home, ReadOnlyMemory<byte> body)
    {
        PeerAnswer? last = null;
        var request = RequestOf(exchange, new Passage(map.RangesVersion, []), body);
        var canAnswer = map.Answers(range) || (request.Method == HttpMethods.Get && range.IsOwnedBy(map.Self));
        IEnumerable<ClusterPeer> owners = home is null ? map.OwnersOf(range) : map.Answers(range) ? [home] : map.OwnersOf(range).Where(peer => peer != home).Prepend(home);
        foreach (var peer in owners)
        {
            if (await cluster.Http.AskAsync(peer.Api, request, TurnOf(exchange), exchange.Aborted) is { } answer)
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

        return canAnswer && last is { Status: StatusCodes.Status503ServiceUnavailable } ? null : last;
    }
}
