using System.Net;
using System.Text.Json;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Model;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Assertions.Model;
using Trefoil.Unit.Assertions.Records;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Assertions.Learning.ModelSamples;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Learning;

/// <summary>Three nodes, each with a part of the claims, which they read in pages of 20.</summary>
public sealed class ModelRouteTests
{
    private const int Items = 40, Agents = 4;
    private const string Learn = "/v1/models/learn?prefix=crowd", Query = "/v1/query?prefix=&lens=reliability&asOf=9999";

    [Fact]
    public async Task Any_node_learns_from_all_owners_and_all_answer_alike_until_the_model_is_forgotten()
    {
        await using var cluster = await StartAsync([1], [2], [3]);
        await PutAsync(cluster, "crowd/0", new Record.Retraction(Claim("crowd/0", 1, "cat").Id, Agent(1), RecordSamples.At(2)));
        var bodies = new List<string>();
        foreach (var node in (int[])[1, 2, 3])
        {
            var model = await AskAsync(cluster, node, Learn, "");
            Assert.Equal((node, (Items * Agents) - 1, 3), (Number(model, "version"), Number(model, "claims"), model.GetProperty("copies").GetArrayLength()));
            Assert.Equal($"{Agent(4)}", model.GetProperty("leastReliable")[0].GetProperty("agent").GetString());
            bodies.Add(Convert.ToHexString(cluster.ServiceOf(1).Models.All[0].Record.Body.Span));
        }

        Assert.Single(bodies.Distinct());
        var answers = await PagedAsync(cluster, 1);
        Assert.Equal(answers, await PagedAsync(cluster, 2));
        Assert.Equal(Items, answers.Count(answer => answer.Contains("\"model\":{\"prefix\":\"crowd\",\"version\":3}", StringComparison.Ordinal)));
        Assert.Equal("""{"subject":"crowded","predicate":"p","winner":null,"noModel":true}""", answers[^1]);
        Assert.True((await AskAsync(cluster, 3, Query + "&limit=1")).GetProperty("mayChange").GetBoolean());
        var diff = await AskAsync(cluster, 3, "/v1/diff?subject=crowd/1&lens=reliability&from=0&to=9");
        Assert.Equal(3, Number(diff.GetProperty("changes")[0].GetProperty("model"), "version"));

        await AskAsync(cluster, 2, "/v1/models/forget?prefix=crowd", "");

        await RefusesAsync(cluster, 1, "/v1/query?subject=crowd/1&predicate=p&lens=reliability", null, "no_model");
        await RefusesAsync(cluster, 3, "/v1/models/forget?prefix=crowd", "", "no_model");
        await RefusesAsync(cluster, 3, "/v1/models/learn?prefix=nothing", "", "cannot_learn");
        await RefusesAsync(cluster, 3, "/v1/models/learn?prefix=a//b", "", "path_empty_segment");
        await RefusesAsync(cluster, 3, "/v1/models/learn", "", "missing_parameter");
        Assert.Equal(5, Number(await AskAsync(cluster, 3, Learn, ""), "version"));
        Assert.Empty(cluster.Faults);
    }

    [Fact]
    public async Task A_failed_owner_is_replaced_by_another_and_without_one_nothing_is_learned()
    {
        await using var cluster = await StartAsync([1], [2, 3]);
        await cluster.FailAfterBarriersAsync(2);
        Assert.Equal(Items * Agents, Number(await AskAsync(cluster, 1, Learn, ""), "claims"));

        await cluster.FailAfterBarriersAsync(3);

        await RefusesAsync(cluster, 1, Learn, "", "owners_unreachable");
        Assert.Equal(1, cluster.ServiceOf(1).Models.All[0].Record.Version);
        await RefusesAsync(cluster, 1, "/v1/models/forget?prefix=crowd", "", "copies_missing");
    }

    [Fact]
    public async Task A_version_that_the_owners_of_a_range_lack_says_that_reads_may_miss_it()
    {
        await using var cluster = await StartAsync([1], [2]);
        Assert.False((await AskAsync(cluster, 1, Learn, "")).TryGetProperty("quorum", out _));
        await cluster.StopAsync(2);

        var forgotten = await AskAsync(cluster, 1, "/v1/models/forget?prefix=crowd", "");

        Assert.False(forgotten.GetProperty("quorum").GetBoolean());
    }

    [Fact]
    public async Task Nothing_is_learned_past_a_key_with_too_many_claims_or_twice_at_once()
    {
        await using var cluster = await StartAsync([2]);

        // A client that leaves ends the learning, and the next may begin.
        using var leave = new CancellationTokenSource();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var began = new TaskCompletionSource();
        cluster.Of(1).Compare = () => began.TrySetResult() ? new TaskCompletionSource<bool>().Task : Task.FromResult(true);
        var first = http.PostAsync(new Uri($"http://127.0.0.1:{cluster.PortOf(1)}{Learn}"), null, leave.Token);
        await began.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        await RefusesAsync(cluster, 1, Learn, "", "already_learning");
        await PutAsync(cluster, "crowd/big", [.. Enumerable.Range(1, 21).Select(agent => Claim("crowd/big", agent, "cat"))]);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        while ((await cluster.AskAsync(1, Learn, "")).Status == HttpStatusCode.Conflict)
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
        }

        await RefusesAsync(cluster, 1, Learn, "", "too_many_claims");
        Assert.All([1, 2, 3], node => Assert.Empty(cluster.ServiceOf(node).Models.All));
        Assert.Empty(cluster.Faults);
    }

    private static int Number(JsonElement json, string name) => json.GetProperty(name).GetInt32();

    /// <summary>Agent 4 is wrong on every third item.</summary>
    private static async Task<ServedCluster> StartAsync(params int[][] owners)
    {
        var limits = ApiLimits.Default with { Reads = new() { Candidates = 20 } };
        var cluster = await ServedCluster.StartAsync(new RangeCluster(3, owners), limits);
        await cluster.ReplicateAsync();
        await PutAsync(cluster, "crowded", Claim("crowded", 1, "cat"));
        for (var item = 0; item < Items; item++)
        {
            await PutAsync(cluster, $"crowd/{item}", [.. Enumerable.Range(1, Agents).Select(
                agent => Claim($"crowd/{item}", agent, (item % 2 == 0) ^ (agent == 4 && item % 3 == 0) ? "cat" : "dog"))]);
        }

        return cluster;
    }

    private static async Task PutAsync(ServedCluster cluster, string subject, params Record[] records) =>
        await Task.WhenAll(cluster.Ranges.Map.Find(RangeCluster.Bytes(subject))!.Owners
            .Select(owner => cluster.ServiceOf((int)owner.Node.Low).Pump.PostAsync(records)));

    private static Record.Claim Claim(string subject, int agent, string value)
    {
        var body = AssertionCodec.Encode(SampleAssertions.Smallest with
        {
            Subject = ConceptPath.Of(subject),
            Predicate = "p",
            Object = ClaimObject.Text(value),
            ConfidencePpm = Ppm.One,
            Agent = Agent(agent),
        });
        return new(AssertionCodec.IdOf(body), RecordSamples.At(1), body);
    }

    private static async Task<List<string>> PagedAsync(ServedCluster cluster, int node)
    {
        var answers = new List<string>();
        for (var cursor = ""; cursor is not null;)
        {
            var page = await AskAsync(cluster, node, Query + cursor);
            answers.AddRange(page.GetProperty("answers").EnumerateArray().Select(answer => answer.GetRawText()));
            cursor = page.TryGetProperty("next", out var next) ? "&cursor=" + next.GetString() : null;
        }

        return answers;
    }

    private static async Task<JsonElement> AskAsync(ServedCluster cluster, int node, string path, string? posted = null)
    {
        var (status, body) = await cluster.AskAsync(node, path, posted);
        Assert.True(status == HttpStatusCode.OK, body);
        return JsonElement.Parse(body);
    }

    private static async Task RefusesAsync(ServedCluster cluster, int node, string path, string? posted, string code) =>
        Assert.Contains($"\"code\":\"{code}\"", (await cluster.AskAsync(node, path, posted)).Body, StringComparison.Ordinal);
}
