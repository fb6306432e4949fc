using System.Globalization;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>What a client asks of the feed.</summary>
/// <param name="From">Where it begins.</param>
/// <param name="Prefix">Of the subjects; empty for all.</param>
/// <param name="Limit">It ends after so many events.</param>
internal sealed record FeedRequest(List<FeedPosition> From, Utf8Text Prefix, long Limit)
{
    public static readonly string[] Known = ["since", "position", "prefix", "limit", "follow", "strict"];

    private const string LastEvent = "Last-Event-ID";

    /// <summary>It has what arrives at this node, whichever ranges the node owns.</summary>
    public bool IsOwn { get; private init; }

    /// <summary>Ids are this node's arrivals, as long as the feed needs no other node.</summary>
    public bool CountsArrivals { get; private init; }

    /// <summary>It ends when all that is stored has been sent.</summary>
    public bool IsFinite { get; private init; }

    /// <summary>It has only claims under the prefix and the acts on them, so it need not look at other records.</summary>
    public bool IsStrict { get; private init; }

    public static Invalid? TryRead(Exchange exchange, AssertionService service, out FeedRequest request)
    {
        var (prefix, position) = (exchange.Parameter("prefix") ?? default, exchange.Parameter("position")?.ToString());
        var (limit, follows, isStrict) = (0L, false, false);
        var invalid = Parameters.Number(exchange, "since", 0, long.MaxValue, 0, out var since)
            ?? Parameters.Number(exchange, "limit", 1, long.MaxValue, long.MaxValue, out limit)
            ?? Parameters.Flag(exchange, "follow", out follows)
            ?? Parameters.Flag(exchange, "strict", out isStrict)
            ?? QueryRoutes.Under(prefix, default, out _);
        request = new([], prefix, limit)
        {
            IsOwn = exchange.Parameter("since") is not null,
            IsStrict = isStrict,
            CountsArrivals = position is null,
            IsFinite = exchange.Parameter("follow") is not null && !follows,
        };
        if (invalid is not null || (request.IsOwn && position is not null))
        {
            return invalid ?? new(RefusalCodes.BadParameter, "?position", "pass either position or since, not both");
        }

        if (isStrict && !request.IsFinite)
        {
            return new(RefusalCodes.BadParameter, "?strict", "an act can arrive before its claim: pass follow=false too");
        }

        if (request.IsOwn && exchange.Rule == ReadRule.Quorum)
        {
            return new(
                RefusalCodes.BadParameter, "?quorum", "since reads only this node: pass position with quorum=true");
        }

        // A browser that reconnects says where it was.
        var last = exchange.Context.Request.Headers[LastEvent] is [{ } header] ? header : null;
        var text = last ?? position ?? (request.IsOwn ? since.ToString(CultureInfo.InvariantCulture) : "now");
        var isArrival = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var arrival);
        var from = isArrival && position is null ? [new(service.Self, (ulong)arrival, 0, 0)]
            : request.IsOwn ? null
            : FeedPosition.ReadAll(text, service.NowMs);
        request.From.AddRange(from ?? []);
        return from is not null ? null
            : position is not null ? Parameters.Bad("position", "start, now or the id of an event", text)
            : new(RefusalCodes.BadParameter, LastEvent, $"must be a feed position, not '{text}'");
    }
}
