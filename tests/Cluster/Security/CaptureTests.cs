using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Security;

/// <summary>Every port of two nodes is announced as a recording proxy, so that all traffic passes through one.</summary>
public sealed class CaptureTests
{
    private const string Password = "the-password";
    private const string Name = "the-cluster";

    private static readonly string[] Kinds = ["resp", "api", "line-protocol", "rpc", "swim"];
    private static readonly string[] Words = ["the-key", "the-value", "the-claim", "the-point", Password, Name];

    [Fact]
    public async Task With_TLS_no_port_shows_data_a_password_or_the_cluster_name() =>
        Assert.All(await CaptureAsync(usesTls: true), port => Assert.Empty(port.Value));

    [Fact]
    public async Task Without_TLS_the_same_capture_shows_them()
    {
        var seen = await CaptureAsync(usesTls: false);

        Assert.Superset(new HashSet<string> { "the-key", "the-value", Password }, seen["resp"]);
        Assert.Superset(new HashSet<string> { "the-claim", Password }, seen["api"]);
        Assert.Superset(new HashSet<string> { "the-point", Password }, seen["line-protocol"]);
        Assert.Equal(Words.Except([Password]).ToHashSet(), seen["rpc"]);
        Assert.Equal([Name], seen["swim"]);
    }

    /// <summary>The words that each kind of port carried in the clear.</summary>
    private static async Task<Dictionary<string, HashSet<string>>> CaptureAsync(bool usesTls)
    {
        using var certs = await PeerCerts.CreateAsync();
        using var nodes = new SeededNodes(
            "start", 2, seeds: 0, ["--requirepass", Password, "--cluster-name", Name, .. usesTls ? ["--certs-dir", certs.Node] : Array.Empty<string>()]);
        var proxies = nodes.All.ConvertAll(node => Array.ConvertAll(
            [node.Port, ClientPorts.Of(node).Api, ClientPorts.Of(node).Influx, node.Rpc.Port, node.SwimPort],
            port => new RecordingProxy(port)));
        try
        {
            var seeds = string.Join(',', proxies.Select(own => $"127.0.0.1:{own[0].Port}"));
            foreach (var (node, own) in nodes.All.Zip(proxies))
            {
                node.Flags = ["--seeds", seeds, .. Kinds.SelectMany((kind, i) => new[] { $"--announce-{kind}-port", $"{own[i].Port}" })];
            }

            await SeededNodes.StartAsync(nodes.All);
            using var writer = new ModelWriter(certs, Password) { UsesTls = usesTls };
            var ports = proxies.ConvertAll(own => new ClientPorts(own[0].Port, own[1].Port, own[2].Port));
            await writer.CreateDatabaseAsync(ports[0]);
            await writer.AwaitWritableAsync(ports);
            await writer.AwaitReplicaAsync(ports[0]);
            await writer.AwaitWritableAsync(ports);
            await Task.WhenAll(ports.Select(writer.AwaitWholeAsync));
            await Eventually.See("capture", "traffic on every port",
                () => Task.FromResult(Kinds.Min(kind => Recorded(kind).Length)), bytes => bytes > 500, SeededNodes.Deadline);
            return Kinds.ToDictionary(kind => kind, kind => Words.Where(Recorded(kind).Contains).ToHashSet());
        }
        finally
        {
            proxies.ForEach(own => Array.ForEach(own, proxy => proxy.Dispose()));
        }

        string Recorded(string kind) => string.Concat(proxies.Select(own => own[Array.IndexOf(Kinds, kind)].Recorded));
    }
}
