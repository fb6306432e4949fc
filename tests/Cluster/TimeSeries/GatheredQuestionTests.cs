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
        var deletion = $"DELETE FROM cpu WHERE host = 'b' AND time > {RandomQueries.StartNs} + 20m AND time < {RandomQueries.StartNs} + 50m; DELETE FROM mem WHERE host =~ /a|d/";
        Assert.Equal(await whole.Client.QueryAsync(deletion, "k"), await cluster.Clients[2].QueryAsync(deletion, "k"));
        await cluster.Nodes[1].KillAsync();
        await CompareAsync(cluster, questions, Soak.Times(20, 1000), node: i => i % 2 * 2);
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
