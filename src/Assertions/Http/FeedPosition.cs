using System.Globalization;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>A place in the feed from which any node can go on, repeating events but missing none.</summary>
/// <param name="Node">Whose arrivals are counted.</param>
/// <param name="After">The last arrival that was looked at.</param>
/// <param name="SentThroughMs">Every record that was accepted up to this time has been sent.</param>
/// <param name="ReplayEnd">Up to this arrival the node replays its history, and leaves those records out.</param>
internal readonly record struct FeedPosition(NodeId Node, ulong After, long SentThroughMs, ulong ReplayEnd)
{
    /// <summary>More than the clocks of two nodes that take writes can differ.</summary>
    private const long SkewMs = 1000;

    /// <summary>Reads a client's position as one of this node; null if it is malformed.</summary>
    public static FeedPosition? Resume(string text, AssertionService service)
    {
        var (self, last) = (service.Self, service.LastArrival);
        if (text is "start" or "now")
        {
            return text == "start" ? new(self, 0, 0, 0) : new(self, last, service.NowMs - SkewMs, 0);
        }

        if (text.Split('-') is not [var name, var arrival, var time, var end] || !NodeId.TryParse(name, out var node)
            || !ulong.TryParse(arrival, NumberStyles.None, CultureInfo.InvariantCulture, out var after)
            || !long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var sent)
            || !ulong.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out var replayEnd))
        {
            return null;
        }

        return node == self && after <= last ? new(self, after, sent, replayEnd) : new(self, 0, sent, last);
    }

    /// <summary>The position of a feed that has sent all that was stored when this time was stable.</summary>
    public FeedPosition Drained(long stableThroughMs) =>
        this with { SentThroughMs = Math.Max(SentThroughMs, stableThroughMs) };

    /// <summary>Whether another node has sent the record of the last arrival. A signature goes by its claim.</summary>
    public bool WasSent(Record record, AssertionReader reader) => After <= ReplayEnd && SentThroughMs > 0
        && (record is Record.Signature ? reader.Find(new(record.Id, RecordKind.Assertion)) : record) is { } timed
        && TimeRules.TimeOf(timed)?.PhysicalMs <= SentThroughMs;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Node}-{After}-{SentThroughMs}-{ReplayEnd}");
}
