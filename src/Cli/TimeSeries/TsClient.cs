using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Http;
using Trefoil.Primitives;

namespace Trefoil.Cli.TimeSeries;

/// <summary>An InfluxDB-compatible client for one node. Errors become failures with readable messages.</summary>
internal sealed class TsClient : IDisposable
{
    private static readonly RetrySchedule WhenBusy =
        RetrySchedule.Every(TimeSpan.FromSeconds(1)) with { MaxAttempts = 30 };

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(6); // a query may take five
    private readonly HttpClient _http;

    public TsClient(Uri node, TimeProvider time, ServerAccess? access = null)
    {
        (Url, Access, Time) = (node, access ?? ServerAccess.Plain, time);
        _http = Access.Http(node, Patience);
    }

    public Uri Url { get; }

    public ServerAccess Access { get; }

    public TimeProvider Time { get; }

    /// <summary>If set, requests are repeated while the node is unavailable, and this is called each time.</summary>
    public Action? OnOutage { get; set; }

    public ReadRule Rule { get; set; }

    public void Dispose() => _http.Dispose();

    /// <summary>Runs an InfluxQL query. Times in the result are strings.</summary>
    public async Task<(JsonElement Answer, CliFailure? Failure)> QueryAsync(string query, string database, CancellationToken cancellation)
    {
        using var form = new FormUrlEncodedContent([new("q", query), new("db", database)]);
        var target = Rule switch
        {
            ReadRule.Quorum => "/query?quorum=true",
            ReadRule.Stale => "/query?stale=true",
            _ => "/query",
        };
        var (status, answer, failure) = await SendAsync(target, form, cancellation);
        return failure is not null ? (default, failure)
            : status != HttpStatusCode.OK ? (default, CliFailure.Failed(ErrorOf(answer, status)))
            : Read(answer) is { ValueKind: JsonValueKind.Object } json ? (json, null)
            : (default, Strange);
    }

    /// <summary>Writes line protocol to a target that includes its parameters. Returns any rejection.</summary>
    public async Task<(string? Refused, CliFailure? Failure)> WriteAsync(string target, ReadOnlyMemory<byte> points, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var body = new ReadOnlyMemoryContent(points);
            var (status, answer, failure) = await SendAsync(target, body, cancellation);
            if (failure is not null || status == HttpStatusCode.NoContent)
            {
                return (null, failure);
            }

            // Writing points is idempotent, so a retry is safe.
            var hasWaitedEnough = OnOutage is not null || !WhenBusy.MayRetry(attempt);
            if (status < HttpStatusCode.InternalServerError || hasWaitedEnough)
            {
                var error = ErrorOf(answer, status);
                return status == HttpStatusCode.BadRequest ? (error, null) : (null, CliFailure.Failed(error));
            }

            await Task.Delay(WhenBusy.After(attempt)!.Value, Time, cancellation);
        }
    }

    private async Task<(HttpStatusCode Status, byte[] Answer, CliFailure? Failure)> SendAsync(
        string target, HttpContent body, CancellationToken cancellation)
    {
        for (var start = Time.GetTimestamp(); ;)
        {
            var reply = await SendOnceAsync(target, body, cancellation);
            var isOutage = reply.Failure?.ExitCode == ExitCodes.Unreachable
                || reply.Status >= HttpStatusCode.InternalServerError;
            if (!isOutage || OnOutage is null || Time.GetElapsedTime(start) > Timeouts.Progress)
            {
                return reply;
            }

            OnOutage();
            await Task.Delay(TimeSpan.FromSeconds(1), Time, cancellation);
        }
    }

    private async Task<(HttpStatusCode Status, byte[] Answer, CliFailure? Failure)> SendOnceAsync(
        string target, HttpContent body, CancellationToken cancellation)
    {
        try
        {
            using var response = await _http.PostAsync(target, body, cancellation);
            var answer = await response.Content.ReadAsByteArrayAsync(cancellation);
            return (response.StatusCode, answer, ServerAccess.Explain(Shown, response, answer));
        }
        catch (Exception error) when (error is HttpRequestException or IOException or SocketException
            || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return (default, [], ServerAccess.Explain(Shown, (error.InnerException ?? error).Message) ?? CliFailure.Unreachable(
                $"cannot connect to {Shown}: {(error.InnerException ?? error).Message.TrimEnd('.')}. Check that a node with time series runs there, or set --url."));
        }
    }

    private string Shown => _http.BaseAddress!.GetLeftPart(UriPartial.Authority);

    private CliFailure Strange => CliFailure.Failed($"{Shown} answered something that is not JSON: is it the line_protocol_port of a trefoil node?");

    /// <summary>If a later statement of a query is refused, the error is in that statement's result.</summary>
    private static string ErrorOf(byte[] answer, HttpStatusCode status)
    {
        var parts = Read(answer) is { } json ? json.Each("results").Prepend(json) : [];
        return parts.Select(part => part.Said("error")).FirstOrDefault(error => error.Length > 0)
            ?? $"the node answered with status {(int)status} and no error message";
    }

    private static JsonElement? Read(byte[] json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
