using System.Text.Json;
using Trefoil.Claims;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Assertions;

[Interop]
public sealed class RoundTripTests
{
    private static readonly string[] Lenses =
        ["recency", "all", "confidence", "authority", "consensus", "skeptic", "layered", "median", "all&history=on"];

    private static readonly string[] Names = ["a b", "Z\u00fcrich", "zu\u0308rich", "\"q\\", "%2F&+", "\ud83d\ude00"];

    private static readonly object[] Values =
    [
        new { Text = "" }, new { Text = " a\r\n\t\"b\"\\ \u2028\u001b\ud83d\ude00" }, new { Text = "1" },
        new { Integer = long.MinValue }, new { Integer = 9007199254740993 }, new { Number = 5e-324 },
        new { Number = 0.1 + 0.2 }, new { Boolean = false }, new { Reference = "a b/\u00e9" },
    ];

    private readonly Prng _random = new(86);
    private int _made;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Claims_of_five_nodes_give_the_same_answers_after_a_replacement_an_export_and_an_import()
    {
        using var target = new SeededNodes("start", 1, seeds: 0);
        using var nodes = new SeededNodes("start", 6, seeds: 3, "--assertion-replace-after", "2");
        await SeededNodes.StartAsync(nodes.All[..5]);
        await nodes.AwaitCopiesAsync();
        (await RunAsync(nodes[0], Lines(2100, mayUpdate: false), "import", "-")).Ok(); // two batches
        await WriteAsAgentAsync(nodes[1]);
        await WriteAsAgentAsync(nodes[2]);

        nodes[4].Destroy();
        await SeededNodes.StartAsync(nodes[5], target[0]);
        await Eventually.See(
            "cluster forget", "success", () => nodes[0].ClusterAsync("forget", nodes[4].Address, "--yes"),
            result => result.ExitCode == 0, SeededNodes.Deadline);
        await nodes.AwaitCopiesAsync();
        await target.SettledAsync();

        // The new node reads its own ranges, which it has copied in another order.
        var export = await Eventually.See(
            "the export", "success", () => RunAsync(nodes[5], "", "export", "--quorum"),
            result => result.ExitCode == 0, SeededNodes.Deadline);
        var import = (await RunAsync(target[0], export.Output, "import", "-")).Ok();

        Assert.StartsWith($"{_made + 2} stored, 0 known already, 0 refused", import.Output);
        foreach (var lens in Lenses)
        {
            Assert.Equal(await AnswersAsync(nodes[0], lens), await AnswersAsync(target[0], lens));
        }

        var subjects = export.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line)).Where(claim => claim.TryGetProperty("nonce", out _))
            .GroupBy(claim => $"{claim.GetProperty("subject")}", claim => $"{claim.GetProperty("nonce")}");
        Assert.All(subjects, nonces => Assert.Equal(nonces.Order(StringComparer.Ordinal), nonces));
        Assert.StartsWith($"{_made + 2} claims exported, with 0 votes, 0 reviews and 2 retractions\n", export.Error);
    }

    private static Task<ToolResult> RunAsync(SeededNode node, string input, params string[] words) =>
        Tool.RunWithInputAsync(input, Tool.Trefoil, ["assert", .. words, "--url", node.Api]);

    private static async Task<List<string>> AnswersAsync(SeededNode node, string lens)
    {
        var (_, body) = await Eventually.See(
            lens, "an answer", () => NodeCalls.GetAsync($"{node.Api}/v1/query?prefix=&quorum=true&lens={lens}"),
            reply => reply.Status == 200, SeededNodes.Deadline);
        var answers = JsonElement.Parse(body).GetProperty("answers").EnumerateArray();
        Assert.Equal(Names.Length * 10, answers.Count());
        return [.. answers.Select(answer => JsonSerializer.Serialize(answer))];
    }

    /// <summary>Its last update is retracted, which brings back what that replaced.</summary>
    private async Task WriteAsAgentAsync(SeededNode node)
    {
        var (key, file) = (SigningKey.Generate(), $"{node.Data}.key");
        await File.WriteAllTextAsync(file, key.ToPem(), Token);
        (await RunAsync(node, Lines(200, mayUpdate: true), "import", "-", "--key", file)).Ok();
        using var client = new ClaimClient([node.Api], new() { Key = key, Timeout = SeededNodes.Deadline });
        var update = await client.SetAsync(new(Subject(), "p \"\u00e9\"", "withdrawn", 1), Token);
        await client.RetractAsync(update.Id, Token);
    }

    private string Subject() => $"{Names[_random.Below(Names.Length)]}/{_random.Below(10)}";

    private string Lines(int count, bool mayUpdate) => string.Join('\n', Enumerable.Range(0, count).Select(_ =>
    {
        var claim = new Dictionary<string, object>
        {
            ["subject"] = Subject(),
            ["predicate"] = "p \"\u00e9\"",
            ["object"] = Values[_random.Below(Values.Length)],
            ["confidence"] = (1 + _random.Below(2)) / 2.0,
            ["nonce"] = $"{_made++:d5}",
        };
        if (mayUpdate && _random.Chance(0.3))
        {
            claim["setAt"] = _random.Below(5);
        }

        return JsonSerializer.Serialize(claim);
    }));
}
