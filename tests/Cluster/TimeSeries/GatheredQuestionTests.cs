using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Three processes that share the points answer as one that has them all, whichever is asked.</summary>
public sealed class GatheredQuestionTests(PointNode whole) : IClassFixture<PointNode>
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public Task The_default_strategy_answers_as_one_node() =>
        Random_questions_are_answered_as_one_node_answers_them_also_when_a_node_is_dead("\"BySeries\"");

    [Theory]
    [InlineData("\"ByMeasurement\"")]
    [InlineData("{ ByTime = { duration_nanos = 600000000000 } }")]
    [InlineData("{ Composite = { time_duration_nanos = 600000000000 } }")]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Random_questions_are_answered_as_one_node_answers_them_also_when_a_node_is_dead(string strategy)
    {
        using var cluster = await PointCluster.StartAsync(3, copies: 2, "Synchronous", strategy);
        var questions = new RandomQueries(new Prng(20231114));
        var points = string.Join('\n', questions.Points());
        await whole.Client.QueryAsync("CREATE DATABASE k");
        await whole.Client.MustWriteAsync("k", points);
        await cluster.Clients[0].MustWriteAsync("k", points);

        await CompareAsync(cluster, questions, Soak.Times(45, 3000), node: i => i % 3);
        var (early, late) = ($"time < {RandomQueries.StartNs} + 9m", $"time > {RandomQueries.StartNs} + 99m");
        var timed = $"SELECT count(usage) FROM cpu WHERE {early} OR {late}; SHOW SERIES WHERE {late} + 19m";
        Assert.Equal(await whole.Client.QueryAsync(timed, "k"), await cluster.Clients[1].QueryAsync(timed, "k"));
        await KillFromAnotherNodeAsync(cluster);
        var deletion = $"DELETE FROM cpu WHERE host = 'b' AND time > {RandomQueries.StartNs} + 20m AND time < {RandomQueries.StartNs} + 50m; DELETE FROM mem WHERE host =~ /a|d/";
        Assert.Equal(await whole.Client.QueryAsync(deletion, "k"), await cluster.Clients[2].QueryAsync(deletion, "k"));
        await cluster.Nodes[1].KillAsync();
        cluster.Clients.ForEach(client => client.AllowsStale = true); // One of two owners is no majority.
        await CompareAsync(cluster, questions, Soak.Times(20, 1000), node: i => i % 2 * 2);
    }

    /// <summary>The answer exceeds the socket buffers, so the query runs until it is read.</summary>
    private static async Task KillFromAnotherNodeAsync(PointCluster cluster)
    {
        var query = $"SELECT mean(usage) FROM cpu WHERE time >= {RandomQueries.StartNs} AND "
            + $"time < {RandomQueries.StartNs} + 2d GROUP BY time(1s), host";
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var route = $"http://127.0.0.1:{cluster.Clients[2].Port}/query?db=k&chunked=true&q=";
        using var running = await http.GetAsync(
            new Uri(route + Uri.EscapeDataString(query)), HttpCompletionOption.ResponseHeadersRead);

        var row = Assert.Single(await cluster.Clients[0].RowsAsync("SHOW QUERIES", "k"), row => $"{row[1]}" == query);
        Assert.Empty(await cluster.Clients[1].RowsAsync($"KILL QUERY {row[0]}", "k"));

        Assert.Contains("query interrupted", (await running.Content.ReadAsStringAsync())[^100..]);
    }

    private async Task CompareAsync(PointCluster cluster, RandomQueries questions, int times, Func<int, int> node)
    {
        for (var i = 0; i < times; i++)
        {
            var question = questions.Next();
            var (expected, actual) = (Answer.Lines(await whole.Client.QueryAsync(question, "k")), Answer.Lines(await cluster.Clients[node(i)].QueryAsync(question, "k")));
            var at = expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();

            Assert.True(
                expected.SequenceEqual(actual),
                $"question {i} to node {node(i)}: {question}\nline {at} of {expected.Count} and {actual.Count}\none node: {expected.ElementAtOrDefault(at)}\ncluster: {actual.ElementAtOrDefault(at)}");
        }
    }
}
