using Trefoil.Assertions.Model;
using Trefoil.Cluster.Assertions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Security;

[Interop]
[Collection(FaultLane.Name)]
public sealed class GrpcOverTlsTests
{
    private const string Password = "grpc-password";

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Python_makes_the_five_calls_over_TLS_before_and_after_a_node_is_killed()
    {
        using var certs = await PeerCerts.CreateAsync();
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--certs-dir", certs.Node, "--requirepass", Password);
        await SeededNodes.StartAsync(nodes.All);
        using var writer = new ModelWriter(certs, Password) { UsesTls = true };
        await writer.CreateDatabaseAsync(ClientPorts.Of(nodes[0]));
        await writer.AwaitWritableAsync(nodes.All.Select(ClientPorts.Of));

        Assert.Contains("StatusCode.UNAUTHENTICATED", (await RunAsync(nodes[0], "wrong", "refused")).Error);
        await SucceedsAsync(nodes[0], "before");
        nodes[0].Dispose();
        await SucceedsAsync(nodes[1], "after");

        Task SucceedsAsync(SeededNode node, string subject) => Eventually.See(
            subject, "the claim is stored", () => RunAsync(node, Password, subject),
            result => result.ExitCode == 0 && result.Output.Contains("gossip again True", StringComparison.Ordinal)
                && result.Output.Contains("roots match True", StringComparison.Ordinal),
            SeededNodes.Deadline);

        Task<ToolResult> RunAsync(SeededNode node, string token, string subject) => Tool.RunAsync("env",
        [
            $"CA_FILE={certs.CaFile}", $"TOKEN={token}", "/usr/bin/python3",
            Path.Combine(AppContext.BaseDirectory, "Scripts", "grpc_sync_client.py"), $"{node.Rpc.Port}",
            .. ForeignSyncTests.Claims(subject, 2).Select(body => $"{AssertionCodec.IdOf(body)}={Convert.ToHexStringLower(body)}"),
        ]);
    }
}
