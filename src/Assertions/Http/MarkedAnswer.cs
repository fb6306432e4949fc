using System.Text;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>
/// Repeats the header of an answer that may miss claims as a field, for clients that show only the body.
/// </summary>
internal static class MarkedAnswer
{
    private static readonly byte[] Opening = Encoding.UTF8.GetBytes($"{{\"warning\":\"{IncompleteAnswer.Warning}\",");

    /// <summary>The body to send once all headers are set. A marked answer must not be cached.</summary>
    public static ReadOnlyMemory<byte> Of(HttpResponse response, ReadOnlyMemory<byte> body)
    {
        if (!response.Headers.ContainsKey(IncompleteAnswer.Header))
        {
            return body;
        }

        // A claim by itself is the same for ever, and may be posted again as it is.
        var isImmutable = response.Headers.ETag.Count > 0;
        response.Headers.CacheControl = "no-store";
        var isObject =
            response.ContentType?.EndsWith("json", StringComparison.Ordinal) == true && body.Span.StartsWith("{\""u8);
        return isObject && !isImmutable && !body.Span.StartsWith(Opening)
            ? (byte[])[.. Opening, .. body.Span[1..]]
            : body;
    }
}
