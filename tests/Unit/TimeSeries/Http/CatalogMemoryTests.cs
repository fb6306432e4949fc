using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

/// <summary>Writes at a node whose catalog has little memory left.</summary>
public sealed class CatalogMemoryTests
{
    private const int Limit = 200_000;

    [Theory]
    [InlineData("m{0} v=1 1")]
    [InlineData("known,pod={0} v=1 1")]
    [InlineData("known,k{0}=x v=1 1")]
    [InlineData("known f{0}=1 1")]
    public async Task What_does_not_fit_is_refused_and_known_series_go_on(string pattern)
    {
        await using var served = await StartAsync();

        var answer = await served.WriteAsync($"{Lines(pattern, 0, 2000)}\nknown v=2 2");

        Assert.StartsWith("400 {\"error\":\"partial write: no memory for new series", answer, StringComparison.Ordinal);
        Assert.Contains("give the nodes more memory", answer, StringComparison.Ordinal);
        Assert.InRange(served.Service.Store.Memory.Used, Limit / 4, Limit);
        Assert.Contains(
            "[2,2]", await served.QueryAsync("SELECT v FROM known WHERE time = 2"), StringComparison.Ordinal);
        served.Host.CatalogLimit = 0;
        Assert.Equal("204", await served.WriteAsync("known v=3 3"));
        served.Host.CatalogLimit = 100 * Limit;
        Assert.Equal("204", await served.WriteAsync(Lines(pattern, 0, 2000)));
    }

    [Theory]
    [InlineData("m{0} v=1 1")]
    [InlineData("known,pod={0} v=1 1")]
    public async Task Concurrent_writes_do_not_take_the_same_room(string pattern)
    {
        await using var served = await StartAsync();
        var memory = served.Service.Store.Memory;
        using var held = await HeldPump.BeginAsync(served.Service.Pump);

        var writes = Enumerable.Range(0, 8).Select(turn => served.WriteAsync(Lines(pattern, 400 * turn, 400))).ToList();
        await Testing.Eventually.True("some wait", () => served.Service.Pump.WaitingBytes > 0, TimeSpan.FromSeconds(20));
        held.Dispose();
        await Task.WhenAll(writes);

        Assert.InRange(memory.Used, Limit / 4, Limit);
        await Testing.Eventually.True(
            "all reservations are returned", () => memory.Free == Limit - memory.Used, TimeSpan.FromSeconds(20));
    }

    private static string Lines(string pattern, int first, int count) =>
        string.Join('\n', Enumerable.Range(first, count)
            .Select(n => pattern.Replace("{0}", $"{n}", StringComparison.Ordinal)));

    private static async Task<ServedStore> StartAsync()
    {
        var served = await ServedStore.StartAsync();
        Assert.Equal("204", await served.WriteAsync("known v=1 1"));
        served.Host.CatalogLimit = Limit;
        return served;
    }
}
