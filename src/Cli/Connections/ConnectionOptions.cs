using System.CommandLine;
using System.CommandLine.Parsing;
using System.Security.Cryptography;
using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Cli.Connections;

/// <summary>The node, output, TLS and login options of every verb that connects to a server.</summary>
internal sealed class ConnectionOptions
{
    /// <summary>Not <c>TREFOIL_</c>, which is the prefix of a node's settings.</summary>
    public const string Variable = "TREFOILCLI_AUTH";

    private const string RedisVariable = "REDISCLI_AUTH";

    private readonly Option<RedisUrl?> _node = new("--node")
    {
        Description = $"RESP address or redis:// URL of any node of the cluster. Default: {ServerAccess.DefaultNode}.",
        HelpName = "HOST:PORT",
        CustomParser = result => ParseUrl(result, result.Tokens[0].Value),
    };

    private readonly Option<bool> _tls = new("--tls") { Description = "Use TLS, and trust the system's CAs." };
    private readonly Option<string> _caFile = Text("--cacert", "FILE", "Use TLS, and trust this CA.");
    private readonly Option<string> _directory = Text("--certs-dir", "DIR", $"Same as --cacert DIR/{Tls.CaFile}.");
    private readonly Option<string> _user = Text("--user", "NAME", "User to log in as. A token needs none.");
    private readonly Option<string> _passwordFile = Text(
        "--password-file", "FILE", $"Your password or token. Default: ${Variable}, or ${RedisVariable}.");

    /// <summary>Adds the options to <paramref name="command"/>, and runs <paramref name="work"/> if they are valid.
    /// <paramref name="hasNode"/> is false for a verb whose arguments name all its nodes, and
    /// <paramref name="hasOutput"/> for one that prints no result.</summary>
    public static void Does(
        Command command, Func<ParseResult, ServerAccess, CancellationToken, Task<CliFailure?>> work,
        bool hasNode = true, bool hasOutput = true)
    {
        var options = new ConnectionOptions();
        Option[] all =
        [
            options._node, .. hasOutput ? new Option[] { OutputOption.Create() } : [], options._tls, options._caFile,
            options._directory, options._user, options._passwordFile,
        ];
        Array.ForEach(hasNode ? all : all[1..], command.Options.Add);
        command.Does(async (parsed, cancellation) => options.Read(parsed, out var problem) is { } access
            ? await work(parsed, access, cancellation)
            : CliFailure.Usage(problem));
    }

    public static HostPort ParseAddress(ArgumentResult result, string text) => ParseUrl(result, text)?.Node ?? default;

    public static string ReadPassword(string path) => TextFile.ReadAllLines(path)[0] is { Length: > 0 } line
        ? line
        : throw new IOException("Its first line is empty.");

    public static Option<string> Text(string name, string form, string description) =>
        new(name) { Description = description, HelpName = form };

    private static RedisUrl? ParseUrl(ArgumentResult result, string text)
    {
        var url = TypedAddress.Parse(text, ServerAccess.DefaultNode.Port) is { Port: > 0 } address
            ? new RedisUrl { Node = address, UsesTls = false, User = "", Password = "", Database = null }
            : RedisUrl.Parse(text);
        if (url is null)
        {
            result.AddError($"invalid address '{text}': use host:port, such as 127.0.0.1:6379.");
        }

        return url;
    }

    private ServerAccess? Read(ParseResult parsed, out string problem)
    {
        var (caFile, directory) = (parsed.GetValue(_caFile), parsed.GetValue(_directory));
        if (caFile is not null && directory is not null)
        {
            problem = "use --cacert or --certs-dir, not both.";
            return null;
        }

        var url = parsed.GetValue(_node);
        var (user, path) = (parsed.GetValue(_user) ?? url?.User ?? "", parsed.GetValue(_passwordFile));
        try
        {
            var password = path is not null ? ReadPassword(path)
                : url is { Password.Length: > 0 } ? url.Password
                : Environment.GetEnvironmentVariable(Variable) ?? Environment.GetEnvironmentVariable(RedisVariable) ?? "";
            path = directory is null ? caFile : Path.Combine(directory, Tls.CaFile);
            var dialer = AuthorityFile.DialerOf(path);
            problem = user.Length > 0 && password.Length == 0 ? $"--user needs a password. {ServerAccess.LogIn}" : "";
            return problem.Length > 0 ? null : new(new()
            {
                User = user,
                Password = () => password,
                UseTls = parsed.GetValue(_tls) || url?.UsesTls == true,
                Dialer = dialer,
            })
            {
                NamedNode = url?.Node,
                Database = url?.Database ?? 0,
            };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException
            or CryptographicException)
        {
            problem = $"'{path}' cannot be used: {error.Message}";
            return null;
        }
    }
}
