using System.Diagnostics;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Failover.Judgement;

namespace Trefoil.Cluster.Failover;

/// <summary>CLUSTER FAILOVER, and the requests of an operator that make no sense.</summary>
[Collection(FaultLane.Name)]
public sealed class ManualFailoverTests
{
    [Theory]
    [InlineData("asynchronous")]
    [Trait(Soak.Trait, "yes")]
    public async Task A_failover_that_was_asked_for_loses_nothing(string mode)
    {
        await using var cluster = await TrefoilCluster.UpAsync(mode);
        using var load = new FailoverLoad(cluster, new LoadOptions { Pause = TimeSpan.FromMilliseconds(4) });

        var figures = await new KillRounds(cluster, load).HandOverAsync(Soak.Times(4, 20), Print);

        Print($"{cluster.Name}, CLUSTER FAILOVER: {FaultFigures.Summary(figures)}");
        await NothingIsLostAsync(load);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_failover_that_was_asked_for_loses_nothing_in_quorum_mode() =>
        A_failover_that_was_asked_for_loses_nothing("quorum");

    [Fact]
    public async Task What_makes_no_sense_is_refused_in_the_words_of_redis_and_changes_nothing()
    {
        await using var cluster = await TrefoilCluster.UpAsync("quorum");
        var view = cluster.View(1);
        var before = Picture(cluster);
        string Id(int node) => view.Single(n => n.Address == cluster.At(node)).Id;
        var unknown = new string('7', 40);

        Assert.Equal("ERR Can't replicate myself", cluster.Say(4, "CLUSTER", "REPLICATE", Id(4)));
        Assert.Equal($"ERR Unknown node {unknown}", cluster.Say(4, "CLUSTER", "REPLICATE", unknown));
        Assert.Equal("ERR I can only replicate a master, not a replica.", cluster.Say(4, "CLUSTER", "REPLICATE", Id(5)));
        Assert.Equal("ERR To set a master the node must be empty and without assigned slots.", cluster.Say(1, "CLUSTER", "REPLICATE", Id(2)));
        Assert.Equal("ERR You should send CLUSTER FAILOVER to a replica", cluster.Say(1, "CLUSTER", "FAILOVER"));
        Assert.Equal("ERR You should send CLUSTER FAILOVER to a replica", cluster.Say(1, "CLUSTER", "FAILOVER", "TAKEOVER"));
        Assert.Equal("ERR syntax error", cluster.Say(4, "CLUSTER", "FAILOVER", "NOW"));
        Assert.Equal("ERR The specified node is not a master", cluster.Say(1, "CLUSTER", "REPLICAS", Id(4)));
        Assert.Equal($"ERR Unknown node {unknown}", cluster.Say(1, "CLUSTER", "REPLICAS", unknown));

        Assert.Equal(before, Picture(cluster));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task A_takeover_without_a_majority_is_refused_and_names_the_way_out()
    {
        await using var cluster = await TrefoilCluster.UpAsync("quorum");
        var replica = cluster.ReplicaOf(1);

        // All at once: with a majority left, the replica would be promoted in good order.
        await Task.WhenAll(Enumerable.Range(1, 6).Where(n => n != replica).Select(cluster.KillAsync));

        var began = Stopwatch.GetTimestamp();
        var answer = cluster.Say(replica, "CLUSTER", "FAILOVER", "TAKEOVER");

        Print($"after {Stopwatch.GetElapsedTime(began).TotalMilliseconds:0} ms: {answer}");
        Assert.Contains("trefoil cluster recover --unsafe", answer, StringComparison.Ordinal);
        Assert.Equal("slave", cluster.Field(replica, "replication", "role"));
    }

    /// <summary>Who has which role, primary and slots, as every node shows it.</summary>
    private static string Picture(TrefoilCluster cluster) => string.Join(
        '\n', Enumerable.Range(1, cluster.Addresses.Count).Select(asked => string.Join(
            '\n', cluster.View(asked).OrderBy(n => n.Id, StringComparer.Ordinal).Select(n => $"{asked}: {n.Id} {n.PrimaryId} {n.Slots}"))));
}
