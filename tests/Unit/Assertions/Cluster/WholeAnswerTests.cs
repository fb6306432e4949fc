using System.Net;
using System.Text;
using System.Text.Json;
using Trefoil.Assertions.Http;
using Trefoil.Claims;
using Trefoil.Cli.Assert;
using Trefoil.Unit.Cli.Input;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Five nodes, of which each owns three of five shards.</summary>
public sealed class WholeAnswerTests
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_finite_feed_has_each_claim_once_through_any_node_and_a_nodes_own_has_its_ranges()
    {
        await using var cluster = await StartAsync();
        var ids = await PostAsync(cluster, 0, 100);

        foreach (var node in Enumerable.Range(1, 5))
        {
            var (_, body) = await cluster.AskAsync(node, "/v1/feed?position=start&follow=false");
            Assert.Equal(ids.Order(), IdsIn(body).Order());
            Assert.EndsWith("event: end\ndata: {}\n\n", body, StringComparison.Ordinal);
        }

        var (_, own) = await cluster.AskAsync(1, "/v1/feed?since=0&follow=false");
        Assert.StartsWith(": only the ranges of this node\n", own, StringComparison.Ordinal);
        Assert.Equal(cluster.ServiceOf(1).Counts.Claims, IdsIn(own).Count);
        Assert.Empty(cluster.Faults);
    }

    [Theory]
    [InlineData("s", 700)]
    [InlineData("s/7", 1)]
    public async Task A_strict_feed_has_the_claims_of_its_prefix_and_those_that_came_since(string prefix, int count)
    {
        await using var cluster = await StartAsync();
        var feed = $"/v1/feed?position=start&follow=false&prefix={prefix}";
        Assert.Empty(IdsIn((await cluster.AskAsync(1, feed + "&strict=true")).Body));
        await PostAsync(cluster, 0, 700);

        var strict = IdsIn((await cluster.AskAsync(1, feed + "&strict=true")).Body);

        Assert.Equal(count, strict.Count);
        Assert.Equal(IdsIn((await cluster.AskAsync(1, feed)).Body).Order(), strict.Order());
    }

    [Fact]
    public async Task A_position_goes_on_at_another_node_without_repeats_although_ranges_were_split()
    {
        await using var cluster = await StartAsync();
        await PostAsync(cluster, 0, 50);
        var (_, first) = await cluster.AskAsync(1, "/v1/feed?position=start&follow=false");
        cluster.Ranges.Map.Ranges.ToList().ForEach(range => cluster.Ranges.Split(range.Id, "s/6"));
        cluster.Show(1, 2, 3, 4, 5);
        var later = await PostAsync(cluster, 50, 50);

        var position = first.Split('\n').Last(line => line.StartsWith("id: ", StringComparison.Ordinal))[4..];

        // A finite feed would go on only with the owners that pass its barrier, which may be others than before.
        var (_, rest) = await cluster.AskAsync(3, $"/v1/feed?position={position}&limit={later.Count}");

        Assert.Equal(later.Order(), IdsIn(rest).Order());
    }

    [Fact]
    public async Task A_follower_misses_nothing_while_a_range_moves_and_a_node_is_lost()
    {
        await using var cluster = await StartAsync();
        using var client = new ClaimClient([$"http://127.0.0.1:{cluster.PortOf(1)}"]);
        using var silent = CancellationTokenSource.CreateLinkedTokenSource(Ended);
        await using var feed =
            client.FollowAsync(position: "start", cancellation: silent.Token).GetAsyncEnumerator(silent.Token);
        await ExpectAsync(await PostAsync(cluster, 0, 40));

        var range = cluster.Ranges.Map.Ranges.First().Id;
        cluster.Ranges.Move(range, 2, 3);
        cluster.Show(1, 2, 3, 4, 5);
        await ExpectAsync(await PostAsync(cluster, 40, 40));

        var unseen = await PostAsync(cluster, 80, 40);
        await cluster.StopAsync(3);
        cluster.Dead = 3;
        cluster.Show(1, 2, 4, 5);
        await ExpectAsync([.. unseen, .. await PostAsync(cluster, 120, 40, "local")]);

        async Task ExpectAsync(List<string> ids)
        {
            while (ids.Count > 0)
            {
                silent.CancelAfter(TimeSpan.FromSeconds(60));
                Assert.True(await feed.MoveNextAsync());
                silent.CancelAfter(Timeout.InfiniteTimeSpan);
                ids.Remove(feed.Current.Json.GetProperty("id").GetString()!);
            }
        }
    }

    [Theory]
    [InlineData(-60_000, true)]
    [InlineData(60_000, false)]
    public async Task A_feed_that_changes_owner_has_a_later_signature_of_an_old_claim(int sentThroughMs, bool hasIt)
    {
        await using var cluster = await StartAsync();
        var signed = SigningKey.Generate().Sign(new Claim("s/0", "p", 1, 1));
        using var client = new ClaimClient([$"http://127.0.0.1:{cluster.PortOf(2)}"], new() { Ack = "all" });
        await client.PutAsync(signed with { Signature = null }, Ended); // Its time is in 1970.
        await client.PutAsync(signed, Ended);
        await Eventually.True(
            "the owners note the time of the signature, which they do after acknowledging it",
            () => Enumerable.Range(1, 5).Select(cluster.ServiceOf)
                .All(node => node.ArrivalTimes.StoredBy(long.MaxValue) == node.LastArrival),
            TimeSpan.FromSeconds(60));

        var position = FeedPosition.Replaying(cluster.ServiceOf(1).NowMs + sentThroughMs);
        var (_, body) = await cluster.AskAsync(1, $"/v1/feed?position={position}&follow=false");

        Assert.Equal(hasIt ? [signed.ComputeId()] : [], IdsIn(body));
        Assert.Equal(hasIt, body.Contains("event: signature\n", StringComparison.Ordinal));
        Assert.EndsWith("event: end\ndata: {}\n\n", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_import_stops_after_a_batch_with_claims_whose_owners_are_away()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [1], [2]));
        await cluster.StopAsync(2);
        var lines = Enumerable.Range(0, ImportRun.BatchLines + 100).Select(n => Claim($"s/{n}"));
        var file = Encoding.UTF8.GetBytes(string.Join('\n', lines));

        var run = await FileRun.OfAsync("assert import", file, $"--url http://127.0.0.1:{cluster.PortOf(1)}");

        var stored = cluster.ServiceOf(1).Counts.Claims;
        Assert.Equal(1, run.Code);
        Assert.Equal($"{stored} stored, 0 known already, {ImportRun.BatchLines - stored} refused\n", run.Output);
        Assert.Contains("stopped, to keep the order of the claims. Lines from ", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_feed_that_cannot_be_whole_is_refused()
    {
        await using var cluster = await StartAsync();
        foreach (var node in (int[])[2, 3, 4])
        {
            await cluster.FailAfterBarriersAsync(node);
        }

        var (status, body) = await cluster.AskAsync(1, "/v1/feed?position=now");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("owners_unreachable", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_trace_has_the_parents_and_children_of_all_ranges()
    {
        await using var cluster = await StartAsync();
        List<string> chain = [];
        foreach (var step in Enumerable.Range(0, 12))
        {
            chain.Add(await PostAsync(cluster, Claim($"chain/{step}", chain.LastOrDefault())));
        }

        var children = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(child => PostAsync(cluster, Claim($"child/{child}", chain[^1]))));

        foreach (var node in Enumerable.Range(1, 5))
        {
            var trace = JsonElement.Parse((await cluster.AskAsync(node, $"/v1/trace/{chain[^1]}")).Body);
            var known = trace.GetProperty("claims").EnumerateArray().Where(claim => claim.GetProperty("known").GetBoolean());
            Assert.Equal(Enumerable.Reverse(chain), known.Select(claim => claim.GetProperty("id").GetString()));
            Assert.Equal(
                children.Order(),
                trace.GetProperty("children").EnumerateArray().Select(child => child.GetProperty("id").GetString()).Order());
        }

        Assert.Equal(HttpStatusCode.NotFound, (await cluster.AskAsync(1, $"/v1/trace/{new string('0', 64)}")).Status);
    }

    [Fact]
    public async Task An_owner_that_missed_a_write_repairs_before_it_answers_a_session()
    {
        await using var cluster = await StartAsync();
        var repairs = 0;
        cluster.Of(1).Compare = () => Task.FromResult(Interlocked.Increment(ref repairs) > 0);
        var (_, _, session) = await cluster.AskAsync(2, "/v1/assertions?ack=all", Claim("s/0"), session: null);
        await cluster.AskAsync(1, "/v1/query?prefix=s", null, session);
        await cluster.AskAsync(1, "/v1/query?prefix=s", null, session);
        Assert.Equal(1, repairs);

        cluster.Of(2).Backlog.Skipped(cluster.ServiceOf(1).Self);
        await cluster.AskAsync(1, "/v1/query?prefix=s");
        Assert.Equal(1, repairs);
        await cluster.AskAsync(1, "/v1/query?prefix=s", null, session);
        Assert.Equal(2, repairs);

        cluster.Of(1).Compare = () => Task.FromResult(false);
        Assert.Contains("not_caught_up", (await cluster.AskAsync(1, "/v1/query?prefix=s", null, session)).Body, StringComparison.Ordinal);
    }

    private static async Task<ServedCluster> StartAsync()
    {
        var cluster = await ServedCluster.StartAsync(new RangeCluster(5, [1, 2, 3], [2, 3, 4], [3, 4, 5], [4, 5, 1], [5, 1, 2]));
        await cluster.ReplicateAsync();
        return cluster;
    }

    private static string Claim(string subject, string? parent = null) =>
        $$"""{"subject":"{{subject}}","predicate":"p","object":{"Text":"v"},"confidence":0.9,"parents":["""
        + (parent is null ? "" : $$"""{"id":"{{parent}}","kind":"refines"}""") + "]}";

    private static async Task<List<string>> PostAsync(ServedCluster cluster, int first, int count, string ack = "all") =>
        [.. await Task.WhenAll(Enumerable.Range(first, count).Select(n => PostAsync(cluster, Claim($"s/{n}"), ack)))];

    private static async Task<string> PostAsync(ServedCluster cluster, string claim, string ack = "all")
    {
        var (status, body) = await cluster.AskAsync(2, $"/v1/assertions?ack={ack}", claim);
        Assert.True(status == HttpStatusCode.Created, body);
        return JsonElement.Parse(body).GetProperty("id").GetString()!;
    }

    private static List<string> IdsIn(string feed) =>
    [
        .. feed.Split('\n').Where(line => line.StartsWith("data: {\"arrival", StringComparison.Ordinal))
            .Select(line => JsonElement.Parse(line[6..]).GetProperty("id").GetString()!),
    ];
}
