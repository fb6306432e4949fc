using System.Net;
using System.Text.Json;
using Trefoil.Claims;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Http;

namespace Trefoil.Cli.Assert;

/// <summary>The claim client for one node and one verb. It gives up early, and returns readable failures.</summary>
internal sealed class AssertClient : IDisposable
{
    private const int BusyAttempts = 10;

    /// <summary>A node whose disk has just filled passes the next writes to the other owners.</summary>
    private const int FullDiskAttempts = 3;

    /// <summary>A node may be indexing a large load.</summary>
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromMinutes(2);

    private readonly HttpClient _http;
    private readonly NodeLink _link;

    public AssertClient(Uri node, TimeProvider time, ServerAccess? access = null)
    {
        _http = (access ?? ServerAccess.Plain).Http(node, Timeout.InfiniteTimeSpan);
        Node = _http.BaseAddress!;
        _link = new(_http, [Node], time)
        {
            KeepsSession = false,
            AttemptTimeout = TimeSpan.FromSeconds(60),
            Retries = (failure, attempt, elapsed) =>
                (failure.Code == "busy" && attempt < BusyAttempts)
                || (failure.Code == "disk_full" && attempt < FullDiskAttempts)
                    || (failure.Code == "not_caught_up" && elapsed < CatchUpTime)
                    ? TimeSpan.FromSeconds(1)
                    : null,
        };
    }

    public Uri Node { get; }

    public TimeProvider Time => _link.Time;

    /// <summary>The timeout for one request.</summary>
    public TimeSpan Patience { get => _link.AttemptTimeout; set => _link.AttemptTimeout = value; }

    public ReadRule Rule
    {
        get => IncompleteAnswer.RuleOf(_link.NeedsQuorum, _link.AllowsStale);
        init => (_link.NeedsQuorum, _link.AllowsStale) = (value == ReadRule.Quorum, value == ReadRule.Stale);
    }

    /// <inheritdoc cref="NodeLink.Warned"/>
    public Action<string>? Warned { get => _link.Warned; init => _link.Warned = value; }

    private string Shown => Node.GetLeftPart(UriPartial.Authority);

    /// <summary>Builds a query string, omitting null parameters.</summary>
    public static string Query(IEnumerable<(string Name, string? Value)> parameters) => NodeLink.Query(parameters);

    public void Dispose() => _http.Dispose();

    /// <summary>Sends a request whose response is a JSON object.</summary>
    public async Task<(JsonElement Answer, CliFailure? Failure)> AskAsync(string target, byte[]? body, CancellationToken cancellation)
    {
        var (bytes, failure) = await SendAsync(target, body, "application/json", cancellation);
        return failure is not null ? (default, failure)
            : Members.Parse(bytes) is { ValueKind: JsonValueKind.Object } answer ? (answer, null)
            : (default, Strange("something that is not a JSON object"));
    }

    /// <summary>Sends a POST with <paramref name="body"/>, or a GET if it is null; returns the response body.</summary>
    public async Task<(byte[] Answer, CliFailure? Failure)> SendAsync(string target, byte[]? body, string type, CancellationToken cancellation)
    {
        try
        {
            return (await _link.SendAsync(target, body is null ? null : new(body, type), bytes => bytes, cancellation),
                null);
        }
        catch (ClaimException error)
        {
            return ([], FailureOf(error));
        }
    }

    /// <summary>Votes, reviews or retracts: signed if there is a key, else anonymously.</summary>
    public async Task<(JsonElement Answer, CliFailure? Failure)> ActAsync(
        Act act, SigningKey? key, CancellationToken cancellation)
    {
        try
        {
            return (await new ClaimClient(_http, _link, key).ActAsync(act, cancellation), null);
        }
        catch (ClaimException error)
        {
            return (default, FailureOf(error));
        }
    }

    /// <summary>Opens the feed; the caller disposes the response.
    /// <c>MayPass</c> marks a transient failure: the node is unreachable or at capacity.</summary>
    public async Task<(HttpResponseMessage? Feed, CliFailure? Failure, bool MayPass)> OpenFeedAsync(
        (string Name, string? Value)[] parameters, CancellationToken cancellation)
    {
        try
        {
            return (await _link.OpenAsync("/v1/feed" + Query(parameters), cancellation), null, false);
        }
        catch (ClaimException error)
        {
            var failure = FailureOf(error);
            return (null, failure, error.Status == 503 || failure.ExitCode == ExitCodes.Unreachable);
        }
    }

    /// <summary>The failure for a response that no Trefoil node would send.</summary>
    public CliFailure Strange(string what) =>
        CliFailure.Failed($"{Shown} answered {what}: is it the api_port of a trefoil node?");

    private CliFailure FailureOf(ClaimException error) => error.InnerException switch
    {
        TimeoutException => CliFailure.Unreachable(
            $"the node at {Shown} did not respond within {Patience.TotalSeconds:0} s. Check its log and its disk."),
        { } cause => Unreachable((cause.InnerException ?? cause).Message),
        null => ServerAccess.Explain(
                Shown, (HttpStatusCode)error.Status, error.Body, _http.DefaultRequestHeaders.Authorization is not null)
            ?? (Problem.Read(error.Body) is { } problem
                ? CliFailure.Failed(problem.ToString())
                : Strange($"status {error.Status} without an error message")),
    };

    private CliFailure Unreachable(string why) => ServerAccess.Explain(Shown, why) ?? CliFailure.Unreachable(
        $"cannot connect to {Shown}: {why.TrimEnd('.')}. Check that a node runs there, or set --url.");
}
