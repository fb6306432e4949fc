using System.CommandLine;
using System.CommandLine.Parsing;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Connections;

/// <summary>One of a node's HTTP ports, which a verb finds through <c>--node</c> or is given by <c>--url</c>.</summary>
/// <param name="Setting">The port's configuration key.</param>
/// <param name="Field">Its field in the reply to <c>TREFOIL.PEER</c>, which every user may run.</param>
/// <param name="DefaultUrl">Used when neither option is given.</param>
internal sealed record HttpPort(string Setting, string Field, string DefaultUrl)
{
    public static HttpPort Api { get; } = new("api_port", "api-port", "http://127.0.0.1:18180");

    public static HttpPort LineProtocol { get; } = new("line_protocol_port", "line-port", "http://127.0.0.1:8086");

    /// <summary>As <see cref="ConnectionOptions.Does"/>, but adds <c>--url</c> and passes on the port's URL.</summary>
    public void Does(
        Command command, TimeProvider time,
        Func<ParseResult, ServerAccess, Uri, CancellationToken, Task<CliFailure?>> work) => MayDo(
        command, time, (parsed, access, url, cancellation) => work(parsed, access, url ?? new(DefaultUrl), cancellation),
        $" Default: {DefaultUrl}.");

    /// <summary>As <see cref="Does"/>, but the URL is null unless the user has named a node.</summary>
    public void MayDo(
        Command command, TimeProvider time,
        Func<ParseResult, ServerAccess, Uri?, CancellationToken, Task<CliFailure?>> work, string note = "")
    {
        var option = UrlOption($"URL of a node's {Setting} or of a gateway, instead of --node.{note}");
        command.Options.Add(option);
        ConnectionOptions.Does(command, async (parsed, access, cancellation) =>
        {
            var (url, failure) = (parsed.GetValue(option), access.NamedNode) switch
            {
                ({ }, { }) => (null, CliFailure.Usage("use --node or --url, not both.")),
                (null, { }) => await FindAsync(access, time, cancellation),
                var (given, _) => (given, null),
            };
            return failure ?? await work(parsed, access, url, cancellation);
        });
    }

    public Option<Uri> UrlOption(string description) => new("--url")
    {
        Description = description,
        HelpName = "URL",
        CustomParser = result => ParseUrl(result, result.Tokens[0].Value),
    };

    public Uri? ParseUrl(ArgumentResult result, string text)
    {
        var url = TypedAddress.Parse(text, new Uri(DefaultUrl).Port) is { } address ? $"http://{address}" : text;
        if (Uri.TryCreate(url, UriKind.Absolute, out var given)
            && given is { Scheme: "http" or "https", PathAndQuery: "/" })
        {
            return given;
        }

        result.AddError($"--url must be a URL such as {DefaultUrl}, not '{text}'.");
        return null;
    }

    /// <summary>Asks <see cref="ServerAccess.Node"/> for the port. The host stays as the user gave it.</summary>
    public async Task<(Uri? Url, CliFailure? Failure)> FindAsync(
        ServerAccess access, TimeProvider time, CancellationToken cancellation, string remedy = "Pass --url.")
    {
        await using var calls = new NodeCalls(time, access);
        var reply = await calls.LookAsync(access.Node, cancellation, "TREFOIL.PEER");
        if (NodeCalls.FailureOf(reply, access.Node) is { ExitCode: not ExitCodes.Failed } failure)
        {
            return (null, failure with { Message = Screen.Safe(failure.Message) });
        }

        var value = (reply.Items ?? []).Chunk(2).FirstOrDefault(pair => pair[0].Text == Field)?[^1].Text;
        return ushort.TryParse(value, out var port) && port > 0
            ? (new UriBuilder("http", access.Node.Host, port).Uri, null)
            : (null, CliFailure.Usage($"{access.Node} does not name its {Setting}; it may be a gateway. {remedy}"));
    }
}
