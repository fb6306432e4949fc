using System.Net.Http.Headers;
using System.Net.Sockets;

namespace Trefoil.Claims;

/// <summary>Sends requests to the address that answered last, and after a failure to the next. Thread-safe.</summary>
/// <param name="http">Its own timeout must be infinite.</param>
/// <param name="addresses">Of nodes, gateways or load balancers.</param>
/// <param name="time">Times attempts and pauses.</param>
internal sealed class NodeLink(HttpClient http, IReadOnlyList<Uri> addresses, TimeProvider time)
{
    private volatile int _current;

    /// <summary>The pause after a failed attempt, counted from 1; null to give up.</summary>
    public delegate TimeSpan? RetryRule(ClaimException failure, int attempt, TimeSpan elapsed);

    public TimeProvider Time => time;

    public Session Session { get; } = new();

    public bool KeepsSession { get; init; } = true;

    public required TimeSpan AttemptTimeout { get; set; }

    public required RetryRule Retries { get; init; }

    public AuthenticationHeaderValue? Login { get; init; }

    /// <inheritdoc cref="ClaimClientOptions.Quorum"/>
    public bool NeedsQuorum { get; set; }

    /// <inheritdoc cref="ClaimClientOptions.Stale"/>
    public bool AllowsStale { get; set; }

    /// <summary>Told the warning of each such answer.</summary>
    public Action<string>? Warned { get; set; }

    /// <summary>Tries the addresses in turn. After each round it waits longer, up to a second.</summary>
    public static RetryRule Within(TimeSpan timeout, int addresses) => (failure, attempt, elapsed) =>
        !failure.IsTransient || elapsed >= timeout ? null
        : TimeSpan.FromMilliseconds(
            attempt % addresses != 0 ? 0 : Math.Min(1000, 25 << Math.Min(6, attempt / addresses)));

    /// <summary>A query string without the parameters that are null.</summary>
    public static string Query(params IEnumerable<(string Name, string? Value)> parameters) =>
        string.Join(
            '&', from p in parameters where p.Value is not null select $"{p.Name}={Uri.EscapeDataString(p.Value!)}")
            is { Length: > 0 } query ? "?" + query : "";

    /// <summary>A POST of the body, or a GET without one. <paramref name="read"/> may throw.</summary>
    public Task<T> SendAsync<T>(string target, Payload? body, Func<byte[], T> read, CancellationToken cancellation) =>
        RetryAsync(target, body, async (response, ended) =>
        {
            using (response)
            {
                return read(await response.Content.ReadAsByteArrayAsync(ended));
            }
        }, cancellation);

    /// <summary>A GET whose body the caller reads and disposes.</summary>
    public Task<HttpResponseMessage> OpenAsync(string target, CancellationToken cancellation) =>
        RetryAsync(target, null, static (response, _) => Task.FromResult(response), cancellation);

    /// <summary>Whether it is a connection's failure. A connect timeout surfaces as a cancellation.</summary>
    /// <remarks>HttpClient throws a bare SocketException if a connection is reset just after it was made.</remarks>
    public static bool IsBroken(Exception error) =>
        error is HttpRequestException or IOException or SocketException or OperationCanceledException;

    private async Task<T> RetryAsync<T>(
        string target, Payload? body, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellation)
    {
        var (began, index) = (time.GetTimestamp(), _current);
        for (var attempt = 1; ; attempt++, index = (index + 1) % addresses.Count)
        {
            try
            {
                var result =
                    await AttemptAsync(addresses[index], target, body, read, cancellation).ConfigureAwait(false);
                _current = index;
                return result;
            }
            catch (ClaimException failure) when (Retries(failure, attempt, time.GetElapsedTime(began)) is { } pause)
            {
                await Task.Delay(pause, time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<T> AttemptAsync<T>(
        Uri address, string target, Payload? body, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(AttemptTimeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var (root, sent) = (address.AbsoluteUri.TrimEnd('/'), Session.Token);
        if (body is null && (NeedsQuorum || AllowsStale))
        {
            target += target.Contains('?', StringComparison.Ordinal) ? "&" : "?";
            target += NeedsQuorum ? "quorum=true" : "stale=true";
        }

        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, root + target);
        request.Content = body is null ? null : new ByteArrayContent(body.Bytes);
        request.Content?.Headers.Add("Content-Type", body!.Type);
        request.Headers.Authorization = Login;
        if (sent is not null)
        {
            request.Headers.Add("X-Trefoil-Min-Hlc", sent);
        }

        try
        {
            var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ended.Token)
                .ConfigureAwait(false);
            var status = (int)response.StatusCode;
            if (status < 500 && response.Headers.TryGetValues("X-Trefoil-Warning", out var warnings))
            {
                Warned?.Invoke(warnings.First());
            }

            if (response.IsSuccessStatusCode)
            {
                if (KeepsSession && response.Headers.TryGetValues("X-Trefoil-Hlc", out var tokens))
                {
                    Session.Update(sent, tokens.First(), isWrite: body is not null);
                }

                return await read(response, ended.Token).ConfigureAwait(false);
            }

            using (response)
            {
                var problem = await response.Content.ReadAsByteArrayAsync(ended.Token).ConfigureAwait(false);
                throw ClaimException.Of(status, problem, root);
            }
        }
        catch (Exception error) when (IsBroken(error) && !cancellation.IsCancellationRequested)
        {
            var cause = timeout.IsCancellationRequested
                ? new TimeoutException($"no response within {AttemptTimeout.TotalSeconds:0.#} s")
                : error;
            throw new ClaimException(0, "unreachable", $"{root}: {(cause.InnerException ?? cause).Message}", cause);
        }
    }
}

/// <summary>A request's body and its media type.</summary>
internal sealed record Payload(byte[] Bytes, string Type = "application/json");
