using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Gateway;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Http;

/// <summary>A gateway is ready while it reaches a ready node and is not stopping.</summary>
public sealed class GatewayReadinessTests : IDisposable
{
    private const int ShutdownDelayMs = 14_321;
    private static readonly string Ready = ScriptedApi.Answer("200 OK");

    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Without_a_ready_node_it_gives_the_reason_for_each()
    {
        var answer = ScriptedApi.Answer("503 No", """{"status":"not ready","reasons":["too few nodes are up"]}""");
        await using var node = new ScriptedApi(_ => Volatile.Read(ref answer));
        var closed = Loopback.FreePort();
        await using var gateway = await ServedGateway.StartAsync([closed, node.Port], time: new FakeClock());

        var unready = await GetAsync(gateway.Port, "/readyz");
        Assert.StartsWith("503", unready);
        Assert.Contains($"127.0.0.1:{node.Port}: too few nodes are up", unready);
        Assert.Contains($"127.0.0.1:{closed}: ", unready);

        Volatile.Write(ref answer, Ready);
        Assert.Equal("200 ready\n", await GetAsync(gateway.Port, "/readyz"));
    }

    [Fact]
    public async Task It_is_active_if_any_node_is_and_otherwise_passes_on_the_role()
    {
        const string Standby = """{"status":"not active","role":"standby"}""";
        const string Active = """{"status":"active","role":"active"}""";
        var starting = ScriptedApi.Answer("503 No", """{"code":"starting"}""");
        var answer = starting;
        await using var other = new ScriptedApi(_ => starting);
        await using var node = new ScriptedApi(_ => Volatile.Read(ref answer));
        await using var gateway = await ServedGateway.StartAsync([other.Port, node.Port], time: new FakeClock());

        Assert.Matches("^503 .*not_ready", await GetAsync(gateway.Port, "/active"));
        Volatile.Write(ref answer, ScriptedApi.Answer("503 No", Standby));
        Assert.Equal($"503 {Standby}", await GetAsync(gateway.Port, "/active"));
        Volatile.Write(ref answer, ScriptedApi.Answer("200 OK", Active));
        Assert.Equal($"200 {Active}", await GetAsync(gateway.Port, "/active"));
    }

    [Fact]
    public async Task A_frozen_node_does_not_delay_the_answer_and_is_not_ready()
    {
        var clock = new FakeClock();
        await using var frozen = new ScriptedApi(_ => null);
        await using var node = new ScriptedApi(_ => Ready);
        await using var both = await ServedGateway.StartAsync([frozen.Port, node.Port], time: clock);
        await using var alone = await ServedGateway.StartAsync([frozen.Port], time: clock);

        Assert.Equal("200 ready\n", await GetAsync(both.Port, "/readyz"));

        var asking = GetAsync(alone.Port, "/readyz");
        await clock.PassUntilAsync("the probe times out", () => asking.IsCompleted, stepMs: 250);
        Assert.Matches("^503 .*timed out", await asking);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task It_follows_a_node_with_any_data_models(bool hasClaims, bool hasPoints)
    {
        using var nodes = new EmbeddedNodes();
        var node = WithPorts(nodes) with { Assertions = hasClaims, TimeSeries = hasPoints };
        await using var host = await nodes.StartAsync(node);
        await using var gateway = await StartAsync(node, TimeProvider.System);
        await UntilAsync(node.GatewayPort, "200");

        await host.DisposeAsync();

        await UntilAsync(node.GatewayPort, "503");
        Assert.StartsWith("503", await GetAsync(node.GatewayPort, "/health"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Slow]
    public async Task While_it_stops_it_is_unready_and_still_serves(bool isEmbedded)
    {
        var clock = new HeldShutdown();
        using var nodes = new EmbeddedNodes { Time = clock };
        var node = WithPorts(nodes) with
        {
            Assertions = true,
            TimeSeries = true,
            Gateway = isEmbedded,
            ShutdownDelayMs = isEmbedded ? ShutdownDelayMs : 0,
        };
        await using var host = await nodes.StartAsync(node);
        IAsyncDisposable gateway = isEmbedded ? host : await StartAsync(node, clock, ShutdownDelayMs);
        await UntilAsync(node.GatewayPort, "200");

        var stopping = gateway.DisposeAsync().AsTask();
        try
        {
            await UntilAsync(node.GatewayPort, "503");
            Assert.Matches("^503 .*\"code\":\"stopping\"", await GetAsync(node.GatewayPort, "/readyz"));
            Assert.Matches("^503 .*gateway is stopping.*\"fail\"", await GetAsync(node.GatewayPort, "/health"));
            Assert.StartsWith("200", await GetAsync(node.GatewayPort, "/v1/query?subject=a"));
        }
        finally
        {
            await clock.Delay.PassUntilAsync("it has stopped", () => stopping.IsCompleted, ShutdownDelayMs);
        }
    }

    private static NodeConfig WithPorts(EmbeddedNodes nodes) => nodes.Config("node") with
    {
        ApiPort = Loopback.FreePort(),
        LineProtocolPort = Loopback.FreePort(),
        GatewayPort = Loopback.FreePort(),
    };

    private static async Task<GatewayHost> StartAsync(NodeConfig node, TimeProvider time, int shutdownDelayMs = 0)
    {
        var config = new GatewayConfig
        {
            Seeds = [new HostPort(node.Bind, node.RespPort)],
            RespPort = Loopback.FreePort(),
            HttpPort = node.GatewayPort,
            ShutdownDelay = TimeSpan.FromMilliseconds(shutdownDelayMs),
        };
        var (host, failure) = await GatewayHost.StartAsync(config, NullLoggerFactory.Instance, time);
        Assert.True(host is not null, failure);
        return host;
    }

    private Task UntilAsync(int port, string status) => Eventually.True(
        $"/readyz is {status}", async () => (await GetAsync(port, "/readyz"))[..3] == status, EmbeddedNodes.Deadline);

    private async Task<string> GetAsync(int port, string target)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var answer = await _http.GetAsync($"http://{IPAddress.Loopback}:{port}{target}", cancellation);
        return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(cancellation)}";
    }

    /// <summary>Real time, except that the shutdown delay lasts until the test ends it.</summary>
    private sealed class HeldShutdown : TimeProvider
    {
        public FakeClock Delay { get; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            (dueTime.TotalMilliseconds == ShutdownDelayMs ? Delay : System)
                .CreateTimer(callback, state, dueTime, period);
    }
}
