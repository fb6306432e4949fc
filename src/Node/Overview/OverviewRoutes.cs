using System.Text.Json;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Service;
using Trefoil.Node.Context;

namespace Trefoil.Node.Overview;

/// <summary><c>/v1/overview</c> and its feed.</summary>
internal sealed class OverviewRoutes(NodeContext node, Gatherer gatherer)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Starts the timeline and serves the routes. The data models must have started.</summary>
    public static void Start(NodeContext node)
    {
        var watcher = new ClusterWatcher(node);
        var gatherer = new Gatherer(node, watcher, new(node));
        node.Stops.Push(watcher.DisposeAsync);
        node.Stops.Push(gatherer.DisposeAsync);
        var routes = new OverviewRoutes(node, gatherer);
        node.Api.NodeRoutes["/v1/overview"] = routes.GetAsync;
        node.Api.NodeRoutes["/v1/overview/feed"] = routes.FollowAsync;
    }

    private static byte[] Json(ClusterOverview overview) =>
        JsonSerializer.SerializeToUtf8Bytes(overview, OverviewJson.Default.ClusterOverview);

    private static Task StoppingAsync(Exchange exchange) =>
        exchange.RefuseAsync(ProblemCodes.Starting, "the node is stopping; ask another one");

    private async Task GetAsync(Exchange exchange)
    {
        if (Parameters.Number(exchange, "since", 0, long.MaxValue, -1, out var since) is { } invalid)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        if (gatherer.GetAsync() is not { } gathering)
        {
            await StoppingAsync(exchange);
            return;
        }

        var overview = (await gathering).WithSamples(row =>
            since >= 0 ? row.Samples.Where(sample => sample.Time > since) : row.Samples.TakeLast(row.Reachable ? 1 : 0));
        exchange.Context.Response.Headers.CacheControl = "no-store";
        await exchange.AnswerAsync(200, "application/json", Json(overview));
    }

    private Task FollowAsync(Exchange exchange) =>
        Parameters.Number(exchange, "limit", 1, long.MaxValue, long.MaxValue, out var limit) is { } invalid
            ? exchange.RefuseAsync(invalid)
        : node.Status.IsStopping ? StoppingAsync(exchange)
        : node.Api.Streams.ServeAsync(exchange, ended => PumpAsync(exchange, limit, ended));

    /// <summary>Ends as soon as the node begins to stop, so that the client moves to another one.</summary>
    private async Task PumpAsync(Exchange exchange, long left, CancellationToken ended)
    {
        var writer = exchange.Context.Response.BodyWriter;
        using var timer = new PeriodicTimer(Interval, node.Time);
        Dictionary<string, long> sent = []; // for each node, since their clocks differ
        await writer.WriteAsync("retry: 1000\n\n"u8.ToArray(), ended);
        while (!node.Status.IsStopping && gatherer.GetAsync() is { } gathering)
        {
            var all = await gathering.WaitAsync(ended);
            var news = all.WithSamples(row => row.Samples.Where(sample => sample.Time > sent.GetValueOrDefault(row.Id)));
            sent = all.Nodes.ToDictionary(row => row.Id, row => row.Samples is [.., var last] ? last.Time : 0);
            await writer.WriteAsync((byte[])[.. "data: "u8, .. Json(news), .. "\n\n"u8], ended);
            if (--left == 0)
            {
                return;
            }

            await timer.WaitForNextTickAsync(ended);
        }
    }
}
