using System.Net;
using System.Text.Json;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Queries an InfluxDB 1.x or a node. Answers are chunked, which exempts them from max-row-limit.</summary>
internal sealed class QueryStream(
    Uri url, ServerAccess access, ServerRole role, TimeProvider time, CancellationToken cancellation) : IDisposable
{
    private static readonly RetrySchedule Reconnects =
        RetrySchedule.Every(TimeSpan.FromSeconds(2)) with { MaxAttempts = 60 };

    private readonly HttpClient _http = access.Http(url, AnswerChunks.Patience);
    private bool _hasWarnedOfMark;

    /// <summary>Only a server that has answered is waited for, so that a wrong address fails at once.</summary>
    public bool HasAnswered { get; set; }

    /// <summary>Gets a warning before each wait.</summary>
    public required Action<string> Warn { get; init; }

    /// <summary>Asks for marked answers, and warns of them. Otherwise one counts as an outage.</summary>
    public bool AllowsStale { get; init; }

    /// <summary>As its last answer gave it.</summary>
    public string Version { get; private set; } = "unknown";

    public bool IsTrefoil => Version.EndsWith("-trefoil", StringComparison.Ordinal);

    public string Name => role.Name;

    public void Dispose() => _http.Dispose();

    public async Task<List<AnswerRow>> RowsAsync(string query, string database = "") =>
        [.. (await SeriesAsync(query, database)).SelectMany(AnswerRow.Of)];

    /// <summary>The first column of an answer.</summary>
    public async Task<List<string>> NamesAsync(string query, string database = "") =>
        (await RowsAsync(query, database)).ConvertAll(row => $"{row[0]}");

    public async Task<List<PolicyRow>> PoliciesAsync(string database) =>
        (await RowsAsync($"SHOW RETENTION POLICIES ON {Quoting.Quoted(database)}")).ConvertAll(PolicyRow.Of);

    public async Task<List<JsonElement>> SeriesAsync(string query, string database = "")
    {
        var all = new List<JsonElement>();
        await StreamAsync(query, database, 10_000, all.Clear, series =>
        {
            all.Add(series.Clone());
            return Task.CompletedTask;
        });
        return all;
    }

    /// <summary>After a broken connection, <paramref name="restart"/> is called and the answer begins again.</summary>
    public async Task StreamAsync(
        string query, string database, int chunkRows, Action restart, Func<JsonElement, Task> take)
    {
        var target = $"{url.AbsolutePath.TrimEnd('/')}/query?epoch=ns&chunked=true&chunk_size={chunkRows}"
            + (AllowsStale ? "&stale=true" : "");
        var chunks = new AnswerChunks(role.Name) { Marked = AllowsStale ? WarnOfMark : null };
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, target);
                request.Content = new FormUrlEncodedContent([new("q", query), new("db", database)]);
                using var response =
                    await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
                await CheckAsync(response);
                HasAnswered = true;
                Version = response.Headers.TryGetValues("X-Influxdb-Version", out var all) ? all.First() : Version;
                await chunks.ReadAsync(await response.Content.ReadAsStreamAsync(cancellation), take, cancellation);
                return;
            }
            catch (Exception error) when (error is HttpRequestException or (IOException and not QueryRefusal))
            {
                if (!HasAnswered || Reconnects.After(attempt) is not { } pause)
                {
                    throw Unreachable((error.InnerException ?? error).Message);
                }

                Warn($"{role.Name} is unavailable; retrying for up to two minutes");
                await Task.Delay(pause, time, cancellation);
                restart();
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw Unreachable("it did not answer in time");
            }
        }
    }

    private void WarnOfMark()
    {
        if (!_hasWarnedOfMark)
        {
            _hasWarnedOfMark = true;
            Warn(IncompleteAnswer.Warning);
        }
    }

    private ImportStopped Unreachable(string why) => new(CliFailure.Unreachable(Screen.Safe(
        $"cannot read from {role.Name} {url}: {why.TrimEnd('.')}. {role.AddressAdvice}")));

    private async Task CheckAsync(HttpResponseMessage response)
    {
        if (response.StatusCode == HttpStatusCode.OK)
        {
            return;
        }

        await response.Content.LoadIntoBufferAsync(1 << 20, cancellation);
        var error = Members.Parse(await response.Content.ReadAsByteArrayAsync(cancellation)).Said("error");
        var said = Screen.Safe($"status {(int)response.StatusCode} {error}".TrimEnd());
        throw response.StatusCode switch
        {
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => new ImportStopped(CliFailure.Usage(
                $"{role.Name} {url} answered with {said}. {role.LoginAdvice}")),
            >= HttpStatusCode.InternalServerError => new IOException(said),
            _ => new QueryRefusal($"{role.Name} answered with {said}"),
        };
    }
}
