using System.Net;
using Trefoil.Assertions.Lenses;
using Trefoil.Claims;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Claims;

/// <summary>Values that change or are spelled differently, through five nodes of which each owns three of five shards.</summary>
public sealed class ChangingClaimTests : IAsyncLifetime
{
    private static readonly SigningKey Key = SigningKey.Generate();

    private ServedCluster _cluster = null!;
    private ClaimClient[] _clients = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _cluster = await ServedCluster.StartAsync(new RangeCluster(5, [1, 2, 3], [2, 3, 4], [3, 4, 5], [4, 5, 1], [5, 1, 2]));
        await _cluster.ReplicateAsync();
        _clients = [.. Enumerable.Range(1, 5).Select(node => ClientOf(node, Key))];
    }

    public ValueTask DisposeAsync()
    {
        Array.ForEach(_clients, client => client.Dispose());
        return _cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_value_that_returns_is_current_in_every_lens_and_a_late_write_does_not_undo_it()
    {
        foreach (var (node, count) in ((long[])[12, 11, 12]).Index())
        {
            Assert.False((await _clients[node].SetAsync(new("stock/kettle", "count", count, 1), Token)).Replaced);
        }

        Assert.True((await _clients[3].PutAsync(new("stock/kettle", "count", 7, 1) { SetAt = 1 }, Token)).Replaced);
        await LearnAsync("stock");
        foreach (var (client, lens) in _clients.SelectMany(_ => LensKinds.Names, ValueTuple.Create))
        {
            var answer = (await client.AskAsync("stock/kettle", "count", lens, Token))!;
            Assert.Equal(("12", "Unanimous"), ($"{answer.Value}", answer.Verdict));
        }

        var history = await _clients[4].QueryAsync(new() { Lens = "all", History = true }, Token).SingleAsync(Token);
        Assert.Equal(4, history.Json.GetProperty("claims").GetArrayLength());
    }

    [Fact]
    public async Task A_move_ends_the_conflict_with_ones_own_claims_but_not_with_anothers()
    {
        Claim paris = new("person/ann", "city", "Paris", 0.9), berlin = paris with { Value = "Berlin" };
        await _clients[0].PutAllAsync([paris, paris with { SourceUri = "chat 2" }, berlin], Token);
        Assert.Equal(1, await ContestedAsync());

        await _clients[0].SetAsync(berlin, Token);
        Assert.True((await _clients[0].PutAsync(paris, Token)).Replaced);
        Assert.Equal(0, await ContestedAsync());

        using var other = ClientOf(1, SigningKey.Generate());
        await other.SetAsync(paris, Token);
        Assert.Equal(1, await ContestedAsync());

        ValueTask<int> ContestedAsync() => _clients[4].ContestedAsync(cancellation: Token).CountAsync(Token);
    }

    [Fact]
    public async Task An_update_needs_its_own_signature_an_author_and_a_sane_clock()
    {
        using var anonymous = ClientOf(1, null);
        var claim = new Claim("a", "p", 1, 1);

        Assert.Equal("signature_wrong", await CodeOfAsync(anonymous.SetAsync(Key.Sign(claim), Token)));
        Assert.Equal("missing_field", await CodeOfAsync(anonymous.SetAsync(claim, Token)));
        Assert.Equal("time_out_of_range", await CodeOfAsync(_clients[0].PutAllAsync([claim with { SetAt = 1L << 52 }], Token)));
        Assert.Equal("time_out_of_range", await CodeOfAsync(_clients[0].PutAsync(claim with { SetAt = -1 }, Token)));
    }

    [Fact]
    public async Task A_batch_says_which_of_its_claims_are_not_current()
    {
        Claim plain = new("a", "p", 1, 1), early = plain with { SetAt = 1 }, late = plain with { SetAt = 2 };
        await _clients[0].PutAsync(plain, Token);

        var receipts = await _clients[3].PutAllAsync([late, early, plain], Token);

        Assert.Equal([false, true, true], receipts.Select(receipt => receipt.Replaced));
    }

    [Fact]
    public async Task A_refused_time_does_not_outlast_the_correction_of_the_clock()
    {
        var (clock, now) = (new UpdateClock(TimeProvider.System), TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        await SetAsync(now + 30_000);

        Assert.Equal("time_out_of_range", await CodeOfAsync(SetAsync(now + 3_600_000)));
        Assert.False((await SetAsync(now)).Replaced);

        Task<Receipt> SetAsync(long ms) => clock.SendAsync(ms, at => _clients[0].PutAsync(new("a", "p", 1, 1) { SetAt = at }, Token));
    }

    [Fact]
    public async Task Recency_answers_for_too_many_claims_and_another_lens_fails_after_the_other_subjects()
    {
        using var client = ClientOf(1, null);
        await client.PutAllAsync([.. Enumerable.Range(0, 20_001).Select(i => new Claim("s/a", "p", i, 1)), new("s/b", "p", 1, 1)], Token);

        var latest = (await _clients[3].AskAsync("s/a", "p", cancellation: Token))!;
        Assert.Equal(("20000", double.NaN), ($"{latest.Value}", latest.Conflict));
        await using var answers = client.QueryAsync(new() { Prefix = "s", Lens = "skeptic" }, Token).GetAsyncEnumerator(Token);
        Assert.True(await answers.MoveNextAsync() && answers.Current.Subject == "s/b");
        Assert.Equal("too_many_claims", await CodeOfAsync(answers.MoveNextAsync().AsTask()));
        Assert.Equal("no_model", await CodeOfAsync(client.QueryAsync(new() { Lens = "reliability" }, Token).CountAsync(Token).AsTask()));
    }

    [Fact]
    public async Task Populations_are_exact_beside_an_agent_that_is_a_thousand_times_too_high()
    {
        await SayAsync(5, (town, agent) => (1000 + town) * (agent == 4 ? 1000 : 1));
        await LearnAsync("town");

        Assert.Equal("1000", $"{(await _clients[4].AskAsync("town/0", "is", "reliability", Token))!.Value}");
        Assert.NotEmpty(_cluster.ServiceOf(3).Models.All[0].Model.Model.Rules);
    }

    [Fact]
    public async Task Spellings_count_as_one_value_in_a_query_or_a_model_that_normalizes()
    {
        string[] spellings = ["Z\u00FCrich", "Zu\u0308rich", "z\u00FCrich", "Z\u00FCrich ", "Bern", "Bern"];
        await SayAsync(spellings.Length, (town, agent) => $"{town} {spellings[agent]}");
        await LearnAsync("town");
        Assert.Equal((5, 2), await GroupsAsync(new() { Lens = "consensus" }));
        Assert.Equal((2, 4), await GroupsAsync(new() { Lens = "consensus", Normalize = true }));
        Assert.Equal((5, 2), await GroupsAsync(new() { Lens = "reliability" }));

        await LearnAsync("town&normalize=on");
        Assert.Equal((2, 4), await GroupsAsync(new() { Lens = "reliability" }));

        async Task<(int Values, int WinningClaims)> GroupsAsync(ClaimQuery query) =>
            (await _clients[2].QueryAsync(query, Token).FirstAsync(Token)).Groups is var groups ? (groups.Count, groups[0].Ids.Count) : default;
    }

    private static async Task<string> CodeOfAsync(Task call) => (await Assert.ThrowsAsync<ClaimException>(() => call)).Code;

    private async Task SayAsync(int agents, Func<int, int, ClaimValue> value) => await _clients[0].PutAllAsync(
        from town in Enumerable.Range(0, 30)
        from agent in Enumerable.Range(0, agents)
        select new Claim($"town/{town}", "is", value(town, agent), 1) { Agent = $"{agent + 1:x64}" }, Token);

    private async Task LearnAsync(string prefix) =>
        Assert.Equal(HttpStatusCode.OK, (await _cluster.AskAsync(2, $"/v1/models/learn?prefix={prefix}", "")).Status);

    private ClaimClient ClientOf(int node, SigningKey? key) =>
        new([$"127.0.0.1:{_cluster.PortOf(node)}"], new() { Key = key, Ack = "all", Timeout = TimeSpan.FromMinutes(2) });
}
