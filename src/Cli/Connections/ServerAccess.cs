using System.Net;
using System.Text;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Cli.Connections;

/// <summary>How a verb connects and logs in, and the remedy when that fails.</summary>
/// <param name="Options">The TLS settings and credentials, which HTTP uses too.</param>
internal sealed record ServerAccess(ClusterClientOptions Options)
{
    public const string LogIn = $"Set {ConnectionOptions.Variable} or pass --password-file.";

    /// <summary>How a RESP client fails at the H of HTTP.</summary>
    private const string HttpAnswer = "a line that begins with byte 72";

    private const string UseTls = "requires TLS. Pass --cacert with the cluster's ca.crt.";
    private const string CheckLogin = $"Check --user, and --password-file, {ConnectionOptions.Variable} or REDISCLI_AUTH.";
    private const string Grant = "Log in as another user, or grant the right with `trefoil user set`.";

    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(5);

    public static ServerAccess Plain { get; } = new(new ClusterClientOptions());

    public static HostPort DefaultNode { get; } = new("127.0.0.1", 6379);

    /// <summary>The value of <c>--node</c>, if it was given.</summary>
    public HostPort? NamedNode { get; init; }

    /// <summary>The database in the URL of <c>--node</c>; 0 if it names none.</summary>
    public int Database { get; init; }

    /// <summary>The refusal of a verb that works on all databases; null unless the URL names one.</summary>
    public CliFailure? OneDatabase => Database == 0 ? null
        : CliFailure.Usage($"this command works on all databases. Leave /{Database} out of --node.");

    /// <summary>The RESP address to start from.</summary>
    public HostPort Node => NamedNode ?? DefaultNode;

    /// <summary>The failure for a RESP or connection error about TLS or permissions; null for any other.</summary>
    public static CliFailure? Explain(object server, string error)
    {
        bool Starts(string text) => error.StartsWith(text, StringComparison.Ordinal);
        return Starts("NOAUTH") ? CliFailure.Usage($"{server} requires a password. Set REDISCLI_AUTH or pass --password-file.")
            : Starts("WRONGPASS") ? CliFailure.Usage($"{server} refused the login. {CheckLogin}")
            : Starts("NOPERM") ? CliFailure.Failed($"{server} refused: {error.TrimEnd('.')}. {Grant}")
            : Starts("ERR this port requires TLS") ? CliFailure.Usage($"{server} {UseTls}")
            : error.Contains(HttpAnswer, StringComparison.Ordinal) ? CliFailure.Usage(
                $"{server} is an HTTP port. Use the node's resp_port, which is {DefaultNode.Port} by default.")
            : Starts(TlsDialer.Refused) ? CliFailure.Usage(
                $"{server}: {error}. Check --cacert and the address, or run `trefoil cert init HOST --renew`.")
            : Starts(TlsDialer.Failed) || Starts("no TLS handshake")
                ? CliFailure.Unreachable($"{server}: {error}. Check that the server has certs_dir.")
            : null;
    }

    /// <summary>As <see cref="Explain(object, string)"/>, for an HTTP response.</summary>
    public static CliFailure? Explain(string server, HttpResponseMessage response, byte[] body) =>
        Explain(server, response.StatusCode, body, response.RequestMessage?.Headers.Authorization is not null);

    /// <inheritdoc cref="Explain(string, HttpResponseMessage, byte[])"/>
    public static CliFailure? Explain(string server, HttpStatusCode status, byte[] body, bool hadLogin)
    {
        if (status is not (HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden))
        {
            return null;
        }

        var json = Members.Parse(body);
        return (status, json.Said("code")) switch
        {
            (_, "tls_required") => CliFailure.Usage($"{server} {UseTls}"),
            (HttpStatusCode.Unauthorized, _) => CliFailure.Usage(!hadLogin
                ? $"{server} requires a password. {LogIn}"
                : $"{server} refused the login. {CheckLogin}"),
            (HttpStatusCode.Forbidden, "" or "forbidden") => CliFailure.Failed(
                $"{server} refused: {Screen.Safe(json.Said("detail") is { Length: > 0 } detail ? detail : json.Said("error"))}. {Grant}"),
            _ => null,
        };
    }

    /// <summary>A client for one server. A TLS option turns an http URL into https.</summary>
    public HttpClient Http(Uri server, TimeSpan timeout)
    {
        var dialer = (Options with { UseTls = Options.UseTls || server.Scheme == "https" }).Dialer;

        // Connect directly, like all cluster traffic. A proxy in the environment is meant for the web.
        var http = new HttpClient(new SocketsHttpHandler
        {
            ConnectTimeout = ConnectPatience,
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectCallback = (to, cancellation) => TlsDialer.ConnectAsync(dialer, to, cancellation),
        })
        {
            BaseAddress = dialer is null ? server : new UriBuilder(server) { Scheme = "https", Port = server.Port }.Uri,
            Timeout = timeout,
        };
        if (Options.Password() is { Length: > 0 } password)
        {
            // An empty name means the default user, or the owner of a token.
            http.DefaultRequestHeaders.Authorization =
                new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Options.User}:{password}")));
        }

        return http;
    }
}
