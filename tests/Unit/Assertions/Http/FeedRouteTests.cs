using System.Text;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Security;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Http;

public class FeedRouteTests
{
    [Fact]
    public async Task A_feed_of_what_hardly_ever_comes_beats_while_it_looks_and_ends_with_its_client()
    {
        var clock = new SteppingClock();
        using var service = LoneService.Open(clock);
        await service.WriteAsync((_, records) => records.AddRange(Enumerable.Range(0, 3000).Select(i => Claim("a", "p", $"{i}", 1))));
        using var client = new CancellationTokenSource();
        using var body = new MemoryStream();
        clock.AtStep(14, client.Cancel);

        var feed = FollowAsync(service, "since=0&prefix=b", body, client.Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => feed.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        Assert.Equal(": a feed of arrivals\nretry: 2000\n\n:\n\n:\n\n", Encoding.ASCII.GetString(body.ToArray()));
    }

    [Fact]
    public async Task A_feed_reads_no_body_outside_its_prefix()
    {
        using var service = LoneService.Open(TimeProvider.System);
        var large = Enumerable.Range(0, 40).Select(i => Claim($"bc/{i}", "p", new string('x', 50_000), 1));
        await service.WriteAsync((_, records) => records.AddRange([.. large, Claim("b/1", "p", "wanted", 1)]));
        using var body = new MemoryStream();

        var before = GC.GetAllocatedBytesForCurrentThread();
        var feed = FollowAsync(service, "since=0&prefix=b&follow=false", body, TestContext.Current.CancellationToken);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        await feed;
        Assert.InRange(allocated, 0, 1 << 20);
        Assert.Equal(1, body.ToArray().AsSpan().Count("event: claim"u8));
    }

    private static Task FollowAsync(AssertionService service, string query, Stream body, CancellationToken aborted)
    {
        var context = new DefaultHttpContext { RequestAborted = aborted };
        context.Response.Body = body;
        Assert.Null(RequestTarget.TryRead($"/v1/feed?{query}", out var target));
        var access = AccessControl.Open(TimeProvider.System);
        var identity = new RequestIdentity(
            context, new("/v1/feed", Need.ReadClaims, Writes: false), access)
        { Caller = access.Anonymous };
        return new FeedRoute(service, null!, new(new ApiMetrics(), CancellationToken.None))
            .FollowAsync(new(context, target) { Identity = identity });
    }

    /// <summary>Ten seconds go by whenever it is read.</summary>
    private sealed class SteppingClock : TimeProvider
    {
        private int _reads;
        private int _step;
        private Action _then = () => { };

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void AtStep(int step, Action then) => (_step, _then) = (step, then);

        public override long GetTimestamp()
        {
            if (++_reads == _step)
            {
                _then();
            }

            return TimeSpan.FromSeconds(10 * _reads).Ticks;
        }
    }
}
