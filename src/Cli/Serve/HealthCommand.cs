using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Trefoil.Cli.Output;
using Trefoil.Node.Configuration;

namespace Trefoil.Cli.Serve;

/// <summary><c>trefoil health</c>: checks the local <c>/readyz</c>, for images without an HTTP client.</summary>
internal static class HealthCommand
{
    private const int MaxAnswerBytes = 64 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static Command Build()
    {
        var file = new Option<string?>("--config")
        {
            Description = "The server's TOML file. Its TREFOIL_<KEY> variables are read too, but not its flags.",
            HelpName = "FILE",
        };
        var gateway = new Option<bool>("--gateway") { Description = "The server is a standalone gateway." };
        var command = new Command("health", "Exit with 0 if the server on this machine is ready, and otherwise with 1.")
        {
            file, gateway,
        };
        command.Does(async (parsed, cancellation) =>
        {
            var isGateway = parsed.GetValue(gateway);
            var keys = isGateway ? ConfigKeys.OfGateway : ConfigKeys.All;
            var config = ConfigLoader.Load(parsed.GetValue(file), ConfigFlags.Environments(), [], out var problems, keys);
            return config is null ? CliFailure.Usage(string.Join("\ntrefoil: ", problems))
                : UrlOf(config, isGateway ? config.GatewayPort : config.ApiPort) is { } url
                    ? await AskAsync(url, parsed.InvocationConfiguration.Output, cancellation)
                : CliFailure.Usage(Node.NodeHost.BindIs(config.Bind));
        });
        return command;
    }

    private static Uri? UrlOf(NodeConfig config, int port)
    {
        if (!IPAddress.TryParse(config.Bind, out var bind))
        {
            return null;
        }

        var address = bind.Equals(IPAddress.Any) ? IPAddress.Loopback
            : bind.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
            : bind;
        return new($"{(config.Security.CertsDir.Length > 0 ? "https" : "http")}://{new IPEndPoint(address, port)}/readyz");
    }

    /// <summary>An unreachable server also gives exit code 1, the only failure code that Docker defines.</summary>
    private static async Task<CliFailure?> AskAsync(Uri url, TextWriter output, CancellationToken cancellation)
    {
        using var handler = new HttpClientHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,

            // The certificate need not name the bound address, and the request carries no credentials.
            ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
        };
        using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxAnswerBytes };
        try
        {
            using var response = await http.GetAsync(url, cancellation);
            if (!response.IsSuccessStatusCode)
            {
                var body = await response.Content.ReadAsStringAsync(cancellation);
                return CliFailure.Failed($"{url} answered {(int)response.StatusCode}: {Screen.Safe(body.Trim())}");
            }

            output.WriteLine("ready");
            return null;
        }
        catch (Exception error) when (error is HttpRequestException or SocketException
            or TaskCanceledException { InnerException: TimeoutException })
        {
            return CliFailure.Failed($"{url} did not answer: {error.Message}");
        }
    }
}
