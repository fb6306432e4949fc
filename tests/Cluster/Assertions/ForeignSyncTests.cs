using Trefoil.Assertions.Model;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary>Programs that know the service between nodes from its table of fields only.</summary>
[Interop]
public sealed class ForeignSyncTests
{
    [Fact]
    public async Task A_client_that_python_generates_from_the_field_table_calls_all_five()
    {
        await using var cluster = await LocalCluster.WithAllModelsAsync(1);

        var said = await SaidAsync(cluster.Rpc(1), Claims("a", 3));

        Assert.Equal("""
            ping 16 0
            gossip True 
            gossip True 
            gossip True 
            gossip again True
            gossip wrong hash False hash_mismatch
            gossip wrong clock False clock_ahead
            roots 32 3 False
            roots match True
            leaves True False
            leaves truncated 1 True
            fetch True
            fetch too many INVALID_ARGUMENT: 1001 hashes; the limit per call is 1000
            fetch no hash INVALID_ARGUMENT: hashes[0] has 1 bytes, not 32

            """.ReplaceLineEndings("\n"), said);
    }

    /// <summary>Tells one node of claims of which it keeps some only; returns when every node answers for each.</summary>
    internal static async Task AnyNodeMayBeToldAsync(ClaimCluster cluster)
    {
        var claims = Claims("told", 8);

        var said = await SaidAsync(cluster.Nodes.Rpc(1), claims);

        Assert.Equal(claims.Length, said.Split('\n').Count(line => line == "gossip True "));
        foreach (var id in claims.Select(body => AssertionCodec.IdOf(body)))
        {
            var seen = await Task.WhenAll(cluster.Nodes.Indexes.Select(node => cluster.ReadAsync(node, $"/v1/assertions/{id}")));
            Assert.Single(seen.Distinct());
        }
    }

    /// <summary>What the script says of a node: <c>rpc_port</c> and what it gossips.</summary>
    private static async Task<string> SaidAsync(int port, byte[][] claims)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Scripts", "grpc_sync_client.py");
        return (await Tool.RunAsync("/usr/bin/python3", [script, $"{port}", .. claims.Select(body => $"{AssertionCodec.IdOf(body)}={Convert.ToHexStringLower(body)}")])).Ok().Output;
    }

    internal static byte[][] Claims(string subject, int count) => [.. Enumerable.Range(0, count).Select(i => AssertionCodec.Encode(new Assertion
    {
        Subject = ConceptPath.Of($"{subject}/{i}"),
        Predicate = "treats",
        Object = ClaimObject.Text("pain"),
        ConfidencePpm = 900_000,
    }))];
}
