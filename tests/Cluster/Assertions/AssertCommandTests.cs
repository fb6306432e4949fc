using System.Text;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary><c>trefoil assert</c> as people run it, against a real node.</summary>
[Interop]
public sealed class AssertCommandTests
{
    private const string PainId = "02e398ae0cd3b0798e4bab63ddbeec148201c54d7029b20905fdc45531453e68";

    [Fact]
    public async Task The_last_row_of_an_import_with_set_stays_current_after_an_export_in_any_order()
    {
        using var source = await ApiNode.StartAsync();
        using var target = await ApiNode.StartAsync();
        var key = Path.GetTempFileName();
        await File.WriteAllTextAsync(key, Claims.SigningKey.Generate().ToPem(), TestContext.Current.CancellationToken);
        const string Rows = "subject,predicate,value,confidence\nann,city,Rome,1\nann,city,Oslo,1\nann,city,Rome,1\nann,city,Bern,1\n";

        Assert.Contains("--set needs the author's --key", (await RunAsync(source, "", "import", "-", "--set")).Error);
        Assert.StartsWith(
            "4 stored, 0 known already, 0 refused; 3 replaced",
            (await RunAsync(source, Rows, "import", "-", "--set", "--key", key)).Ok().Output);
        File.Delete(key);
        var exported = (await RunAsync(source, "", "export")).Ok().Output.Split('\n');
        (await RunAsync(target, string.Join('\n', Enumerable.Reverse(exported)), "import", "-")).Ok();

        Assert.StartsWith("ann city: \"Bern\"\n  lens recency, 1 claim,", (await RunAsync(target, "", "explain")).Ok().Output);

        static Task<ToolResult> RunAsync(ApiNode node, string input, params string[] words) =>
            Tool.RunWithInputAsync(input, Tool.Trefoil, ["assert", .. words, "--url", $"http://127.0.0.1:{node.Port}"]);
    }

    [Fact]
    public async Task What_is_put_and_imported_is_exported_and_makes_the_same_claims_on_another_node()
    {
        using var node = await ApiNode.StartAsync();
        var url = $"http://127.0.0.1:{node.Port}";
        string[] pain = ["assert", "put", "--subject", "drug/aspirin", "--predicate", "treats", "--value", "pain", "--confidence", "0.9", "--url", url];
        Assert.Equal($"{PainId} stored\n", (await Tool.TrefoilAsync(pain)).Ok().Output);
        Assert.Equal($"{PainId} known\n", (await Tool.TrefoilAsync(pain)).Ok().Output);

        var import = await Tool.RunWithInputAsync("""
            {"subject":"drug/aspirin","predicate":"treats","object":{"Text":"fever"},"confidence":0.7,"sourceClass":"Regulatory"}

            {"subject":"drug/aspirin","predicate":"treats","object":{"Text":"fever"},"confidence":1.1}
            {"subject":"drug/aspirin/dose","predicate":"max","object":{"Integer":-4},"confidence":0.5}
            """, Tool.Trefoil, "assert", "import", "-", "--url", url);
        Assert.Equal((1, "2 stored, 0 known already, 1 refused\n"), (import.ExitCode, import.Output));
        Assert.StartsWith("stdin:3: confidence_out_of_range (/confidence): ", import.Error, StringComparison.Ordinal);

        var explained = (await Tool.TrefoilAsync("assert", "explain", "--subject", "drug/aspirin", "--lens", "authority", "--url", url)).Ok().Output;
        Assert.StartsWith("drug/aspirin treats: \"fever\"\n  lens authority, 2 claims, ", explained, StringComparison.Ordinal);
        Assert.Contains($"    runner-up  {PainId}  0.45", explained, StringComparison.Ordinal);

        var unknown = await Tool.TrefoilAsync("assert", "query", "--lens", "psychic", "--url", url);
        Assert.Equal(1, unknown.ExitCode);
        Assert.StartsWith("trefoil: unknown_lens (?lens): ", unknown.Error, StringComparison.Ordinal);

        var watched = (await Tool.TrefoilAsync("assert", "watch", "--since", "0", "--limit", "3", "--url", url)).Ok().Output;
        Assert.Equal(3, watched.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);

        var exported = (await Tool.TrefoilAsync("assert", "export", "--url", url)).Ok().Output;
        Assert.Equal(3, exported.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        await node.SendAsync("POST", "/v1/votes", Encoding.UTF8.GetBytes($$"""{"id":"{{PainId}}","value":1}"""));
        await node.SendAsync("POST", "/v1/retractions", Encoding.UTF8.GetBytes($$"""{"id":"{{PainId}}"}"""));
        (string Flags, string Said)[] summaries =
        [
            ("--prefix=drug/aspirin/dose", "1 claims exported, with 0 votes, 0 reviews and 0 retractions\n"),
            ("--prefix=drug", "3 claims exported, with 1 votes, 0 reviews and 1 retractions\n"),
            ("--claims-only", "2 claims exported; not exported: 1 retracted or rejected, 0 votes, 0 reviews\n"),
            ("--claims-only --retracted", "3 claims exported; not exported: 0 retracted or rejected, 1 votes, 0 reviews\n"),
        ];
        foreach (var (flags, said) in summaries)
        {
            Assert.Equal(said, (await Tool.TrefoilAsync(["assert", "export", .. flags.Split(' '), "--url", url])).Ok().Error);
        }

        var nothing = await Tool.TrefoilAsync("assert", "import", "", "--url", url);
        Assert.Equal(2, nothing.ExitCode);
        Assert.Equal("trefoil: assert import: the file name is empty; '-' is stdin.\n", nothing.Error);
        using var other = await ApiNode.StartAsync();
        var otherUrl = $"http://127.0.0.1:{other.Port}";
        var moved = (await Tool.RunWithInputAsync(exported, Tool.Trefoil, "assert", "import", "-", "--url", otherUrl)).Ok();
        Assert.Equal("3 stored, 0 known already, 0 refused\n", moved.Output);
        Assert.Equal(exported, (await Tool.TrefoilAsync("assert", "export", "--url", otherUrl)).Ok().Output);

        await other.SendAsync("POST", "/v1/retractions", Encoding.UTF8.GetBytes($$"""{"id":"{{PainId}}"}"""));
        var again = (await Tool.RunWithInputAsync(exported, Tool.Trefoil, "assert", "import", "-", "--url", otherUrl)).Ok();
        Assert.Equal("0 stored, 2 known already, 1 known and retracted, 0 refused\n", again.Output);

        const string Csv = "\ufeffsubject;predicate;value;confidence\r\na;p;x;0,5\r\na;p;y;0,5\r\n";
        var piped = (await Tool.RunWithInputAsync(Csv, Tool.Trefoil, "assert", "import", "-", "--url", otherUrl)).Ok();
        Assert.Equal("2 stored, 0 known already, 0 refused\n", piped.Output);
    }

    [Fact]
    public async Task Watch_shows_what_is_posted_after_the_node_was_killed_and_came_back()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var node = await ApiNode.StartAsync();
        var url = $"http://127.0.0.1:{node.Port}";
        using var watch = Tool.Start(Tool.Trefoil, "assert", "watch", "--limit", "1", "--url", url);
        try
        {
            // Open, and nothing has come yet: that it was ever there is all that it knows of this node.
            await Eventually.See(
                "watch opens its feed", "a feed in the metrics", () => node.SendAsync("GET", "/metrics", null),
                metrics => metrics.Contains("trefoil_assertions_feeds 1\n", StringComparison.Ordinal), TimeSpan.FromSeconds(30));

            // The node counts a feed before it has sent its headers and its position.
            await Eventually.See(
                "watch gets its position", "received bytes", () => Tool.RunAsync("ss", "-tnHiOp", "dport", $"= :{node.Port}"),
                sockets => Regex.IsMatch(sockets.Output, $"pid={watch.Id},.*bytes_received:"), TimeSpan.FromSeconds(30));
            await node.Node.KillAsync();
            Assert.Contains("Reconnecting from position 0 every 2 s.", await watch.StandardError.ReadLineAsync(cancellation), StringComparison.Ordinal);
            await node.Node.StartAsync();
            (await Tool.TrefoilAsync("assert", "put", "--subject", "drug/aspirin", "--predicate", "treats", "--value", "pain", "--confidence", "0.9", "--url", url)).Ok();

            Assert.Contains($"claim       {PainId}  drug/aspirin treats \"pain\" 0.9", await watch.StandardOutput.ReadLineAsync(cancellation), StringComparison.Ordinal);
            await watch.WaitForExitAsync(cancellation);
            Assert.Equal(0, watch.ExitCode);
        }
        finally
        {
            watch.Kill();
        }
    }
}
