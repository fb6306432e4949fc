using System.Text;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Trefoil.Wire.LineProtocol;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

/// <summary>A client's write takes what it holds from the node's working memory.</summary>
[Collection(nameof(Exclusive))] // It measures the heap.
public sealed class WriteMemoryTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly string Text = new('x', 1000);

    private static readonly Dictionary<string, (int Lines, Func<int, string> Line)> Shapes = new()
    {
        ["short points"] = (100_000, n => $"m v=1 {n}"),
        ["wide points"] = (2000, n => $"m {string.Join(',', Enumerable.Range(0, 100).Select(i => $"f{i}=1"))} {n}"),
        ["texts"] = (5000, n => $"m s=\"{Text}\" {n}"),
        ["series"] = (20_000, n => $"m,pod=pod-{n} v=1 1"),
        ["measurements"] = (10_000, n => $"m{n} v=1 1"),
    };

    private readonly SeriesWorld _world = new() { Options = new() { Placement = OneNode.Placement } };
    private readonly TaskCompletionSource _goOn = new();
    private readonly WorkingMemory _memory;
    private readonly TimeSeriesService _service;
    private readonly WriteRoute _route;
    private long _limit = 256 << 20;

    public WriteMemoryTests()
    {
        _world.Start();
        _world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        _memory = new(() => _limit);
        _service = new(
            _world.Store, new FakePointHost { Memory = _memory }, () => SeriesWorld.At(1), TimeProvider.System,
            new QueryLimits(), failure => throw failure, OneNode.Links(TimeProvider.System));
        _route = new(_service, OneNode.Coordinator(_service, () => SeriesWorld.At(1)), new ApiMetrics(), new());
    }

    public static TheoryData<string> Names => [.. Shapes.Keys];

    public void Dispose()
    {
        _goOn.TrySetResult();
        _service.Dispose();
        _world.Dispose();
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_write_that_waits_for_the_store_holds_no_more_than_is_counted(string shape)
    {
        var body = Body(Shapes[shape].Lines, Shapes[shape].Line);
        Assert.Null(await WriteAsync(Body(1, Shapes[shape].Line)));
        var held = _service.Pump.RunAsync(_ => _goOn.Task.Wait(Deadline) ? "" : "late");
        var before = GC.GetTotalMemory(forceFullCollection: true);

        var write = WriteAsync(body);
        await Eventually.True("it waits", () => _service.Pump.WaitingBytes > 0, Deadline);
        var (heap, counted) = (GC.GetTotalMemory(forceFullCollection: true) - before, _memory.All.Taken);
        _goOn.SetResult();

        Assert.InRange(heap, long.MinValue, counted + (counted / 10));
        Assert.Null(await write);
        await held;
        await Eventually.True("all is given back", () => _memory.All.Taken == 0, Deadline);
    }

    [Fact]
    public async Task A_write_waits_until_others_have_given_its_memory_back()
    {
        var others = _memory.Requests.Lease(_memory.Requests.Limit - (2 << 20));
        var large = WriteAsync(Body(1000, Shapes["texts"].Line));

        Assert.Null(await WriteAsync(Body(1, Shapes["short points"].Line)));
        Assert.False(large.IsCompleted);
        others.Dispose();
        Assert.Null(await large);
    }

    [Fact]
    public async Task A_write_that_can_never_fit_is_refused_with_the_remedy_and_leaves_nothing()
    {
        _limit = 16 << 20;

        Assert.Equal(new(413, WorkingMemory.NeverFits), await WriteAsync(Body(5000, Shapes["texts"].Line)));
        Assert.Equal((0, 0), (_service.Store.SeriesCount, _memory.All.Taken));
        Assert.Null(await WriteAsync(Body(1000, Shapes["texts"].Line)));
    }

    private static byte[] Body(int lines, Func<int, string> line) =>
        Encoding.ASCII.GetBytes(string.Join('\n', Enumerable.Range(0, lines).Select(line)));

    private Task<Refusal?> WriteAsync(byte[] body) => _route.WriteAsync(
        new DefaultHttpContext { Request = { Body = new MemoryStream(body), ContentLength = body.Length } },
        new WriteTarget(SeriesWorld.Database, "", TimePrecision.Nanoseconds));
}
