using System.Buffers;
using Microsoft.AspNetCore.Http;

namespace Trefoil.Gateway.Http;

/// <summary>W3C's traceparent header.</summary>
internal static class TraceContext
{
    private const string TraceParent = "traceparent";

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    /// <summary>Takes what the client sent if it is well formed, else makes it; it stands in the request and in the answer then.</summary>
    public static void Ensure(HttpContext context, Func<UInt128> draw)
    {
        var headers = context.Request.Headers;
        if (headers[TraceParent] is not [{ } trace] || !IsTraceParent(trace))
        {
            headers[TraceParent] = trace = $"00-{draw() | 1:x32}-{(ulong)draw() | 1:x16}-00";
        }

        context.Response.Headers[TraceParent] = trace;
    }

    /// <summary>Version 00: 32, 16 and 2 hex digits in lower case, neither id zero.</summary>
    internal static bool IsTraceParent(string text) =>
        text.Length == 55 && text.StartsWith("00-", StringComparison.Ordinal) && text[35] == '-' && text[52] == '-'
        && IsHex(text.AsSpan(3, 32)) && IsHex(text.AsSpan(36, 16)) && IsHex(text.AsSpan(53, 2))
        && text.AsSpan(3, 32).ContainsAnyExcept('0') && text.AsSpan(36, 16).ContainsAnyExcept('0');

    private static bool IsHex(ReadOnlySpan<char> text) => !text.ContainsAnyExcept(HexDigits);
}
