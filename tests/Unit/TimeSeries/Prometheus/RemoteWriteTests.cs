using Google.Protobuf;
using Snappier;
using Trefoil.TimeSeries.Prometheus;
using Trefoil.TimeSeries.Prometheus.Messages;
using Trefoil.Unit.TimeSeries.Http;
using Xunit;
using static Trefoil.Unit.TimeSeries.Prometheus.Remote;

namespace Trefoil.Unit.TimeSeries.Prometheus;

public sealed class RemoteWriteTests
{
    private const string Target = "/api/v1/prom/write?db=db";

    [Fact]
    public async Task Every_value_and_label_comes_back_and_InfluxQL_aggregates_the_finite_values()
    {
        await using var store = await ServedStore.StartAsync();
        var (stale, nan) =
            (BitConverter.UInt64BitsToDouble(0x7ff0000000000002), BitConverter.UInt64BitsToDouble(0x7ff8000000000001));
        Series[] series =
        [
            Series("A=first|__name__=m:a|path=C:\\new\\|text=a,b=\"c\" \n\t\0é😀|time=noon|value=high", (-1, -2.5),
                (0, 0), (1, 5e-324)),
            Series("__name__=up|job=a", (1, 1), (2, nan), (3, double.PositiveInfinity), (4, double.NegativeInfinity),
                (5, 3), (6, stale)),
            Series("__name__=void", (1, nan)),
            Series("job=nameless", (SampleLayout.MaxMs, double.MaxValue)),
        ];

        Assert.Equal("204", await WriteAsync(store.Http, "db", series));

        Assert.Equal(Show(series), await ReadAsync(store.Http, "db", Select("")));
        Assert.Equal(Show(series[..1]),
            await ReadAsync(store.Http, "db", Select("time=noon|value=high|path=C:\\new\\|text=~a.*")));
        Assert.Equal(Show(series[3..]), await ReadAsync(store.Http, "db", Select("__name__=")));
        Assert.EndsWith(
            """{"name":"up","tags":{"__name__":"up","job":"a"},"columns":["time","mean_value"],"values":[[0,2]]}]}]}""",
            await store.QueryAsync("SELECT mean(*) FROM up GROUP BY *"), StringComparison.Ordinal);
        Assert.EndsWith(
            """[[2000000,"NaN"],[3000000,"+Inf"],[4000000,"-Inf"],[6000000,"stale"]]}]}]}""",
            await store.QueryAsync("SELECT __nonfinite__ FROM up"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bad_samples_are_named_and_counted_and_the_rest_is_stored()
    {
        await using var store = await ServedStore.StartAsync(new() { MaxSeriesPerDatabase = 1 });
        var good = Series("z=1|empty=|__name__=good", (1, 1), (long.MaxValue, 2));
        good.Exemplars.Add(ByteString.Empty);
        good.Histograms.Add(ByteString.Empty);
        var request = new WriteRequest
        {
            Series =
            {
                good, Series("__name__=twice|a=1|a=2", (1, 1)),
                Series($"__name__=long|a={new string('x', 70_000)}", (1, 1)),
                Series("__name__=second", (1, 1)),
            },
            Metadata = { ByteString.Empty },
        };

        Assert.Equal(
            """400 {"error":"partial write: metric 'good': the time in milliseconds is outside the years 1677 to 2262\n"""
            + @"metric 'good': native histograms are not supported: turn send_native_histograms off\n"
            + @"metric 'twice': two labels have the same name\nmetric 'long': the labels are longer than 65535 bytes\n"
            + """max-series-per-database limit exceeded: (1) dropped=5"}""",
            await store.SendAsync(HttpMethod.Post, Target, Body(request)));
        Assert.Equal("__name__=good|z=1 1:1", await ReadAsync(store.Http, "db", Select("")));
        Assert.Matches(
            @"(?s)(?=.*points_written_total 1\n)(?=.*points_dropped_total 5\n)(?=.*prometheus_ignored_total 2\n)",
            store.Api.Metrics.Scrape());
    }

    [Fact]
    public async Task A_refused_request_is_retried_only_if_it_can_succeed_later()
    {
        await using var store = await ServedStore.StartAsync();
        var one = new WriteRequest { Series = { Series("__name__=m", (1, 1)) } };
        async Task ExpectAsync(string start, HttpContent body, string target = Target) =>
            Assert.StartsWith(start, (await store.SendAsync(HttpMethod.Post, target, body)).Replace(
                "{\"error\":\"", ""), StringComparison.Ordinal);
        HttpContent With(string header, string value)
        {
            var body = Body(one);
            body.Headers.Remove(header);
            body.Headers.Add(header, value);
            return body;
        }

        await ExpectAsync("400 database is required", Body(one), "/api/v1/prom/write");
        await ExpectAsync("503 database not found", Body(one), Target + "x");
        await ExpectAsync("503 retention policy not found", Body(one), Target + "&rp=x");
        await ExpectAsync("415 only remote write 1.0",
            With("Content-Type", "application/x-protobuf;proto=io.prometheus.write.v2.Request"));
        await ExpectAsync("415 Content-Encoding is snappy", With("Content-Encoding", "zstd"));
        await ExpectAsync("400 the body is not a valid Snappy block", Body([]));
        await ExpectAsync("400 the body is not a valid Snappy block", Body([0xff, 0xff, 0xff, 0xff, 0x07]));
        await ExpectAsync(
            "400 the body is not a valid Snappy block", Body(Snappy.CompressToArray(one.ToByteArray())[..^1]));
        await ExpectAsync("413 Request Entity Too Large", Body([0x80, 0x80, 0x80, 0x11, .. new byte[2 << 20]]));
        await ExpectAsync(
            "400 invalid remote write request", Body(Snappy.CompressToArray(one.ToByteArray().AsSpan(..^1))));
        await ExpectAsync("400 partial write: metric 'prom_metric_not_specified': a label is not UTF-8",
            Body(Snappy.CompressToArray([0x0a, 10, 0x0a, 6, 0x0a, 1, 0x61, 0x12, 1, 0xff, 0x12, 0])));
        Assert.Equal("", await ReadAsync(store.Http, "db", Select("")));

        await ExpectAsync("204", Body(new WriteRequest()));
        await ExpectAsync("204", With("Content-Type", "application/x-protobuf;proto=prometheus.WriteRequest"));
    }

    [Fact]
    public void Empty_samples_cannot_fill_more_memory_than_real_ones()
    {
        static bool Fits(int samples) => new SampleLoader(new(), maxBytes: 800)
            .TryRead(new WriteRequest { Series = { Series("__name__=m", new (long, double)[samples]) } }.ToByteArray());

        Assert.Equal((true, false), (Fits(100), Fits(101)));
    }
}
