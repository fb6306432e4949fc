using System.Net;
using System.Text.Json;
using Trefoil.Primitives;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>The tree of concepts where each of three nodes keeps a part of it.</summary>
public sealed class MergedConceptsTests
{
    private static readonly string[] Segments = ["a", "a-b", "a-b-c", "a.c", "b", "ab", "z", "0", "é"];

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
                cursor = JsonElement.Parse(expected.Body).TryGetProperty("next", out var next) ? "&cursor=" + next.GetString() : null;
            }
        }

        Assert.Empty(shared.Faults);
    }

    [Fact]
    public async Task Thousands_of_children_are_all_listed_and_one_that_they_straddle_is_listed_whole_and_once()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [2], [3]));
        var siblings = Enumerable.Range(0, 4500).Select(i => $"many/host-{i:0000}").ToList();
        string[] subjects = ["many/host", .. siblings, .. Enumerable.Range(0, 9).Select(i => $"many/host/{i}")];
        await cluster.AskAsync(2, "/v1/assertions:batch?ack=local", string.Join('\n', subjects.Select(each => Claim(each, "is", 1))));

        var children = new List<JsonElement>();
        for (var cursor = ""; cursor is not null;)
        {
            var page = JsonElement.Parse((await cluster.AskAsync(1, $"/v1/concepts/many?limit=200{cursor}")).Body);
            children.AddRange(page.GetProperty("children").EnumerateArray());
            cursor = page.TryGetProperty("next", out var next) ? "&cursor=" + next.GetString() : null;
        }

        Assert.Equal(["many/host", .. siblings], children.Select(child => child.GetProperty("path").GetString()));
        Assert.Equal(10, children[0].GetProperty("claims").GetInt32());
    }

    [Fact]
    public async Task A_part_that_nobody_answers_for_is_not_left_out_in_silence()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1], [2], [3]));
        await cluster.FailAfterBarriersAsync(3);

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
