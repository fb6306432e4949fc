using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Security;

/// <summary>A cluster with a password and no secret changes its security one node at a time, under writes.</summary>
[Collection(FaultLane.Name)]
public sealed class RollingSwitchTests
{
    private const string Password = "rolling password";

    /// <summary>The step in which nodes begin to use TLS and the secret.</summary>
    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_cluster_goes_from_accept_to_prefer() => RunAsync(new("accept"), new Step("prefer", ClientsUseTls: true));

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_cluster_switches_to_TLS_and_then_rotates_its_secret() => RunAsync(
        new(null), new("accept"), new("prefer", ClientsUseTls: true), new("require", true),
        new("require", true, "old\nnew"), new("require", true, "new\nold"), new("require", true, "new"));

    private static async Task RunAsync(Step first, params Step[] steps)
    {
        using var certs = await PeerCerts.CreateAsync();
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--requirepass", Password);
        using var writer = new ModelWriter(certs, Password);
        var ports = nodes.All.ConvertAll(ClientPorts.Of);
        nodes.All.ForEach(node => first.Apply(node, certs));
        await SeededNodes.StartAsync(nodes.All);
        await writer.CreateDatabaseAsync(ports[0]);
        await writer.AwaitWritableAsync(ports);

        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        var writing = WriteAsync();
        foreach (var step in steps)
        {
            writer.UsesTls = step.ClientsUseTls;
            foreach (var node in nodes.All)
            {
                await node.StopAsync();
                step.Apply(node, certs);
                await SeededNodes.StartAsync(node);
                await writer.AwaitWritableAsync(ports);
                Assert.All(nodes.All, each => Assert.DoesNotMatch("security: refused|audit: refused.*gRPC", each.Log));
            }
        }

        pace.Dispose();
        await writing;
        await Task.WhenAll(ports.Select(writer.AwaitWholeAsync));
        TestContext.Current.TestOutputHelper!.WriteLine($"{writer.Count} acknowledged writes");

        // One query returns at most 1000 claims.
        async Task WriteAsync()
        {
            for (var i = 0; i < 600 && await pace.WaitForNextTickAsync(); i++)
            {
                await writer.WriteAsync(ports[i % ports.Count], "quorum");
            }
        }
    }

    private sealed record Step(string? Mode, bool ClientsUseTls = false, string Secrets = "old")
    {
        /// <summary>Running nodes do not read the secrets again.</summary>
        public void Apply(SeededNode node, PeerCerts certs)
        {
            File.WriteAllText(certs.SecretFile, Secrets);
            node.Flags = Mode is null ? [] : ["--certs-dir", certs.Node, "--tls-mode", Mode];
        }
    }
}
