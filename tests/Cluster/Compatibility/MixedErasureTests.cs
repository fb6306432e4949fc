using Trefoil.Claims;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>Release 0.4.0 asks for the records of erased claims by a scan, which only later releases fill.</summary>
[Interop]
public sealed class MixedErasureTests
{
    /// <summary>Enough for a scan of several pages.</summary>
    private const int Claims = 3000;

    [Fact]
    public async Task A_new_node_of_release_0_4_0_gets_the_records_of_erased_claims_from_upgraded_nodes()
    {
        var release = Release.Of("0.4.0").Program;
        Assert.SkipUnless(File.Exists(release), "build.sh has not built release 0.4.0");
        using var nodes = new SeededNodes("start", 4, seeds: 3, "--feature-level", "4");
        var (upgraded, old) = (nodes.All[..3], nodes[3]);
        await StartAsync(upgraded);
        await nodes.AwaitCopiesAsync();
        using var client = new ClaimClient([nodes[0].Api], new() { Timeout = Deadline });
        var claims = Enumerable.Range(0, Claims).Select(i => new Claim($"person/{i}", "age", i, 1));
        await client.PutAllAsync(claims, TestContext.Current.CancellationToken);
        (await Tool.TrefoilAsync("assert", "erase", "--prefix", "person", "--url", nodes[0].Api)).Ok();

        old.Program = release;
        await StartAsync(old);

        // Each erased claim leaves two records: its redaction, and the claim without its content.
        await Eventually.Equals("the old node's records", $"{2 * Claims}", () => RecordsAsync(old), Deadline);
    }

    private static async Task<string> RecordsAsync(SeededNode node) =>
        (await NodeCalls.GetAsync($"{node.Api}/metrics")).Body.Split('\n')
            .FirstOrDefault(line => line.StartsWith("trefoil_assertions_records ", StringComparison.Ordinal))
            ?.Split(' ')[1] ?? "";
}
