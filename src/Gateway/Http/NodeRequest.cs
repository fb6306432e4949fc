using System.Collections.Frozen;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Trefoil.Primitives;

namespace Trefoil.Gateway.Http;

/// <summary>A client's request as nodes get it, as often as it is sent.</summary>
/// <param name="context">Of the client.</param>
/// <param name="target">Path and query as the client wrote them.</param>
/// <param name="body">Null if there is none.</param>
internal sealed class NodeRequest(HttpContext context, string target, RequestBody? body)
{
    /// <summary>In seconds; what is left of them travels on.</summary>
    public const string TimeoutHeader = "X-Request-Timeout";

    /// <summary>They concern one connection and not the request, or are written anew.</summary>
    private static readonly FrozenSet<string> Kept = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authenticate", "Proxy-Authorization", "TE", "Trailer", "Transfer-Encoding", "Upgrade", "Host", "Expect", "Date");

    private readonly HttpMethod _method = HttpMethod.Parse(context.Request.Method);
    private readonly string? _client = context.Connection.RemoteIpAddress?.ToString();

    /// <summary>It changes nothing: several nodes may be asked at once.</summary>
    public required bool IsRead { get; init; }

    /// <summary>A node may take its time for it.</summary>
    public required bool IsLong { get; init; }

    /// <summary>The client wants each part of a query's answer as soon as it exists.</summary>
    public bool AsksForChunks { get; } = context.Request.Query["chunked"] == "true";

    /// <summary>What the client still waits at most; nodes are told.</summary>
    public TimeSpan Left { get; set; }

    /// <summary>It is a write that a node may have received without answering.</summary>
    public bool IsInDoubt { get; set; }

    /// <summary>The client waits no more.</summary>
    public CancellationToken Gone { get; } = context.RequestAborted;

    /// <summary>What the client did wrong while its body flowed through.</summary>
    public Exception? ClientFault => body?.Fault;

    private bool IsFlowing => body?.IsWhole == false;

    /// <summary>Whether a header is about more than the connection on which it came.</summary>
    public static bool Travels(string header) => !Kept.Contains(header);

    /// <summary>The message to one node; sent once.</summary>
    /// <param name="node">Its port.</param>
    /// <param name="sent">Called when the body has left; at once if it is held.</param>
    public HttpRequestMessage To(HostPort node, Action sent)
    {
        var address = new Uri($"http://{node}{target}", new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var message = new HttpRequestMessage(_method, address) { Content = body?.ToContent(sent) };
        if (!IsFlowing)
        {
            sent();
        }

        // Without a content HttpClient sends again by itself what a node may have done before it hung up.
        message.Content ??= IsRead ? null : new ReadOnlyMemoryContent(default);
        foreach (var (name, value) in context.Request.Headers)
        {
            if (Travels(name) && name != TimeoutHeader && name != "Content-Length")
            {
                Add(message, name, value);
            }
        }

        message.Headers.TryAddWithoutValidation("X-Forwarded-For", _client);
        message.Headers.TryAddWithoutValidation(TimeoutHeader, Seconds(Left));
        return message;
    }

    /// <summary>To the millisecond. By whole numbers: a fraction takes as long to write as the rest of the head.</summary>
    private static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{(long)time.TotalSeconds}.{time.Milliseconds:000}");

    private static void Add(HttpRequestMessage message, string name, StringValues value)
    {
        if (value.Count == 1)
        {
            _ = message.Headers.TryAddWithoutValidation(name, value[0]) || message.Content?.Headers.TryAddWithoutValidation(name, value[0]) == true;
        }
        else
        {
            _ = message.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)value) || message.Content?.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)value) == true;
        }
    }
}
