using System.Globalization;
using System.Net;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Assertions.Cluster;

/// <summary>A question to another member's HTTP port.</summary>
/// <param name="Method">As the client sent it.</param>
/// <param name="Target">Path and query as the client sent them, undecoded.</param>
/// <param name="Headers">What goes with it.</param>
/// <param name="Body">Empty for none.</param>
internal sealed record PeerRequest(string Method, string Target, IReadOnlyList<KeyValuePair<string, string>> Headers, ReadOnlyMemory<byte> Body = default);

/// <summary>What another member answered, or this node to itself.</summary>
/// <param name="Status">Of HTTP.</param>
/// <param name="Headers">Those that a client gets to see.</param>
/// <param name="Body">All of it.</param>
internal sealed record PeerAnswer(int Status, IReadOnlyList<KeyValuePair<string, string>> Headers, ReadOnlyMemory<byte> Body)
{
    /// <summary>The member does not keep what it was asked about: whoever asked went by an old map.</summary>
    public bool IsStaleRoute => Status == (int)HttpStatusCode.MisdirectedRequest;

    /// <summary>The value of a header; null if there is none.</summary>
    public string? Header(string name)
    {
        foreach (var (known, value) in Headers)
        {
            if (known.Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return value;
            }
        }

        return null;
    }
}

/// <summary>Asks other members over their HTTP ports: connections are kept, answers are read whole. Any thread.</summary>
internal sealed class PeerHttp : IDisposable
{
    /// <summary>How long the whole answer may take; it travels with the question. A number of seconds.</summary>
    public const string TimeoutHeader = "X-Request-Timeout";

    /// <summary>Headers of answers that clients see.</summary>
    private static readonly string[] Shown =
        ["Content-Type", "ETag", "Cache-Control", "Location", "Retry-After", "Allow", "X-Trefoil-Hlc", IncompleteAnswer.Header];

    private readonly TimeProvider _time;
    private readonly HttpMessageInvoker _http;
    private long _asked;

    /// <summary>Opens no connection yet.</summary>
    public PeerHttp(TimeProvider time) => (_time, _http) = (time, new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        ConnectCallback = (to, cancellation) => TlsDialer.ConnectAsync(Dialer, to, cancellation),
        ConnectTimeout = TimeSpan.FromSeconds(1),
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
        UseCookies = false,
        UseProxy = false,
    }));

    /// <summary>Null for plaintext. Set before the first request.</summary>
    internal TlsDialer? Dialer { get; set; }

    /// <summary>Questions so far.</summary>
    public long Asked => Interlocked.Read(ref _asked);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>The answer, whatever its status; null if there was none in time.</summary>
    /// <param name="peer">Its HTTP port.</param>
    /// <param name="request">What is asked.</param>
    /// <param name="within">How long all of it may take.</param>
    /// <param name="cancellation">Nobody wants to know any more: it throws.</param>
    public async Task<PeerAnswer?> AskAsync(HostPort peer, PeerRequest request, TimeSpan within, CancellationToken cancellation)
    {
        if (within <= TimeSpan.Zero)
        {
            return null;
        }

        Interlocked.Increment(ref _asked);
        using var deadline = new CancellationTokenSource(within, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        using var message = Message(peer, request, within);
        try
        {
            using var response = await _http.SendAsync(message, ended.Token);
            var body = await response.Content.ReadAsByteArrayAsync(ended.Token);
            var headers = new List<KeyValuePair<string, string>>();
            foreach (var name in Shown)
            {
                if (response.Headers.TryGetValues(name, out var values) || response.Content.Headers.TryGetValues(name, out values))
                {
                    headers.Add(new(name, string.Join(", ", values)));
                }
            }

            return new PeerAnswer((int)response.StatusCode, headers, body);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }

    private static HttpRequestMessage Message(HostPort peer, PeerRequest request, TimeSpan within)
    {
        // The target as the client sent it: a concept may have %2F in it, which must not become a slash on the way.
        var target = new Uri($"http://{peer}{request.Target}", new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var message = new HttpRequestMessage(new HttpMethod(request.Method), target);
        if (!request.Body.IsEmpty || request.Method == "POST")
        {
            message.Content = new ReadOnlyMemoryContent(request.Body);
        }

        foreach (var (name, value) in request.Headers)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        message.Headers.TryAddWithoutValidation(TimeoutHeader, within.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture));
        return message;
    }
}
