using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

/// <summary>What clients are told while a node has no shards yet, or keeps nothing any more.</summary>
public sealed class OpeningTests
{
    [Fact]
    public async Task Requests_wait_while_nodes_agree_on_who_keeps_what()
    {
        await using var served = await ServedStore.StartAsync();
        var agreed = new TaskCompletionSource();
        served.Host.Serving = agreed.Task;
        var write = served.WriteAsync("m f=1 1");
        Assert.StartsWith("503", await served.SendAsync(HttpMethod.Get, "/health"), StringComparison.Ordinal);
        Assert.StartsWith("200", await served.SendAsync(HttpMethod.Get, "/metrics"), StringComparison.Ordinal);
        Assert.False(write.IsCompleted);

        agreed.SetResult();

        Assert.Equal("204", await write);
        Assert.Contains("[1,1]", await served.QueryAsync("SELECT f FROM m"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Whoever_comes_after_the_store_was_taken_away_is_told_why()
    {
        await using var served = await ServedStore.StartAsync();
        served.Api.Close("it is elsewhere");

        Assert.Equal("503 {\"error\":\"it is elsewhere\"}", await served.WriteAsync("m f=1"));
        Assert.Contains("\"message\":\"it is elsewhere\",\"status\":\"fail\"", await served.SendAsync(HttpMethod.Get, "/health"), StringComparison.Ordinal);
    }
}
