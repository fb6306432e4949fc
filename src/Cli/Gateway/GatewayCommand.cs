using System.CommandLine;
using System.Net;
using Trefoil.Cli.Output;
using Trefoil.Cli.Serve;
using Trefoil.Gateway;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Node.Security;

namespace Trefoil.Cli.Gateway;

/// <summary><c>trefoil gateway</c>: the whole cluster behind one address, in this process.</summary>
internal static class GatewayCommand
{
    public static Command Build(TimeProvider time)
    {
        var stopWithStdin = new Option<bool>("--stop-with-stdin") { Description = "Stop when stdin closes.", Hidden = true };
        var command = new Command("gateway", "Run a stateless gateway: one address for HTTP and for Redis clients without cluster support.");
        var flags = new ConfigFlags(command, ConfigKeys.OfGateway);
        command.Options.Add(stopWithStdin);
        command.Does((parsed, cancellation) => flags.RunAsync(
            parsed, config => RunAsync(config, parsed.GetValue(stopWithStdin), time, cancellation), cancellation));
        return command;
    }

    private static async Task<CliFailure?> RunAsync(NodeConfig config, bool stopWithStdin, TimeProvider time, CancellationToken cancellation)
    {
        if (config.Seeds.Count == 0)
        {
            return CliFailure.Usage("gateway: --seeds is missing: pass the RESP address of a node, such as 127.0.0.1:6379. See `trefoil gateway --help`.");
        }

        if (!IPAddress.TryParse(config.Bind, out var bind))
        {
            return CliFailure.Usage($"gateway: {config.Places.Locate(NodeHost.BindIs(config.Bind))}");
        }

        GatewayHost.ConfigureSockets();
        using var logs = ServeRun.Logs(config);
        if (NodeSecurity.Load(config, logs, time, out var problem) is not { } security)
        {
            return CliFailure.Usage($"gateway: {config.Places.Locate(problem)}");
        }

        var settings = new GatewayConfig
        {
            Tls = security.Tls,
            Access = security.Access,
            Bind = bind,
            RespPort = config.RespPort,
            HttpPort = config.GatewayPort,
            Http = config.HttpGateway with { Limits = config.Limits.Http },
            Otlp = config.Otlp,
            Seeds = config.Seeds,
            Password = () => config.Password,
            MaxClients = config.MaxClients,
            QueryBufferLimit = config.QueryBufferBytes,
            ShutdownDelay = TimeSpan.FromMilliseconds(config.ShutdownDelayMs),
        };
        var (host, failure) = await GatewayHost.StartAsync(settings, logs, time);
        if (host is null)
        {
            return CliFailure.Failed(failure);
        }

        using var trimmer = HeapTrimmer.ForServer(time);
        await using (host)
        {
            await new SystemdStatus(time).ServeUntilAsync(
                ServeRun.StopRequestedAsync(stopWithStdin, cancellation),
                () => host.IsConnected ? "connected to the cluster" : "no node answers");
        }

        return null;
    }
}
