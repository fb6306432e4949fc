using System.Text;
using Trefoil.Claims;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary>Searches all files of real nodes. The texts are random, so compression leaves long parts of them as they are.</summary>
[Interop]
public sealed class ErasureTests
{
    private const string Name = "Xq7Lw2Zk9Vb4Ny6Tj3Hd8Rf5", Secret = "mC1gP0sEoA5uKiB7xWzY2vQe", Kept = "J9aU3nDlS6cOtG4hFrM8yIpb";
    private static readonly TimeSpan FiveMinutes = TimeSpan.FromMinutes(5);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_erased_prefix_leaves_every_file_of_five_nodes_of_which_two_were_down()
    {
        using var nodes = new SeededNodes("start", 5, 3);
        await SeededNodes.StartAsync(nodes.All);
        await nodes.SettledAsync();
        await nodes.AwaitCopiesAsync();
        using var client = ClientOf(nodes[0]);
        await client.PutAllAsync([.. Claims("early"), new($"person/{Name[..4]}", "note", Kept, 1)], Token);
        await client.SetAsync(new($"person/{Name}", "city", Secret, 1), Token);
        Assert.Equal(100, await client.ContestedAsync(cancellation: Token).CountAsync(Token));
        var (up, down) = await KillTwoOwnersAsync(nodes);
        await client.PutAllAsync(Claims("late"), Token);
        Assert.Contains("/hints/", await FilesWithAsync(up, Secret));
        Assert.NotEmpty(await FilesWithAsync(down, Secret));

        await Eventually.Equals(
            "the dry run", "would erase 401 claims of 201 subjects\n",
            async () => (await EraseAsync(up[1], "--dry-run", "--stale")).Output, FiveMinutes);
        var erasure = await EraseAsync(up[1]);
        var output = erasure.Output;

        Assert.Equal(1, erasure.ExitCode);
        Assert.Contains("the erasure is not complete: 2 nodes may still have the content", erasure.Error);
        Assert.StartsWith("401 claims erased; the content has left 3 nodes", output);
        Assert.All(down, node => Assert.Contains($"{new Uri(node.Api).Authority} is down", output));
        Assert.Empty(await FilesWithAsync(up, Name, Secret));
        await SeededNodes.StartAsync(down);
        await AwaitCleanAsync(nodes);
        Assert.All(nodes.All, node => Assert.DoesNotContain(Name, node.Log));
        Assert.Contains(".sst", await FilesWithAsync(nodes.All, Kept));
        Assert.Equal(Kept, $"{(await client.QueryAsync(new(), Token).SingleAsync(Token)).Value}");
    }

    /// <summary>With so many claims, the store also saves samples of their subjects.</summary>
    [Fact]
    public async Task A_long_history_is_erased_and_a_plain_redaction_is_purged_although_the_node_is_killed()
    {
        using var nodes = new SeededNodes("start", 1, 0);
        await SeededNodes.StartAsync(nodes.All);
        await nodes.SettledAsync();
        using var client = new ClaimClient([nodes[0].Api], new() { Timeout = FiveMinutes });
        await client.PutAllAsync(Enumerable.Range(0, 52_000).Select(i => new Claim($"person/{(i < 9000 ? Name : i)}", "p", i, 1)), Token);
        var receipt = await client.PutAsync(new("other", "note", Secret, 1), Token);

        Assert.Equal("9000 claims erased; the content has left 1 node\n", (await EraseAsync(nodes[0])).Ok().Output);
        Assert.Empty(await FilesWithAsync(nodes.All, Name));
        Assert.NotEmpty(await FilesWithAsync(nodes.All, Secret));

        Assert.Equal(201, (await NodeCalls.PostAsync($"{nodes[0].Api}/v1/admin/redact", $$"""{"id":"{{receipt.Id}}"}""")).Status);
        nodes[0].Dispose();
        await SeededNodes.StartAsync(nodes.All);
        await AwaitCleanAsync(nodes);
        Assert.Equal("51999", $"{(await client.AskAsync("person/51999", "p", cancellation: Token))!.Value}");
    }

    [Fact]
    public async Task A_member_with_assertions_off_fails_the_erasure_only_if_it_has_stored_some()
    {
        using var nodes = new SeededNodes("start", 4, 3);
        nodes[3].Variables["TREFOIL_ASSERTIONS"] = "false";
        await SeededNodes.StartAsync(nodes.All);

        await Eventually.See(
            "the erasure", "success", () => EraseAsync(nodes[0]),
            result => result.ExitCode == 0 && result.Output.EndsWith("left 3 nodes\n"), FiveMinutes);
        await nodes[3].StopAsync();
        Directory.CreateDirectory(Path.Combine(nodes[3].Data, "wal", "assertions"));
        await SeededNodes.StartAsync(nodes[3]);

        var skipped = $"left 3 nodes\n{new Uri(nodes[3].Api).Authority} was skipped: it has assertions off";
        await Eventually.See(
            "the erasure", "a skipped member", () => EraseAsync(nodes[0]),
            result => result.ExitCode == 1 && result.Output.Contains(skipped), FiveMinutes);
    }

    private static ClaimClient ClientOf(SeededNode node) => new([node.Api], new() { Key = SigningKey.Generate(), Timeout = FiveMinutes });

    private static IEnumerable<Claim> Claims(string part) =>
        Enumerable.Range(0, 200).Select(i => new Claim($"person/{Name}/{part}{i / 2}", "note", $"{Secret} {i}", 1));

    /// <summary>Writes to a range that has lost two owners need hints.</summary>
    private static async Task<(List<SeededNode> Up, List<SeededNode> Down)> KillTwoOwnersAsync(SeededNodes nodes)
    {
        var topology = await nodes[0].TopologyAsync();
        var owners = topology.Ranges.Find(Encoding.UTF8.GetBytes($"person/{Name}/late0"))!.Owners;
        var ports = owners.Select(owner => topology.Find(owner.Node)!.Endpoints.ApiPort);
        var down = nodes.All.Skip(1).Where(node => ports.Contains(new Uri(node.Api).Port)).TakeLast(2).ToList();
        down.ForEach(node => node.Dispose());
        return ([.. nodes.All.Except(down)], down);
    }

    private static Task<ToolResult> EraseAsync(SeededNode node, params string[] flags) =>
        Tool.RunLongAsync(Tool.Trefoil, ["assert", "erase", "--prefix", $"person/{Name}", "--url", node.Api, .. flags]);

    private static Task AwaitCleanAsync(SeededNodes nodes) =>
        Eventually.Equals("files with the text", "", () => FilesWithAsync(nodes.All, Name, Secret), FiveMinutes);

    /// <summary>It searches again if a file vanishes meanwhile, because its content may have moved to a new one.</summary>
    private static async Task<string> FilesWithAsync(IEnumerable<SeededNode> nodes, params string[] texts)
    {
        var parts = string.Join('\n', texts.SelectMany(text => text.Chunk(8)).Select(part => new string(part)));
        var search = await Eventually.See(
            "grep", "no error", () => Tool.RunAsync("grep", ["-rlaF", parts, .. nodes.Select(node => node.Data)]),
            result => result.ExitCode < 2, FiveMinutes);
        return search.Output;
    }
}
