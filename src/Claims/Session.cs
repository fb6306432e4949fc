using System.Globalization;

namespace Trefoil.Claims;

/// <summary>The read-your-writes token, <c>milliseconds-counter-node</c>. Thread-safe.</summary>
internal sealed class Session
{
    private readonly Lock _lock = new();

    public string? Token { get; set; }

    /// <summary>The time of the newest write that the token covers, in Unix milliseconds.</summary>
    public long Milliseconds => Parse(Token).Milliseconds;

    /// <summary>Takes a response's token, unless a request that ended earlier has brought a newer one.</summary>
    public void Update(string? sent, string received, bool isWrite)
    {
        lock (_lock)
        {
            var (now, next) = (Parse(Token), Parse(received));
            Token = (now.Node == next.Node ? next.CompareTo(now) > 0 : isWrite || sent == Token) ? received : Token;
        }
    }

    private static (long Milliseconds, long Counter, string Node) Parse(string? token) =>
        token?.Split('-') is [var time, var count, var node]
        && long.TryParse(time, CultureInfo.InvariantCulture, out var ms)
        && long.TryParse(count, CultureInfo.InvariantCulture, out var counter)
            ? (ms, counter, node)
            : (0, 0, "");
}
