using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

/// <summary>An empty store in memory behind a real port.</summary>
internal sealed class ServedStore : IAsyncDisposable
{
    private readonly TimeSeriesListener _listener;
    private readonly HttpClient _http;
    private TimeSeriesService? _service;

    private ServedStore(TimeSeriesApi api, TimeSeriesListener listener, int port, ConcurrentQueue<Exception> faults)
    {
        (Api, _listener, Port, Faults) = (api, listener, port, faults);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
    }

    public TimeSeriesService Service => _service!;

    public FakePointHost Host { get; } = new();

    public TimeSeriesApi Api { get; }

    public int Port { get; }

    public HttpClient Http => _http;

    /// <summary>What a node would log as errors.</summary>
    public ConcurrentQueue<Exception> Faults { get; }

    /// <summary>With a database <c>db</c>.</summary>
    public static async Task<ServedStore> StartAsync(TimeSeriesOptions? options = null, QueryLimits? limits = null)
    {
        var served = await StartingAsync();
        served.Open(options ?? new TimeSeriesOptions(), limits);
        await served.QueryAsync("CREATE DATABASE db");
        return served;
    }

    /// <summary>While it is not open yet.</summary>
    public static async Task<ServedStore> StartingAsync()
    {
        var faults = new ConcurrentQueue<Exception>();
        var api = new TimeSeriesApi(new FakePointHost().Port, (_, fault) => faults.Enqueue(fault));
        var port = Loopback.FreePort();
        return new ServedStore(api, await TimeSeriesListener.StartAsync(api, new IPEndPoint(IPAddress.Loopback, port), CancellationToken.None), port, faults);
    }

    public void Open(TimeSeriesOptions options, QueryLimits? limits = null)
    {
        var opened = (StoreOpenResult.Opened)TimeSeriesStore.Open(
            new MemoryDisk(), "wal/ts", new MemoryOrderedStore(), options with { Placement = OneNode.Placement }, Host);
        var ticks = 0L;
        _service = new TimeSeriesService(
            opened.Store, Host, Read, TimeProvider.System, limits ?? new QueryLimits(), error => throw error,
            OneNode.Links(TimeProvider.System));
        Api.Open(_service, OneNode.Coordinator(_service, Read));

        HybridTime Read() => new(Interlocked.Increment(ref ticks), 0, new NodeId(1, 1));
    }

    public Task<string> WriteAsync(string points, string more = "") => SendAsync(HttpMethod.Post, "/write?db=db" + more, new StringContent(points));

    public Task<string> QueryAsync(string query, string more = "") =>
        SendAsync(HttpMethod.Post, "/query?epoch=ns&db=db" + more, new FormUrlEncodedContent([new("q", query)]));

    /// <summary>Status and body of the answer.</summary>
    public async Task<string> SendAsync(HttpMethod method, string target, HttpContent? body = null)
    {
        using var request = new HttpRequestMessage(method, target) { Content = body };
        using var answer = await _http.SendAsync(request);
        return $"{(int)answer.StatusCode} {Encoding.UTF8.GetString(await answer.Content.ReadAsByteArrayAsync())}".TrimEnd();
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _listener.DisposeAsync();
        _service?.Dispose();
        Assert.Empty(Faults);
    }
}
