using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

/// <summary>Requests that end in the middle, and what they leave behind.</summary>
public sealed class GoneClientTests
{
    [Theory]
    [InlineData("/write?db=db", "text/plain", true)]
    [InlineData("/write?db=db", "text/plain", false)]
    [InlineData("/query?db=db", "application/x-www-form-urlencoded", true)]
    [InlineData("/query?db=db", "application/json", true)]
    public async Task A_client_that_goes_away_in_the_middle_of_a_body_is_no_fault_of_the_server(string target, string type, bool isReset)
    {
        await using var store = await ServedStore.StartAsync();
        using (var client = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            await client.ConnectAsync(IPAddress.Loopback, store.Port, TestContext.Current.CancellationToken);
            await PartOfBody.SendAsync(client, $"POST {target} HTTP/1.1\r\nHost: a\r\nContent-Type: {type}", "m v=1 1\n");
            client.LingerState = new LingerOption(isReset, 0);
        }

        var route = target[..6];
        await Eventually.True("the request has ended", async () => Count(await MetricsAsync(), route) > (route == "/query" ? 1 : 0), TimeSpan.FromSeconds(10));
        Assert.Empty(store.Faults);
        Assert.DoesNotContain($"route=\"{route}\",status=\"500\"", await MetricsAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain("\"m\"", await store.QueryAsync("SHOW MEASUREMENTS"), StringComparison.Ordinal);

        Task<string> MetricsAsync() => store.SendAsync(HttpMethod.Get, "/metrics");
    }

    [Fact]
    public async Task A_packed_body_that_lacks_its_end_is_refused_and_none_of_it_stored()
    {
        await using var store = await ServedStore.StartAsync();
        var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            await gzip.WriteAsync(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(1, 100_000).Select(i => $"m v={i * 7919 % 100_003} {i}\n"))), TestContext.Current.CancellationToken);
        }

        var torn = new ByteArrayContent(packed.ToArray()[..(int)(packed.Length / 2)]);
        torn.Headers.ContentEncoding.Add("gzip");
        Assert.StartsWith("400 ", await store.SendAsync(HttpMethod.Post, "/write?db=db", torn), StringComparison.Ordinal);
        Assert.DoesNotContain("\"m\"", await store.QueryAsync("SHOW MEASUREMENTS"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_write_keeps_no_buffers_however_few_its_points_are()
    {
        using var world = SeriesWorld.Open(OneNode.Placement);
        using var service = new TimeSeriesService(
            world.Store, new FakePointHost(), () => SeriesWorld.At(1), TimeProvider.System, new QueryLimits(),
            failure => throw failure, OneNode.Links(TimeProvider.System));
        var route = new WriteRoute(
            service, OneNode.Coordinator(service, () => SeriesWorld.At(1)), new ApiMetrics(), new PortLimits());

        await WriteAsync("m s=\"short\" 1");
        Assert.Equal(1, route.Loaders.Idle);
        await WriteAsync(string.Concat(Enumerable.Repeat($"m s=\"{new string('x', 1 << 20)}\" 1\n", 20)));
        Assert.Equal(0, route.Loaders.Idle);

        async Task WriteAsync(string text)
        {
            var context = new DefaultHttpContext();
            context.Request.Body = new MemoryStream(Encoding.ASCII.GetBytes(text));
            Assert.Null(WriteRoute.TargetOf(new QueryCollection(new Dictionary<string, StringValues> { ["db"] = SeriesWorld.Database }), out var target));
            Assert.Null(await route.WriteAsync(context, target));
            await Eventually.True("the batch is released", () => route.Loaders.Unreleased == 0, TimeSpan.FromSeconds(10));
        }
    }

    private static long Count(string metrics, string route) =>
        metrics.Split('\n').Where(line => line.StartsWith($"trefoil_timeseries_http_requests_total{{route=\"{route}\"", StringComparison.Ordinal)).Sum(line => long.Parse(line.Split(' ')[1]));
}
