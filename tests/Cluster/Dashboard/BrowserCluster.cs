using System.Diagnostics;
using System.Text.Json;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Dashboard;

/// <summary>Three nodes with a password, a gateway, and the Node.js process that drives Chromium.</summary>
public sealed class BrowserCluster : IAsyncLifetime
{
    private const string Password = "open-sesame";

    private static readonly string[] Secret = ["--secret", "a secret of the test cluster"];
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(4);

    private SeededNodes? _nodes;
    private GatewayProcess? _gateway;
    private Process? _driver;
    private Task<string>? _driverErrors;

    internal string[] Flags { get; init; } = [];

    public async ValueTask InitializeAsync()
    {
        var scripts = Tool.NpmScripts.Value;
        _nodes = new("start", 3, 3, [.. Secret, "--requirepass", Password, "--require-signatures", "false", .. Flags]);
        await SeededNodes.StartAsync(_nodes.All);
        _gateway = await GatewayProcess.StartAsync(_nodes.All.Select(node => node.Port), [.. Secret, "--password", Password]);
        var cluster = JsonSerializer.Serialize(new
        {
            password = Password,
            gateway = $"http://127.0.0.1:{_gateway.HttpPort}",
            gatewayResp = _gateway.Port,
            nodes = _nodes.All.Select(node => new { address = node.Address, api = node.Api, influx = node.Influx, pid = node.Pid }),
        });
        _driver = Tool.Start("node", Path.Combine(await scripts, "dashboard", "harness.mjs"), cluster);
        _driverErrors = _driver.StandardError.ReadToEndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_driver is not null)
        {
            // At the end of its input it closes the browser, which then removes its profile.
            _driver.StandardInput.Close();
            await _driver.WaitForExitAsync().WaitAsync(SeededNodes.Deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _driver.Kill(entireProcessTree: true);
            _driver.Dispose();
        }

        _gateway?.Dispose();
        _nodes?.Dispose();
    }

    /// <summary>Runs one function of a test script. Returns why it failed, or "".</summary>
    internal async Task<string> RunAsync(string file, string test)
    {
        await _driver!.StandardInput.WriteLineAsync($"{file} {test}");
        var verdict = await _driver.StandardOutput.ReadLineAsync().WaitAsync(Deadline);
        return verdict is null ? $"the driver ended: {await _driverErrors!}" : JsonSerializer.Deserialize<string>(verdict)!;
    }
}
