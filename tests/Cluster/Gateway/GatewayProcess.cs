using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Gateway;

/// <summary>One <c>trefoil gateway</c> before a local cluster.</summary>
internal sealed class GatewayProcess : IDisposable
{
    private readonly ChildProcess _process;

    private GatewayProcess(ChildProcess process, int port, int httpPort) =>
        (_process, Port, HttpPort) = (process, port, httpPort);

    /// <summary>Where Redis clients connect.</summary>
    public int Port { get; }

    /// <summary>Where the HTTP API of the whole cluster is.</summary>
    public int HttpPort { get; }

    /// <summary>Starts it and returns when it listens.</summary>
    public static Task<GatewayProcess> StartAsync(LocalCluster cluster) => StartAsync(cluster.Indexes.Select(cluster.Resp));

    public static async Task<GatewayProcess> StartAsync(IEnumerable<int> seedPorts, params string[] flags)
    {
        var (port, httpPort) = (Ports.Take(), Ports.Take());
        var seeds = string.Join(',', seedPorts.Select(seed => $"127.0.0.1:{seed}"));
        var process = ChildProcess.Start(
            Tool.Trefoil, ["gateway", "--seeds", seeds, "--resp-port", $"{port}", "--gateway-port", $"{httpPort}", .. flags]);
        await process.LogsAsync("Redis clients at");
        return new GatewayProcess(process, port, httpPort);
    }

    public async Task<string> CallAsync(params string[] command) =>
        (await Tool.RedisCliAsync(Port, command)) is var result ? (result.Output + result.Error).TrimEnd() : "";

    public void Dispose()
    {
        _process.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine(_process.Log);
    }
}
