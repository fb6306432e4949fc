using System.Net;
using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>A range went from node 2 to node 3, and node 1 has not heard of it.</summary>
public sealed class StaleRouteTests
{
    private const string Claim = """{"subject":"drug/aspirin","predicate":"treats","object":{"Text":"pain"},"confidence":0.9}""";
    private const string Other = """{"subject":"drug/aspirin","predicate":"causes","object":{"Text":"nausea"},"confidence":0.5}""";

    [Theory]
    [InlineData("/v1/query?subject=drug/aspirin", null, HttpStatusCode.OK)]
    [InlineData("/v1/query?prefix=drug", null, HttpStatusCode.OK)]
    [InlineData("/v1/concepts/drug", null, HttpStatusCode.OK)]
    [InlineData("/v1/assertions?ack=local", Other, HttpStatusCode.Created)]
    [InlineData("/v1/assertions:batch?ack=local", Other, HttpStatusCode.OK)]
    public async Task Who_asks_the_former_owner_of_a_range_is_told_of_the_new_one_and_goes_on(string path, string? posted, HttpStatusCode expected)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [2]));
        cluster.HoldBarrierMap(2);
        Hand(cluster.Ranges, from: 2, to: 3);
        cluster.Show(2, 3);
        Assert.Equal(HttpStatusCode.Created, (await cluster.AskAsync(3, "/v1/assertions?ack=local", Claim)).Status);

        var (status, body) = await cluster.AskAsync(1, path, posted);

        Assert.True(status == expected && !body.Contains("stale_route", StringComparison.Ordinal), $"{status} {body}");
        Assert.Equal(posted is null, body.Contains("aspirin", StringComparison.Ordinal));
        Assert.Equal(cluster.Ranges.Map, cluster.Of(1).Map.Ranges);
        Assert.Equal(posted is not null, (await cluster.AskAsync(3, "/v1/query?subject=drug/aspirin")).Body.Contains("nausea", StringComparison.Ordinal));
        Assert.Empty(cluster.Faults);
    }

    /// <summary>Its other range has no other owner: it must not be taken for a node that does not answer.</summary>
    [Fact]
    public async Task A_node_that_lost_one_range_of_a_batch_is_asked_again_for_the_other()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [2]));
        cluster.Ranges.Split(1, "m");
        cluster.Show(1, 2, 3);
        Hand(cluster.Ranges, from: 2, to: 3);
        cluster.Show(2, 3);

        var (status, body) = await cluster.AskAsync(
            1, "/v1/assertions:batch?ack=local", Claim + "\n" + Claim.Replace("drug/aspirin", "zinc", StringComparison.Ordinal));

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Equal(2, body.Split("\"status\":201").Length - 1);
    }

    [Fact]
    public void News_are_all_that_has_changed_since_and_only_for_the_same_cluster()
    {
        var cluster = new RangeCluster(3, [1], [2]);
        var old = MapOf(cluster, 1);
        cluster.Split(1, "m");
        var between = MapOf(cluster, 1);
        cluster.Split(2, "k");
        var map = MapOf(cluster, 2);

        Assert.Equal(4, Read(old.RangesVersion, map.Topology.ClusterId).Count);
        Assert.Equal(2, Read(between.RangesVersion, map.Topology.ClusterId).Count);
        Assert.Empty(Read(map.RangesVersion, map.Topology.ClusterId));
        Assert.Empty(Read(old.RangesVersion, new ClusterId(1, 1)));
        Assert.Equal(map.Ranges, old.With(Read(old.RangesVersion, map.Topology.ClusterId)).Ranges);
        Assert.Equal(map.RangesVersion, old.With(Read(old.RangesVersion, map.Topology.ClusterId)).RangesVersion);

        IReadOnlyList<Trefoil.Sharding.Ranges.RangeDescriptor> Read(ulong since, ClusterId id) => RangeNews.Read(Problem(RangeNews.Write(map, since)), id);
    }

    /// <summary>Nodes of two versions tell each other.</summary>
    [Fact]
    public void Their_bytes_stay()
    {
        var cluster = new RangeCluster(1, [1]);
        cluster.Split(1, "m");
        Assert.Equal(
            "00000000000000070000000000000007" + "02"
            + "00" + "0104" + "00" + "01" + "0000000000000001000000000000000101" + "016d"
            + "00" + "0204" + "016d" + "01" + "0000000000000001000000000000000101" + "00",
            Convert.ToHexStringLower(Convert.FromBase64String(RangeNews.Write(MapOf(cluster, 1), 0))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("AAAA")]
    [InlineData("no base64")]
    public void What_no_node_sends_tells_nothing(string news) => Assert.Empty(RangeNews.Read(Problem(news), ClusterId.None));

    [Fact]
    public void An_answer_without_news_tells_nothing() => Assert.All(
        [""u8.ToArray(), "{}"u8.ToArray(), "<html>"u8.ToArray(), "{\"ranges\":[]}"u8.ToArray(), "{\"ranges\""u8.ToArray()],
        body => Assert.Empty(RangeNews.Read(body, ClusterId.None)));

    private static byte[] Problem(string news) => RangeCluster.Bytes($$"""{"type":"urn:trefoil:problem:stale_route","status":421,"ranges":"{{news}}"}""");

    /// <summary>Range 1 gets another owner, who catches up, and loses the one it had.</summary>
    private static void Hand(RangeCluster ranges, int from, int to)
    {
        Assert.Equal(CommandResult.Ok, ranges.Move(1, from, to));
        Assert.Equal(CommandResult.Ok, ranges.CaughtUp(1, to));
        Assert.Equal(CommandResult.Ok, ranges.Move(1, to));
    }
}
