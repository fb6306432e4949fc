using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Client;
using Trefoil.Gateway.Http;
using Trefoil.Gateway.Keys;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Gateway;

/// <summary>One gateway: it keeps nothing, so any number may run side by side, and one that is killed loses nothing.</summary>
public sealed class GatewayHost : IAsyncDisposable, IHttpGatewayHost
{
    private readonly GatewayConfig _config;
    private readonly ILogger _log;
    private readonly KeyProxy _keys;
    private readonly TopologyFollower _topology;
    private HttpGateway? _http;
    private OtlpExport? _export;
    private Func<Task> _linger = static () => Task.CompletedTask;
    private volatile bool _isStopping;

    private GatewayHost(GatewayConfig config, ILogger log, KeyProxy keys, TopologyFollower topology) =>
        (_config, _log, _keys, _topology) = (config, log, keys, topology);

    /// <summary>Whether a node answered when the gateway last asked.</summary>
    internal bool IsConnected => _topology.IsAnswered;

    SeenCluster IHttpGatewayHost.Cluster => _topology.Seen;

    AccessControl IHttpGatewayHost.Access => _config.Access;

    Tls? IHttpGatewayHost.Tls => _config.Tls;

    IEnumerable<string> IHttpGatewayHost.OwnNames => _config.Seeds.Select(seed => seed.Host);

    bool IHttpGatewayHost.IsOpen => _keys.Logins.AreNodesOpen;

    bool IHttpGatewayHost.IsGuarded => _config.Password().Length > 0 || _config.Access.NodePassword is not null;

    bool IHttpGatewayHost.IsStopping => _isStopping;

    bool IHttpGatewayHost.ServesKeys => _topology.IsAnswered;

    /// <summary>Has sockets complete on the threads that poll them, which spares each request two changes of threads. For a process that is a gateway and nothing else, before its first socket.</summary>
    public static void ConfigureSockets() => Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");

    /// <summary>Opens the ports; null, and why not. The cluster need not be there yet.</summary>
    public static async Task<(GatewayHost? Host, string Failure)> StartAsync(GatewayConfig config, ILoggerFactory logs, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(config);
        ArgumentNullException.ThrowIfNull(logs);
        var log = logs.CreateLogger("trefoil");
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        var resp = new IPEndPoint(config.Bind, config.RespPort);
        var clients = Math.Min(config.MaxClients, Math.Max(1, Descriptors.ClientRoom()));
        var login = new ClusterClientOptions
        {
            Password = config.Password,
            NodePassword = config.Access.NodePassword,
            Dialer = config.Tls?.Dialer,
        };
        var topology = new TopologyFollower(config.Seeds, login, time);
        var limited = config with { MaxClients = clients };
        if (KeyProxy.Listen(resp, limited, topology, log, time, random.Fork(), out var failure) is not { } keys)
        {
            await topology.DisposeAsync();
            return (null, $"port {config.RespPort} (resp_port) on {config.Bind} cannot be used: {failure}; choose another with --resp-port");
        }

        var host = new GatewayHost(config, log, keys, topology);
        try
        {
            var http = new IPEndPoint(config.Bind, config.HttpPort);
            var drain = new ConnectionDrain();
            var options = config.Http with { Limits = config.Http.Limits with { Drain = drain } };
            host._http = await HttpGateway.StartAsync(http, host, options, log, time, random);
            host._export = OtlpExport.Start(
                host._http.Metrics, config.Otlp, "trefoil-gateway", $"{Environment.MachineName}:{config.HttpPort}", log);
            host._linger = async () =>
            {
                await Task.Delay(config.ShutdownDelay, time);
                await drain.RunAsync(config.ShutdownDelay, time);
            };
            GatewayLog.Ready(log, typeof(GatewayHost).Assembly.GetName().Version!.ToString(3), $"{resp}", $"{http}", string.Join(", ", config.Seeds));
            if (clients < config.MaxClients)
            {
                GatewayLog.Limited(log, Descriptors.Lowered("max_clients", config.MaxClients, clients));
            }

            return (host, "");
        }
        catch (IOException error)
        {
            await host.DisposeAsync();
            return (null, $"port {config.HttpPort} (gateway_port) on {config.Bind} cannot be used: {error.Message.TrimEnd('.')}; choose another with --gateway-port");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        GatewayLog.Stopping(_log);
        _isStopping = true;
        await _linger();
        await (_export?.DisposeAsync() ?? ValueTask.CompletedTask);
        if (_http is not null)
        {
            await _http.DisposeAsync();
        }

        await _keys.DisposeAsync();
        await _topology.DisposeAsync();
    }

    void IHttpGatewayHost.AddMetrics(MetricRegistry metrics)
    {
        GatewayMetrics.Register(metrics, _keys);
        ProcessMetrics.Register(metrics, () => _config.Tls);
    }
}
