using System.Net;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Http;

/// <summary>A read of claims takes what it holds from the node's working memory.</summary>
public sealed class ReadMemoryTests
{
    private const string Large = "/v1/query?prefix=s&lens=all&limit=1000";
    private const string Feed = "/v1/feed?position=start&follow=false";

    private static readonly string Batch = string.Join('\n', Enumerable.Range(0, 1000).Select(n =>
        $$"""{"subject":"s/{{n}}","predicate":"is","object":{"Text":"x"},"confidence":1}"""));

    [Fact]
    public async Task Without_memory_large_reads_are_refused_and_small_ones_and_writes_go_on()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1));
        using (cluster.Answers.Lease(cluster.Answers.Limit))
        {
            Assert.Equal(HttpStatusCode.OK, (await cluster.AskAsync(1, "/v1/assertions:batch", Batch)).Status);
            Assert.Equal(HttpStatusCode.OK, (await cluster.AskAsync(1, "/v1/query?subject=s/1")).Status);

            var (status, body) = await cluster.AskAsync(1, Large);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
            Assert.Contains("retry, ask for less, or give the node more memory", body, StringComparison.Ordinal);
        }

        Assert.Equal(HttpStatusCode.OK, (await cluster.AskAsync(1, Large)).Status);
        await Eventually.True("all is given back", () => cluster.Answers.Taken == 0, TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task A_read_that_can_never_fit_is_not_to_be_retried()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1));
        await cluster.AskAsync(1, "/v1/assertions:batch", Batch);
        cluster.AnswerBytes = 100_000;

        var (status, body) = await cluster.AskAsync(1, Large);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        Assert.Contains("are free: ask for less, or give the node more memory", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_feed_says_why_it_ends_and_goes_on_when_it_is_the_only_read()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1));
        await cluster.AskAsync(1, "/v1/assertions:batch", Batch);
        cluster.AnswerBytes = 100_000;
        await Eventually.True("all is given back", () => cluster.Answers.Taken == 0, TimeSpan.FromSeconds(30));
        using (cluster.Answers.Lease(1))
        {
            Assert.EndsWith("reconnect with the last id\n\n", (await cluster.AskAsync(1, Feed)).Body);
        }

        Assert.Equal(1000, (await cluster.AskAsync(1, Feed)).Body.Split("event: claim").Length - 1);
    }

    [Theory]
    [InlineData(3000, 1)]
    [InlineData(100, 30_000)]
    public async Task The_claims_of_a_page_take_no_more_than_is_counted(int claims, int textLength)
    {
        using var service = LoneService.Open(new FakeClock());
        var text = new string('x', textLength);
        await service.WriteAsync((_, made) =>
            made.AddRange(Enumerable.Range(0, claims).Select(n => Claim($"s/{n % 50}", "p", $"{n}{text}", 10))));
        var share = new MemoryShare(long.MaxValue);
        var exchange = new Exchange(new DefaultHttpContext(), new()) { Memory = new(share) };
        using var reader = service.Read();
        var (all, limits) = (KeySelection.Under(Utf8Text.Of("s")), exchange.Reads.Page(1000));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var page = reader.Keys(all, after: null, limits);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(claims, page.Keys.Sum(key => key.Claims.Count));
        Assert.InRange(share.Taken, allocated, 2 * allocated);
    }
}
