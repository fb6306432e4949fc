using System.Buffers;
using System.Text;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;

namespace Trefoil.Assertions.Http;

/// <summary>What arrives, as it arrives: server-sent events for clients, and pages of them for other nodes.</summary>
/// <remarks>A client that takes nothing is closed by Kestrel's least rate.</remarks>
internal sealed class FeedRoute(AssertionService service, AssertionCluster cluster, EventStreams streams)
{
    /// <summary>A slow client's page is also in a buffer and in the server, and the peers' next ones wait.</summary>
    private const int CopiesOfPage = 6;

    /// <summary>Something is sent this often: proxies close what is silent, and a client that is gone is noticed.</summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(15);

    private static readonly byte[] LacksMemory =
        [.. ": the node's memory is taken by other reads: reconnect with the last id\n\n"u8];

    private readonly PrefixArrivals _listed = new();

    public async Task FollowAsync(Exchange exchange)
    {
        if (FeedRequest.TryRead(exchange, service, out var request) is { } invalid)
        {
            await exchange.RefuseAsync(invalid);
        }
        else if (exchange.Context.Request.Headers[Passage.Header] is [{ } passed])
        {
            await AnswerPeerAsync(exchange, request, Passage.TryRead(passed));
        }
        else
        {
            await streams.ServeAsync(exchange, ended => ServeAsync(exchange, request, ended));
        }
    }

    private static void Write(ArrayBufferWriter<byte> events, MergedFeed feed, string kind, ReadOnlySpan<byte> data)
    {
        Encoding.ASCII.GetBytes($"id: {feed.Id}\nevent: {kind}\ndata: ", events);
        events.Write(data);
        events.Write("\n\n"u8);
    }

    private static void WriteIdle(ArrayBufferWriter<byte> events, MergedFeed feed)
    {
        if (feed.CountsArrivals)
        {
            events.Write(":\n\n"u8);
        }
        else
        {
            Write(events, feed, "idle", "{}"u8);
        }
    }

    /// <summary>Writes the events of a page, as far as the limit allows. Returns what is left of it.</summary>
    private static long WritePage(ArrayBufferWriter<byte> events, MergedFeed feed, FeedPage page, long left)
    {
        foreach (var entry in page.Entries)
        {
            feed.Advance(entry.At);
            Write(events, feed, entry.Kind, entry.Data.Span);
            if (--left == 0)
            {
                return 0;
            }
        }

        feed.Advance(page.End, page.IsDrained);
        if (feed.IsAtEnd)
        {
            Write(events, feed, "end", "{}"u8);
        }

        return left;
    }

    private async Task ServeAsync(Exchange exchange, FeedRequest request, CancellationToken ended)
    {
        await using var feed = new MergedFeed(service, cluster, exchange, request, _listed, ended);
        if (await feed.OpenAsync() is { } problem)
        {
            await exchange.RefuseAsync(problem);
            return;
        }

        var (body, events) = (exchange.Context.Response.BodyWriter, new ArrayBufferWriter<byte>(4096));
        events.Write(request.IsOwn && exchange.Map is { OwnsAll: false } ? ": only the ranges of this node\n"u8 : []);
        events.Write(": a feed of arrivals\nretry: 2000\n\n"u8);
        if (!feed.CountsArrivals)
        {
            WriteIdle(events, feed);
        }

        await body.WriteAsync(events.WrittenMemory, ended);
        var said = service.Time.GetTimestamp();
        for (var left = request.Limit; left > 0 && !feed.IsAtEnd;)
        {
            // A feed that cannot go on ends. Its client reconnects, and then learns the reason.
            if (await feed.NextAsync(Heartbeat - service.Time.GetElapsedTime(said)) is not { } page)
            {
                return;
            }

            events = new(); // A waiting feed keeps no long page's buffer.
            left = WritePage(events, feed, page, left);

            // Another node's next page may take that much longer.
            if (events.WrittenCount == 0 && service.Time.GetElapsedTime(said) >= Heartbeat - MergedFeed.PeerWait)
            {
                WriteIdle(events, feed);
            }

            if (events.WrittenCount > 0)
            {
                var bytes = (long)CopiesOfPage * events.WrittenCount;
                using var held = exchange.Memory.Share.TryLeaseOrOnly(bytes);
                if (held is null)
                {
                    await body.WriteAsync(LacksMemory, ended);
                    return;
                }

                await body.WriteAsync(events.WrittenMemory, ended);
                said = service.Time.GetTimestamp();
            }
        }
    }

    private async Task AnswerPeerAsync(Exchange exchange, FeedRequest request, Passage? passage)
    {
        if (passage is not { Among.Count: > 0 } || request.From is not [var from] || from.Node != service.Self)
        {
            await exchange.RefuseAsync(
                new Invalid(RefusalCodes.BadParameter, Passage.Header, "the position is not one of this node"));
            return;
        }

        exchange.Passage = passage;
        exchange.Map = await cluster.MapSinceAsync(passage.RangesVersion, exchange.Aborted);
        if (!exchange.Map.AnswersAlone || cluster.Host.NotJoined is not null)
        {
            await exchange.RefuseAsync(ProblemCodes.NotCaughtUp, "this node is catching up");
            return;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(exchange.Aborted, streams.Stopping);
        try
        {
            var page = await new LocalFeed(service, cluster, exchange, request, _listed)
                .ReadAsync(from, passage.Among, request.IsFinite ? TimeSpan.Zero : MergedFeed.PeerWait, ended.Token);
            exchange.Map = cluster.Map;
            await (page is null
                ? exchange.RefuseStaleAsync()
                : exchange.AnswerAsync(200, "application/octet-stream", page.Encode()));
        }
        catch (OperationCanceledException) when (streams.Stopping.IsCancellationRequested)
        {
            await exchange.RefuseAsync(ProblemCodes.Stopping, "the server is shutting down");
        }
    }
}
