using System.Net;
using System.Text.Json;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Queries an InfluxDB 1.x. Every answer is chunked, which also exempts it from max-row-limit.</summary>
internal sealed class InfluxSource(
    Uri url, ClusterClientOptions login, TimeProvider time, CancellationToken cancellation) : IDisposable
{
    private static readonly RetrySchedule Reconnects =
        RetrySchedule.Every(TimeSpan.FromSeconds(2)) with { MaxAttempts = 30 };

    private readonly HttpClient _http = new ServerAccess(login).Http(url, AnswerChunks.Patience);
    private bool _hasAnswered;

    public void Dispose() => _http.Dispose();

    public async Task<List<JsonElement>> RowsAsync(string query, string database = "") =>
        [.. (await SeriesAsync(query, database)).SelectMany(series => series.Each("values"))];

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
        var target = $"{url.AbsolutePath.TrimEnd('/')}/query?epoch=ns&chunked=true&chunk_size={chunkRows}";
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, target);
                request.Content = new FormUrlEncodedContent([new("q", query), new("db", database)]);
                using var response =
                    await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
                await CheckAsync(response);
                _hasAnswered = true;
                await AnswerChunks.ReadAsync(
                    await response.Content.ReadAsStreamAsync(cancellation), take, cancellation);
                return;
            }
            catch (Exception error) when (error is HttpRequestException or (IOException and not SourceRefusal))
            {
                if (!_hasAnswered || Reconnects.After(attempt) is not { } pause)
                {
                    throw Unreachable((error.InnerException ?? error).Message);
                }

                await Task.Delay(pause, time, cancellation);
                restart();
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw Unreachable("it did not answer in time");
            }
        }
    }

    private ImportStopped Unreachable(string why) => new(CliFailure.Unreachable(Screen.Safe(
        $"cannot read from the source {url}: {why.TrimEnd('.')}. Check --from, and for TLS --source-cacert.")));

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
                $"the source {url} answered with {said}. Name an admin in --from, as in http://NAME@host:8086, and "
                + $"pass --source-password-file or set {SourceLogin.Variable}.")),
            >= HttpStatusCode.InternalServerError => new IOException(said),
            _ => new SourceRefusal($"the source answered with {said}"),
        };
    }
}
