using Trefoil.Claims;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.ClaimClients;

[Interop]
public sealed class McpTests
{
    [Fact]
    public Task The_official_client_lists_and_calls_every_tool() => CallEveryToolAsync(Tool.Trefoil);

    internal static async Task CallEveryToolAsync(string program)
    {
        using var nodes = new SeededNodes("start", 1, 0);
        await SeededNodes.StartAsync(nodes.All);
        await nodes.SettledAsync();
        Assert.Equal("OK", await nodes[0].RedisAsync("ACL", "SETUSER", "narrow", "on", ">secret", "claims:read:book"));
        var key = $"{nodes[0].Data}.key";
        await File.WriteAllTextAsync(key, SigningKey.Generate().ToPem(), TestContext.Current.CancellationToken);

        (await Tool.RunLongAsync(
            "node", $"{await Tool.NpmScripts.Value}/mcp.mjs", program, key, $"http://127.0.0.1:{Ports.Take()}",
            nodes[0].Api)).Ok();
    }

    [Theory]
    [InlineData("", "--key with a file from `trefoil assert keygen FILE`, or --read-only")]
    [InlineData("--read-only --url ftp://a", "--url must be a URL")]
    [InlineData("--read-only --url http://127.0.0.1:1 --node 127.0.0.1:1", "not both")]
    public async Task Wrong_flags_name_the_remedy(string flags, string remedy)
    {
        var result = await Tool.QuickVerbAsync(["mcp", .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(remedy, result.Error, StringComparison.Ordinal);
    }
}
