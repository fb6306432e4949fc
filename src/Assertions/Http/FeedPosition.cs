using System.Globalization;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>A place in one node's part of the feed, from which any node can go on, repeating events but missing none.</summary>
/// <param name="Node">Whose arrivals are counted.</param>
/// <param name="After">The last arrival that was looked at.</param>
/// <param name="SentThroughMs">Every record of the part that was accepted up to this time has been sent.</param>
/// <param name="ReplayEnd">Up to this arrival the node replays its history, and leaves those records out.</param>
/// <param name="Share">The <see cref="FeedShare.Fingerprint"/> of the part.</param>
/// <param name="Store">The <see cref="AssertionService.FeedStore"/> that has numbered the arrivals.</param>
internal readonly record struct FeedPosition(
    NodeId Node, ulong After, long SentThroughMs, ulong ReplayEnd, ulong Share = FeedShare.Everything, ulong Store = 0)
{
    /// <summary>An arrival that only the node itself can tell.</summary>
    private const ulong Unknown = ulong.MaxValue;

    private const char PartSeparator = '_';

    /// <summary>It is behind whatever its node has when it is first asked.</summary>
    public bool IsNow => After == Unknown && ReplayEnd == Unknown;

    public static FeedPosition Now(long nowMs) => new(NodeId.None, Unknown, nowMs - AssertionService.SkewMs, Unknown);

    /// <summary>The position of a node that has sent nothing itself yet.</summary>
    public static FeedPosition Replaying(long sentThroughMs) => new(NodeId.None, Unknown, sentThroughMs, 0);

    /// <summary>Reads a client's position, which has a part for each node that it follows; null if it is malformed.</summary>
    public static List<FeedPosition>? ReadAll(string text, long nowMs)
    {
        if (text is "start" or "now")
        {
            return [text == "start" ? Replaying(0) : Now(nowMs)];
        }

        var parts = Array.ConvertAll(text.Split(PartSeparator), Read);
        return parts.Contains(null) ? null : [.. parts.Select(part => part!.Value)];
    }

    public static string WriteAll(IEnumerable<FeedPosition> parts) => string.Join(PartSeparator, parts);

    /// <summary>Reads one part; null if it is malformed.</summary>
    public static FeedPosition? Read(string text)
    {
        var fields = text.Split('-');
        return fields is [var name, var arrival, var time, var end, .. { Length: <= 2 } rest]
            && NodeId.TryParse(name, out var node)
            && Number(arrival) is { } after
            && Number(time) is { } sent and <= long.MaxValue
            && Number(end) is { } replayEnd
            && (rest is [var fingerprint, ..] ? Number(fingerprint) : FeedShare.Everything) is { } share
            && (rest is [_, var identity] ? Number(identity) : 0) is { } store
                ? new(node, after, (long)sent, replayEnd, share, store)
                : null;

        static ulong? Number(string digits) =>
            ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>This position on its own node, whose newest arrival is <paramref name="last"/>.</summary>
    /// <remarks>A store that has replaced a damaged one counts from 1 again, so it replays its history.</remarks>
    public FeedPosition Resolved(ulong last, ulong store)
    {
        var isOtherStore = Store != store && Store != 0 && store != 0;
        return IsNow ? this with { After = last, ReplayEnd = 0, Store = store }
            : After <= last && !isOtherStore ? this with { Store = store }
            : this with { After = 0, ReplayEnd = SentThroughMs > 0 ? last : 0, Store = store };
    }

    /// <summary>The position of a feed that has sent all that was stored when this time was stable.</summary>
    public FeedPosition Drained(long stableThroughMs) =>
        this with { SentThroughMs = Math.Max(SentThroughMs, stableThroughMs) };

    /// <summary>The last arrival that this node had so early that every node's clock was before
    /// <see cref="SentThroughMs"/>.</summary>
    public ulong LastEarlyArrival(ArrivalTimes times) =>
        After < ReplayEnd ? times.StoredBy(SentThroughMs - AssertionService.SkewMs) : 0;

    /// <summary>Whether another node has sent the record of the last arrival.</summary>
    /// <param name="record">A signature has no time, and may be much younger than its claim.</param>
    /// <param name="lastEarly">The <see cref="LastEarlyArrival"/>.</param>
    public bool WasSent(Record record, ulong lastEarly) => After <= ReplayEnd && SentThroughMs > 0
        && (TimeRules.TimeOf(record) is { } accepted ? accepted.PhysicalMs <= SentThroughMs : After <= lastEarly);

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Node}-{After}-{SentThroughMs}-{ReplayEnd}")
        + (Share == FeedShare.Everything && Store == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"-{Share}"))
        + (Store == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"-{Store}"));
}
