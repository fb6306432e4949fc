using System.Net;
using System.Text.Json;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Nodes 1 and 2 own all claims. A node that is sent a copy holds it until the test releases it.</summary>
public sealed class SlowOwnerTests : IAsyncLifetime
{
    private const string Claim = """{"subject":"s/1","predicate":"p","object":{"Text":"v"},"confidence":1}""";

    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    private readonly FakeClock _clock = new();
    private readonly TaskCompletionSource _released = new();
    private ServedCluster _cluster = null!;
    private int _held;

    public async ValueTask InitializeAsync()
    {
        _cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1, 2]), time: _clock);
        await _cluster.ReplicateAsync();
    }

    public ValueTask DisposeAsync()
    {
        _released.TrySetResult();
        return _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("/v1/assertions?ack=all")]
    [InlineData("/v1/assertions?ack=quorum")]
    [InlineData("/v1/assertions:batch?ack=all")]
    public async Task A_write_counts_a_copy_that_takes_nine_seconds(string route)
    {
        var writing = await HoldAsync(route, Claim);

        _clock.Advance(TimeSpan.FromSeconds(9));
        _released.SetResult();

        Assert.Equal(2, CopiesIn(await writing));
        Assert.Empty(_cluster.Of(1).Backlog.Behind);
    }

    [Fact]
    public async Task A_model_counts_a_copy_that_takes_nine_seconds()
    {
        await _cluster.AskAsync(1, "/v1/assertions?ack=all", Claim);
        var learning = await HoldAsync("/v1/models/learn?prefix=s", "", copies: 2);
        await Eventually.True("the write waits", () => _clock.HasTimerIn(TimeSpan.FromSeconds(5)), Long);

        _clock.Advance(TimeSpan.FromSeconds(9));
        _released.SetResult();

        Assert.InRange(CopiesIn(await learning), 2, 3);
    }

    [Fact]
    public async Task A_write_stops_waiting_for_an_owner_that_is_declared_dead()
    {
        var check = TimeSpan.FromMilliseconds(200);
        var writing = await HoldAsync("/v1/assertions?ack=all", Claim);
        await Eventually.True("the call waits", () => _clock.HasTimerIn(check), Long);

        _cluster.Dead = 2;
        _cluster.Show(1);
        _clock.Advance(check);

        Assert.Contains("copies_missing", (await writing).Body);
        Assert.Equal([_cluster.ServiceOf(2).Self], _cluster.Of(1).Backlog.Behind);
    }

    [Fact]
    public async Task A_forwarded_write_that_times_out_says_that_it_is_stored()
    {
        _cluster.RequestTimeout = TimeSpan.FromSeconds(24);
        var writing = await HoldAsync("/v1/assertions?ack=all", Claim, node: 3);
        await Eventually.True("the owner waits", () => _clock.HasTimerIn(TimeSpan.FromSeconds(1.5)), Long);

        // The owner must answer before node 3 gives up on it, after half of the timeout.
        _clock.Advance(TimeSpan.FromSeconds(9.6));

        Assert.Contains("copies_missing", (await writing).Body);
    }

    private static int CopiesIn((HttpStatusCode Status, string Body) answer)
    {
        Assert.True(JsonElement.Parse(answer.Body).TryGetProperty("copies", out var copies), answer.Body);
        return copies.GetArrayLength();
    }

    /// <summary>Begins a request, and returns it once so many of its copies are held.</summary>
    private async Task<Task<(HttpStatusCode Status, string Body)>> HoldAsync(
        string route, string body, int node = 1, int copies = 1)
    {
        _cluster.Storing = () =>
        {
            Interlocked.Increment(ref _held);
            _released.Task.Wait();
        };
        var asking = _cluster.AskAsync(node, route, body);
        await Eventually.True("the copies arrive", () => Volatile.Read(ref _held) == copies, Long);
        return asking;
    }
}
