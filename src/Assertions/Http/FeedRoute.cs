using System.Buffers;
using System.Globalization;
using System.Text;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Http;

/// <summary>What arrives, as it arrives: server-sent events, numbered by this node's arrivals.</summary>
/// <remarks>
/// Each client has a place in the store and no queue: what it has not taken stays in the store, one page of events is in memory, and one that
/// takes nothing is closed by Kestrel's least rate. What changed again is told again, with its newest state.
/// </remarks>
internal sealed class FeedRoute(AssertionService service, EventStreams streams)
{
    private const int PageArrivals = 256;
    private const int PageBytes = 256 << 10;

    /// <summary>A comment this often: proxies close what is silent, and a client that is gone is noticed.</summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(15);

    public async Task FollowAsync(Exchange exchange)
    {
        var (since, limit) = (0L, 0L);
        FeedPosition? position = null;
        var prefix = exchange.Parameter("prefix") ?? default;
        var invalid = Parameters.Number(exchange, "since", 0, long.MaxValue, (long)service.LastArrival, out since)
            ?? Parameters.Number(exchange, "limit", 1, long.MaxValue, long.MaxValue, out limit)
            ?? QueryRoutes.Under(prefix, default, out _)
            ?? (exchange.Parameter("position") is null
                ? LastEvent(exchange, ref since)
                : Resume(exchange, out position));
        if (invalid is not null)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        await streams.ServeAsync(exchange, async ended =>
        {
            var place = new Place
            {
                At = position ?? new() { After = (ulong)since },
                IsPortable = position is not null,
                Left = limit,
                Prefix = prefix,
            };
            byte[] greeting = [.. ": a feed of arrivals\nretry: 2000\n\n"u8, .. place.IsPortable ? place.Idle : []];
            await exchange.Context.Response.BodyWriter.WriteAsync(greeting, ended);
            await PumpAsync(exchange, place, ended);
        });
    }

    private async Task PumpAsync(Exchange exchange, Place place, CancellationToken ended)
    {
        var page = new ArrayBufferWriter<byte>(4096);
        var said = service.Time.GetTimestamp();
        while (place.Left > 0)
        {
            ended.ThrowIfCancellationRequested();

            // Before looking: what comes in between completes it.
            var arrived = service.Arrived;
            page.ResetWrittenCount();
            var looked = Read(exchange, place, page);
            if (page.WrittenCount == 0)
            {
                var left = Heartbeat - service.Time.GetElapsedTime(said);
                if (left > TimeSpan.Zero && looked)
                {
                    // A prefix that matches little is looked for through the whole store: others have their turn in between.
                    await Task.Yield();
                    continue;
                }

                if (left > TimeSpan.Zero && await ArrivedAsync(arrived, left, ended))
                {
                    continue;
                }

                page.Write(place.Idle);
            }

            await exchange.Context.Response.BodyWriter.WriteAsync(page.WrittenMemory, ended);
            said = service.Time.GetTimestamp();
        }
    }

    /// <summary>True if something arrived before the next heartbeat.</summary>
    private async Task<bool> ArrivedAsync(Task arrived, TimeSpan left, CancellationToken ended)
    {
        try
        {
            await arrived.WaitAsync(left, service.Time, ended);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Writes the next events, and moves the place behind them; false if there was nothing to look at.</summary>
    private bool Read(Exchange exchange, Place place, ArrayBufferWriter<byte> page)
    {
        var stable = place.IsPortable ? service.StableThroughMs : 0;
        using var reader = service.Read();
        var arrivals = reader.ArrivedAfter(place.At.After, PageArrivals);
        foreach (var arrival in arrivals)
        {
            if (place.Left == 0 || page.WrittenCount >= PageBytes)
            {
                return true;
            }

            place.At = place.At with { After = arrival.Number };
            if (reader.Find(arrival.Key) is { } record && !place.At.WasSent(record, reader)
                && IsWanted(exchange, reader, record, place.Prefix))
            {
                page.Write(Encoding.ASCII.GetBytes($"id: {place.Id}\nevent: {RecordJson.NameOf(record)}\ndata: "));
                using (var json = Exchange.Json(page))
                {
                    json.WriteStartObject();
                    json.WriteNumber("arrival", arrival.Number);
                    RecordJson.WriteMembers(json, record, reader);
                    json.WriteEndObject();
                }

                page.Write("\n\n"u8);
                place.Left--;
            }
        }

        place.At = arrivals.Count < PageArrivals ? place.At.Drained(stable) : place.At;
        return arrivals.Count > 0;
    }

    /// <summary>A record whose claim is absent has no subject, so only a user who may read everything sees it.</summary>
    private static bool IsWanted(Exchange exchange, AssertionReader reader, Record record, Utf8Text prefix) =>
        (prefix.IsEmpty && ClaimRights.May(exchange, []))
        || ((record is Record.Learned model ? model.Prefix : reader.Claim(record.Id)?.Subject.Text) is { } path
            ? ConceptPath.IsUnder(path.Span, prefix.Span) && ClaimRights.May(exchange, path.Span)
            : ClaimRights.May(exchange, []));

    /// <summary>A browser that reconnects says where it was.</summary>
    private static Invalid? LastEvent(Exchange exchange, ref long since)
    {
        if (exchange.Context.Request.Headers["Last-Event-ID"] is not [{ } text])
        {
            return null;
        }

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out since)
            ? null
            : new Invalid(RefusalCodes.BadParameter, "Last-Event-ID", $"must be a feed position, not '{text}'");
    }

    private Invalid? Resume(Exchange exchange, out FeedPosition? position)
    {
        var text = exchange.Context.Request.Headers["Last-Event-ID"] is [{ } last]
            ? last
            : $"{exchange.Parameter("position")}";
        position = FeedPosition.Resume(text, service);
        return exchange.Parameter("since") is not null
            ? new(RefusalCodes.BadParameter, "?position", "pass either position or since, not both")
            : position is null ? Parameters.Bad("position", "start, now or the id of an event", text) : null;
    }

    private sealed class Place
    {
        public FeedPosition At { get; set; }

        /// <summary>Whether event ids are positions for any node, and not arrivals of this one.</summary>
        public bool IsPortable { get; init; }

        public string Id => IsPortable ? At.ToString() : At.After.ToString(CultureInfo.InvariantCulture);

        public byte[] Idle => Encoding.ASCII.GetBytes(IsPortable ? $"id: {Id}\nevent: idle\ndata: {{}}\n\n" : ":\n\n");

        public long Left { get; set; }

        public Utf8Text Prefix { get; init; }
    }
}
