using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Assert;

/// <summary>A client for a node's HTTP API. Refusals and connection errors become readable failures.</summary>
internal sealed class AssertClient : IDisposable
{
    private static readonly RetrySchedule WhenBusy =
        RetrySchedule.Every(TimeSpan.FromSeconds(1)) with { MaxAttempts = 10 };

    private readonly HttpClient _http;

    public AssertClient(Uri node, TimeProvider time, ServerAccess? access = null)
    {
        _http = (access ?? ServerAccess.Plain).Http(node, Timeout.InfiniteTimeSpan);
        (Node, Time) = (_http.BaseAddress!, time);
    }

    public Uri Node { get; }

    public TimeProvider Time { get; }

    /// <summary>The timeout for one request.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>Builds a query string, omitting null parameters.</summary>
    public static string Query(IEnumerable<(string Name, string? Value)> parameters)
    {
        var given = parameters.Where(p => p.Value is not null).Select(p => $"{p.Name}={Uri.EscapeDataString(p.Value!)}").ToList();
        return given.Count == 0 ? "" : "?" + string.Join('&', given);
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Sends a request whose response is a JSON object.</summary>
    public async Task<(JsonElement Answer, CliFailure? Failure)> AskAsync(string target, byte[]? body, CancellationToken cancellation)
    {
        var (bytes, failure) = await SendAsync(target, body, "application/json", cancellation);
        return failure is not null ? (default, failure)
            : Read(bytes) is { ValueKind: JsonValueKind.Object } answer ? (answer, null)
            : (default, Strange("something that is not a JSON object"));
    }

    /// <summary>Sends a POST with <paramref name="body"/>, or a GET if it is null; returns the response body.</summary>
    public async Task<(byte[] Answer, CliFailure? Failure)> SendAsync(string target, byte[]? body, string type, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var patience = new CancellationTokenSource(Patience, Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
            try
            {
                using var request = Request(target, body, type);
                using var response = await _http.SendAsync(request, either.Token);
                var answer = await response.Content.ReadAsByteArrayAsync(either.Token);
                if (response.IsSuccessStatusCode)
                {
                    return (answer, null);
                }

                if (Problem.Read(answer)?.Code != "busy" || !WhenBusy.MayRetry(attempt))
                {
                    return ([], Refusal(response, answer));
                }
            }
            catch (Exception error) when (IsOfTheConnection(error))
            {
                return ([], Unreachable(error));
            }
            catch (OperationCanceledException) when (patience.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                return ([], CliFailure.Unreachable($"the node at {Shown} did not respond within {Patience.TotalSeconds:0} s. Check its log and its disk."));
            }

            await Task.Delay(WhenBusy.After(attempt)!.Value, Time, cancellation);
        }
    }

    /// <summary>Opens the feed of arrivals after <paramref name="since"/>; the caller disposes the response.
    /// <c>MayPass</c> marks a transient failure: the node is unreachable or at capacity.</summary>
    public async Task<(HttpResponseMessage? Feed, CliFailure? Failure, bool MayPass)> OpenFeedAsync(ulong since, string? prefix, CancellationToken cancellation)
    {
        var target = "/v1/feed" + Query([("since", $"{since}"), ("prefix", prefix)]);
        HttpResponseMessage? response = null;
        try
        {
            using var request = Request(target, null, "");
            response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (response.IsSuccessStatusCode)
            {
                return (response, null, false);
            }

            var refusal = Refusal(response, await response.Content.ReadAsByteArrayAsync(cancellation));
            var mayPass = response.StatusCode == HttpStatusCode.ServiceUnavailable;
            response.Dispose();
            return (null, refusal, mayPass);
        }
        catch (Exception error) when (IsOfTheConnection(error))
        {
            response?.Dispose();
            var failure = Unreachable(error);
            return (null, failure, failure.ExitCode == ExitCodes.Unreachable);
        }
    }

    public async Task<(ulong Arrival, CliFailure? Failure)> LastArrivalAsync(CancellationToken cancellation)
    {
        var (answer, failure) = await AskAsync("/v1/cluster/status", null, cancellation);
        return failure is not null ? (0, failure)
            : ulong.TryParse(answer.Member("assertions").Said("lastArrival"), out var arrival) ? (arrival, null)
            : (0, Strange("a status without lastArrival"));
    }

    /// <summary>The failure for a response that no Trefoil node would send.</summary>
    public CliFailure Strange(string what) =>
        CliFailure.Failed($"{Shown} answered {what}: is it the api_port of a trefoil node?");

    /// <summary>Whether this is a connection failure. A connect timeout surfaces as a cancellation.</summary>
    private static bool IsOfTheConnection(Exception error) =>
        error is HttpRequestException or IOException or OperationCanceledException { InnerException: TimeoutException };

    private static JsonElement? Read(byte[] json) =>
        Members.Parse(json) is { ValueKind: not JsonValueKind.Undefined } value ? value : null;

    private static HttpRequestMessage Request(string target, byte[]? body, string type)
    {
        var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, target);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(body);
            request.Content.Headers.ContentType = new MediaTypeHeaderValue(type);
        }

        return request;
    }

    private string Shown => Node.GetLeftPart(UriPartial.Authority);

    private CliFailure Refusal(HttpResponseMessage response, byte[] answer) => ServerAccess.Explain(Shown, response, answer)
        ?? (Problem.Read(answer) is { } problem
            ? CliFailure.Failed(problem.ToString())
            : Strange($"status {(int)response.StatusCode} without an error message"));

    private CliFailure Unreachable(Exception error) => ServerAccess.Explain(Shown, (error.InnerException ?? error).Message) ?? CliFailure.Unreachable(
        $"cannot connect to {Shown}: {(error.InnerException ?? error).Message.TrimEnd('.')}. Check that a node runs there, or set --url.");
}
