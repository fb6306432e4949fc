using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Trefoil.Gateway.Http;

/// <summary>Holds back the beginning of a node's answer, and passes the rest on as it comes.</summary>
internal static class NodeAnswer
{
    /// <summary>The bytes that are read at once, and that are held back at the beginning.</summary>
    public const int MostPart = 32 << 10;

    /// <summary>Reads the beginning, or all of a short answer. Until then another node can still take over.</summary>
    public static async Task HoldAsync(Attempt attempt, NodeRequest request)
    {
        var content = attempt.Answer!.Content;
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(content.Headers.ContentLength ?? MostPart, MostPart));
        var isStream = request.AsksForChunks || content.Headers.ContentType?.MediaType == "text/event-stream";
        var body = await content.ReadAsStreamAsync(attempt.Ended);
        var count = await body.ReadAtLeastAsync(
            buffer, isStream ? 0 : buffer.Length, throwOnEndOfStream: false, attempt.Ended);
        attempt.Beginning = new(buffer, 0, count);
    }

    /// <summary>Returns when the client has all of it. What breaks off on one side is broken off on the other: half an answer must not look like a whole one.</summary>
    public static async Task PassAsync(Attempt attempt, NodeCalls calls, HttpContext context)
    {
        var (answer, response) = (attempt.Answer!, context.Response);
        response.StatusCode = (int)answer.StatusCode;
        Copy(answer.Headers.NonValidated, response.Headers);
        Copy(answer.Content.Headers.NonValidated, response.Headers);
        try
        {
            var (buffer, count) = (attempt.Beginning.Array!, attempt.Beginning.Count);
            await using var body = await answer.Content.ReadAsStreamAsync(context.RequestAborted);
            do
            {
                if (count > 0)
                {
                    await response.Body.WriteAsync(buffer.AsMemory(0, count), context.RequestAborted);
                }

                var reading = body.ReadAsync(buffer, attempt.Ended);
                count = reading.IsCompletedSuccessfully ? reading.Result : await AwaitAsync(reading, attempt, calls);
            }
            while (count > 0);

            ArrayPool<byte>.Shared.Return(buffer); // After a failure, a read may still write into it.
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            context.Abort();
        }
    }

    private static async Task<int> AwaitAsync(ValueTask<int> reading, Attempt attempt, NodeCalls calls)
    {
        using var watch = calls.Watch(attempt);
        return await reading;
    }

    private static void Copy(System.Net.Http.Headers.HttpHeadersNonValidated from, IHeaderDictionary to)
    {
        foreach (var (name, values) in from)
        {
            if (NodeRequest.Travels(name) && !to.ContainsKey(name))
            {
                to[name] = values.Count == 1 ? values.ToString() : new StringValues([.. values]);
            }
        }
    }
}
