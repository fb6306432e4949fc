using Trefoil.Claims;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Claims;

/// <summary>The .NET client against nodes in this process.</summary>
public sealed class ServedClientTests
{
    private static readonly SigningKey Key = SigningKey.Generate();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Batches_pages_and_signed_acts_work()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1, [1]));
        using var client = ClientOf(cluster, 1);
        var claims =
            Enumerable.Range(0, 2100).Select(i => new Claim($"n/{i / 2:0000}", "is", long.MaxValue - i, 0.5)).ToList();

        var receipts = await client.PutAllAsync(claims, Token);
        var id = receipts[0].Id;
        await client.VoteAsync(id, 1, Token);
        await client.VoteAsync(id, -0.25, Token);
        await client.ReviewAsync(id, "Approved", Token);
        await client.RetractAsync(id, Token);

        Assert.Equal(claims.Select(claim => new Receipt(Key.Sign(claim).ComputeId(), true, false)), receipts);
        Assert.Equal(
            claims.Where((_, i) => i % 2 == 1).Select(claim => claim.Value),
            await client.QueryAsync(
                new() { Prefix = "n", Trust = new Dictionary<string, double> { [Key.Agent] = 0.5 } }, Token)
                .Select(answer => answer.Value!).ToListAsync(Token));
        Assert.Equal(1049, await client.ContestedAsync("n", cancellation: Token).CountAsync(Token));
        var stored = (await client.GetAsync(id, Token))!;
        Assert.Equal(
            (-0.25, "Approved", true, true), (stored.Votes, stored.State, stored.Retracted, stored.Claim.Verify()));
        Assert.Null(await client.GetAsync(new string('0', 64), Token));
        Assert.Null(await client.AskAsync("n", "is", cancellation: Token));
    }

    [Fact]
    public async Task The_feed_goes_on_at_another_node_and_repeats_only_what_was_not_stable()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1, 2, 3]));
        await cluster.ReplicateAsync();
        cluster.ServiceOf(1).OthersThroughMs = long.MaxValue; // no other node takes writes while it runs
        using var writer = ClientOf(cluster, 1, ack: "all");
        await writer.PutAllAsync(Enumerable.Range(0, 600).Select(i => new Claim("old", "is", i, 1)), Token);
        using var reader = new ClaimClient([Url(cluster, 1), Url(cluster, 2)]);
        await using var feed = reader.FollowAsync(position: "start", cancellation: Token).GetAsyncEnumerator(Token);
        await TakeAsync(feed, "old", 600);
        await writer.PutAsync(new("recent", "is", 1, 1), Token);
        await TakeAsync(feed, "recent", 1);

        cluster.Dead = 1;
        cluster.Show(2, 3);
        var clock = cluster.ServiceOf(1).AcceptedThroughMs + 1000; // each node's clock counts its readings
        Assert.Contains(Enumerable.Range(0, 100_000), _ => cluster.ServiceOf(2).AcceptedThroughMs > clock);
        await cluster.StopAsync(1);
        using var other = ClientOf(cluster, 2);
        await other.PutAsync(new("later", "is", 1, 1), Token);

        Assert.DoesNotContain("old", await TakeAsync(feed, "later", 1));
        await using var resumed =
            other.FollowAsync(position: feed.Current.Position, cancellation: Token).GetAsyncEnumerator(Token);
        await other.PutAsync(new("last", "is", 1, 1), Token);
        Assert.Equal(["last"], await TakeAsync(resumed, "last", 1));
    }

    [Fact]
    public async Task A_session_outlives_its_node_once_repair_has_passed_it()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [1, 2]));
        var gone = $"1-0-{new string('9', 32)}";

        cluster.ServiceOf(1).OthersThroughMs = 0;
        Assert.Contains("not_caught_up", (await cluster.AskAsync(1, "/v1/query?subject=a", null, gone)).Body);
        cluster.ServiceOf(1).OthersThroughMs = 1;
        Assert.Contains("answers", (await cluster.AskAsync(1, "/v1/query?subject=a", null, gone)).Body);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_vote_finds_the_claim_that_the_session_wrote_at_a_node_that_has_died(int knownDead)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1, 2, 3]));
        await cluster.ReplicateAsync();
        var claim = Assertions.Store.StoreWorld.Claim("a", "p", "v", 1);
        cluster.Of(2).Compare = async () => await cluster.ServiceOf(2).Pump.PostAsync([claim]) is not null;
        using var client = ClientOf(cluster, 2);
        client.Session = $"5-0-{cluster.ServiceOf(1).Self}";
        cluster.Dead = knownDead;
        cluster.Show(2);
        await cluster.StopAsync(1);

        await client.VoteAsync($"{claim.Id}", 1, Token);

        Assert.Equal(1, (await client.GetAsync($"{claim.Id}", Token))!.Votes);
    }

    /// <summary>The subjects of the claims up to so many of one.</summary>
    private static async Task<List<string>> TakeAsync(IAsyncEnumerator<FeedEvent> feed, string subject, int count)
    {
        List<string> seen = [];
        while (count > 0 && await feed.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60), Token))
        {
            if (feed.Current.Claim is { } claim)
            {
                Assert.True(claim.Verify());
                seen.Add(claim.Subject);
                count -= claim.Subject == subject ? 1 : 0;
            }
        }

        return seen;
    }

    private static string Url(ServedCluster cluster, int node) => $"http://127.0.0.1:{cluster.PortOf(node)}";

    private static ClaimClient ClientOf(ServedCluster cluster, int node, string? ack = null) =>
        new([Url(cluster, node)], new() { Key = Key, Ack = ack, Timeout = TimeSpan.FromMinutes(2) });
}
