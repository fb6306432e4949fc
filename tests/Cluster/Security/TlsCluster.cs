using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Security;

/// <summary>A sharded cluster and a gateway with certificates from <c>trefoil cert init</c> and a password.</summary>
internal sealed class TlsCluster : IDisposable
{
    public const string Password = "pass word 4711";

    private readonly List<ChildProcess> _gateways = [];

    public TlsCluster() => Nodes = new("start", 4, seeds: 3, "--sharded", "--requirepass", Password);

    public string Root { get; } = Directory.CreateTempSubdirectory("trefoil-certs-").FullName;

    public string Certs => Path.Combine(Root, "127.0.0.1");

    public string CaFile => Path.Combine(Root, "ca.crt");

    /// <summary>The fourth has the seeds, and is not started.</summary>
    public SeededNodes Nodes { get; }

    public int GatewayResp { get; } = Ports.Take();

    public int GatewayHttp { get; } = Ports.Take();

    public string GatewayLog => string.Join('\n', _gateways.Select(gateway => gateway.Log));

    public async Task StartAsync()
    {
        (await Tool.TrefoilAsync("cert", "init", "127.0.0.1", "--dir", Root)).Ok();
        Nodes.All.ForEach(node => node.Flags = ["--certs-dir", Certs]);
        StartGateway(GatewayResp, GatewayHttp);
        await SeededNodes.StartAsync(Nodes.All.Take(3));
    }

    public void StartGateway(int resp, int http)
    {
        var gateway = ChildProcess.Start(
            Tool.Trefoil, "gateway", "--seeds", string.Join(',', Nodes.All.Take(3).Select(node => node.Address)),
            "--certs-dir", Certs, "--resp-port", $"{resp}", "--gateway-port", $"{http}");
        _gateways.Add(gateway);
    }

    public async Task<string> RedisAsync(int port, params string[] command) => Text(
        await Tool.RedisCliAsync(port, ["-c", "--tls", "--cacert", CaFile, "--no-auth-warning", "-a", Password, .. command]));

    public async Task<string> CurlAsync(string url, params string[] request) =>
        Text(await SeededNode.CurlAsync([Https(url), "-S", "--cacert", CaFile, "-u", $"default:{Password}", .. request]));

    public async Task<string> InfluxAsync(int port, string statement) => Text(await Tool.RunAsync(
        "env", $"SSL_CERT_FILE={CaFile}", "influx", "-ssl", "-host", "127.0.0.1", "-port", $"{port}", "-username", "default",
        "-password", Password, "-database", "d", "-format", "csv", "-execute", statement));

    public Task<ToolResult> TrefoilAsync(params string[] arguments) =>
        Tool.RunAsync("env", [$"TREFOILCLI_AUTH={Password}", Tool.Trefoil, .. arguments, "--certs-dir", Root]);

    public void Dispose()
    {
        _gateways.ForEach(gateway => gateway.Dispose());
        Nodes.Dispose();
        Directory.Delete(Root, recursive: true);
    }

    private static string Https(string url) => url.Replace("http:", "https:", StringComparison.Ordinal);

    private static string Text(ToolResult result) => (result.Output + result.Error).Trim();
}
