using System.Net;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Two owners that never repair. The clock of node 2 is 0.3 s behind, and follows no other.</summary>
public sealed class LaterWriteTests
{
    [Theory]
    [InlineData("/v1/assertions")]
    [InlineData("/v1/assertions:batch")]
    public async Task The_later_claim_is_the_most_recent_on_both_owners(string route)
    {
        await using var cluster = await StartAsync();
        await PostAsync(cluster, 1, "/v1/assertions", Claim("old"));

        var answer = await PostAsync(cluster, 2, route, Claim("new"));

        foreach (var node in new[] { 1, 2 })
        {
            using var reader = cluster.ServiceOf(node).Read();
            var (earlier, later) = (reader.State(IdOf("old"))!.Ingested, reader.State(IdOf("new"))!.Ingested);
            Assert.True(later > earlier);
            Assert.Contains($"\"hlc\":\"{later.PhysicalMs}-{later.Counter}-{later.Node}\"", answer);
        }
    }

    [Fact]
    public async Task Claims_of_one_batch_keep_their_order()
    {
        await using var cluster = await StartAsync();
        await PostAsync(cluster, 1, "/v1/assertions", Claim("old"));

        await PostAsync(cluster, 2, "/v1/assertions:batch", $"{Claim("a")}\n{Claim("b")}\n{Claim("c")}");

        using var reader = cluster.ServiceOf(1).Read();
        string[] values = ["old", "a", "b", "c"];
        Assert.Equal(values, values.OrderBy(value => reader.State(IdOf(value))!.Ingested));
    }

    [Fact]
    public async Task The_later_review_counts()
    {
        await using var cluster = await StartAsync();
        await PostAsync(cluster, 1, "/v1/assertions", Claim("v"));
        await PostAsync(cluster, 1, "/v1/lifecycle", $$"""{"id":"{{IdOf("v")}}","state":"Rejected"}""");

        await PostAsync(cluster, 2, "/v1/lifecycle", $$"""{"id":"{{IdOf("v")}}","state":"Approved"}""");

        using var reader = cluster.ServiceOf(1).Read();
        Assert.Equal(Lifecycle.Approved, reader.State(IdOf("v"))!.Event!.State);
    }

    [Fact]
    public async Task A_write_without_a_later_rival_is_sent_once()
    {
        await using var cluster = await StartAsync();
        await PostAsync(cluster, 1, "/v1/assertions", Claim("old").Replace("\"p\"", "\"other\""));
        var calls = 0;
        cluster.Storing = () => calls++;

        await PostAsync(cluster, 2, "/v1/assertions", Claim("new"));

        Assert.Equal(1, calls);
    }

    [Fact]
    public void A_new_time_replaces_its_first_one_but_no_earlier_acceptance_in_any_order()
    {
        Record.Claim At(long ms, ulong node) => new(IdOf("v"), new HybridTime(ms, 0, new(node, node)), default);
        var (first, between, earlier) = (At(1000, 1), At(1100, 2), At(900, 3));
        var moved = Restamp.Of([first], new Dictionary<int, ulong> { [0] = At(1300, 2).Ingested.Packed })[0];

        Assert.All<Record[]>(
            [[first, between, moved], [moved, between, first], [between, moved, first]],
            order => Assert.Equal(moved, order.Aggregate(RecordMerge.Merge)));
        Assert.Equal(earlier, RecordMerge.Merge(moved, earlier));
    }

    private static async Task<ServedCluster> StartAsync()
    {
        var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [1, 2]));
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        (cluster.ClockMs[1], cluster.ClockMs[2]) = (nowMs, nowMs - 300);
        await cluster.ReplicateAsync();
        return cluster;
    }

    private static string Claim(string value) =>
        $$"""{"subject":"s","predicate":"p","object":{"Text":"{{value}}"},"confidence":1}""";

    private static AssertionId IdOf(string value)
    {
        Assert.Null(AssertionJson.TryRead(System.Text.Encoding.UTF8.GetBytes(Claim(value)), out var posted));
        return posted!.Id;
    }

    private static async Task<string> PostAsync(ServedCluster cluster, int node, string route, string body)
    {
        var (status, answer) = await cluster.AskAsync(node, route, body);
        Assert.True(status is HttpStatusCode.Created or HttpStatusCode.OK, answer);
        return answer;
    }
}
