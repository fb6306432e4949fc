using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Query;
using Trefoil.Wire.LineProtocol;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Downsampling;

/// <summary>A node in memory with a database "d", on a clock that starts at noon of 1 January 2026.</summary>
internal sealed class ContinuousNode : IAsyncDisposable
{
    private static readonly NodeId Self = new(1, 1);
    private readonly MemoryOrderedStore _ordered = new();
    private readonly TimeSeriesOptions _options;
    private int _counter;

    public ContinuousNode(ShardPlacement? placement = null, long sealBytes = 1 << 20)
    {
        _options = new() { Placement = placement, KeepsPlacement = placement is null };
        _options = _options with { SealBytes = sealBytes, SegmentBytes = 4000 };
        Open();
        Ask("CREATE DATABASE d");
    }

    public FakeClock Clock { get; } = new();

    public MemoryDisk Disk { get; } = new();

    public TimeSeriesService Service { get; private set; } = null!;

    public ContinuousRunner Runner { get; private set; } = null!;

    /// <summary>Writes line protocol whose times are minutes after the clock's start.</summary>
    public async Task WriteAsync(params string[] lines)
    {
        var noon = (Clock.GetUtcNow() - Clock.Elapsed).ToUnixTimeSeconds();
        var text = lines.Select(line => line.Split(' '))
            .Select(parts => $"{parts[0]} {parts[1]} {noon + (60 * int.Parse(parts[2], null))}");
        var loader = new PointLoader();
        Assert.True(loader.TryRead(Encoding.UTF8.GetBytes(string.Join('\n', text)), TimePrecision.Seconds, 0));
        var stored = await Service.Queries.Sink!("d", "", loader.Batch);
        Assert.Equal(lines.Length, Assert.IsType<WriteResult.Stored>(stored).Written);
    }

    /// <summary>The rows of an answer after their series' tags, with times as on a clock.</summary>
    public string Ask(string query)
    {
        var results = Service.Queries.RunAsync(AskedStore.Parse(query), new QueryRequest { Database = "d" });
        return string.Join("; ", results.ToBlockingEnumerable().SelectMany(result => result.Series
            .SelectMany(series => Enumerable.Range(0, series.Count).Select(row => string.Join(' ', series.Tags
                .Select(tag => $"{tag.Key}={tag.Value}").Concat(series[row].ToArray().Select(Show)))))
            .Concat(result.Error is null ? [] : [$"error: {result.Error}"])));
    }

    /// <summary>Lets time pass at once, then makes all runs that are due, and returns their number.</summary>
    public async Task<int> RunAfterAsync(double minutes)
    {
        Clock.Advance(TimeSpan.FromMinutes(minutes));
        var runs = 0;
        while (await Runner.StepAsync())
        {
            Assert.InRange(++runs, 1, 1000);
        }

        return runs;
    }

    /// <summary>A crash leaves everything in the WAL, and a clean stop moves it into the ordered store.</summary>
    public async Task RestartAsync(bool cleanly)
    {
        await Runner.DisposeAsync();
        Service.Pump.Dispose();
        (cleanly ? Service.Store.Close : (Action)Service.Store.Dispose)();
        Open();
    }

    public async ValueTask DisposeAsync()
    {
        await Runner.DisposeAsync();
        Service.Dispose();
    }

    private static string Show(Cell cell) => cell.Kind == CellKind.Time
        ? DateTime.UnixEpoch.AddTicks(cell.Integer / 100).ToString("HH:mm", null)
        : cell.ToString();

    private HybridTime Read() =>
        new(Clock.GetUtcNow().ToUnixTimeMilliseconds(), (ushort)Interlocked.Increment(ref _counter), Self);

    private void Open()
    {
        var store = ((StoreOpenResult.Opened)TimeSeriesStore.Open(
            Disk, "wal/ts", _ordered, _options, new FakePointHost())).Store;
        var links = OneNode.Links(Clock);
        Service = new TimeSeriesService(
            store, new FakePointHost(), Read, Clock, new QueryLimits(), error => throw error, links);
        Service.Queries.Sink = (database, policy, batch) =>
            Service.Pump.MergeAsync(database, policy, batch, Read().Packed);
        Runner = new ContinuousRunner(Service, TimeSpan.FromMinutes(5), Clock)
        {
            View = () => new(Self, [Self], IsReady: true),
            Cluster = () => (OneNode.Lone, links.Schema),
            Name = () => "here",
            Faulted = fault => Assert.Fail(fault.ToString()),
        };
    }
}
