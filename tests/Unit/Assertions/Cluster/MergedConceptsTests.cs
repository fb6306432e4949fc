using System.Net;
using System.Text.Json;
using Trefoil.Primitives;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>The tree of concepts where each of three nodes keeps a part of it.</summary>
public sealed class MergedConceptsTests
{
    private static readonly string[] Segments = ["a", "a-b", "a.c", "b", "ab", "z"];

    [Fact]
    public async Task A_place_reads_the_same_page_by_page_as_on_a_node_that_has_everything()
    {
        await using var shared = await ServedCluster.StartAsync(new RangeCluster(3, [1], [2], [3]));
        await using var whole = await ServedCluster.StartAsync(new RangeCluster(1, [1]));
        var (random, places) = (new Prng(5), new SortedSet<string>(StringComparer.Ordinal) { "" });
        var claims = Enumerable.Range(0, 150).Select(_ => Claim(Subject(random, places), $"{random.Below(3)}", random.Below(100))).ToList();
        Assert.Equal(HttpStatusCode.OK, (await shared.AskAsync(1, "/v1/assertions:batch?ack=local", string.Join('\n', claims))).Status);
        Assert.Equal(HttpStatusCode.OK, (await whole.AskAsync(1, "/v1/assertions:batch?ack=local", string.Join('\n', claims))).Status);

        foreach (var place in places)
        {
            for (var cursor = ""; cursor is not null;)
            {
                var path = $"/v1/concepts/{Uri.EscapeDataString(place)}?limit=2{cursor}";
                var expected = await whole.AskAsync(1, path);
                Assert.Equal((path, expected), (path, await shared.AskAsync(2, path)));
                cursor = JsonDocument.Parse(expected.Body).RootElement.TryGetProperty("next", out var next) ? "&cursor=" + next.GetString() : null;
            }
        }

        Assert.Empty(shared.Faults);
    }

    [Fact]
    public async Task Beyond_two_thousand_children_on_one_node_it_says_that_there_are_more()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [2]));
        var claims = Enumerable.Range(0, 2001).Select(i => Claim($"many/{i}", "is", 1));
        await cluster.AskAsync(2, "/v1/assertions:batch?ack=local", string.Join('\n', claims));

        var page = JsonDocument.Parse((await cluster.AskAsync(1, "/v1/concepts/many?limit=1")).Body).RootElement;

        Assert.True(page.GetProperty("moreChildren").GetBoolean());
    }

    [Fact]
    public async Task A_part_that_nobody_answers_for_is_not_left_out_in_silence()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1], [2], [3]));
        await cluster.StopAsync(3);

        var (status, body) = await cluster.AskAsync(1, "/v1/concepts/a");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("owners_unreachable", body, StringComparison.Ordinal);
    }

    /// <summary>One to three segments; some are siblings that sort between a place and what is below it.</summary>
    private static string Subject(Prng random, SortedSet<string> places)
    {
        var subject = random.Below(5) == 0 ? "x://" : "";
        for (var depth = 1 + random.Below(3); depth > 0; depth--)
        {
            subject += Segments[random.Below(Segments.Length)];
            places.Add(subject);
            subject += depth > 1 ? "/" : "";
        }

        return subject;
    }

    private static string Claim(string subject, string predicate, int value) =>
        $$$"""{"subject":"{{{subject}}}","predicate":"{{{predicate}}}","object":{"Integer":{{{value % 3}}}},"confidence":0.{{{value:00}}}}""";
}
