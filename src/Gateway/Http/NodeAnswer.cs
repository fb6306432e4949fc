using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Trefoil.Gateway.Http;

/// <summary>Passes a node's answer on as it comes.</summary>
internal static class NodeAnswer
{
    private const int MostPart = 32 << 10;

    /// <summary>Returns when the client has all of it. What breaks off on one side is broken off on the other: half an answer must not look like a whole one.</summary>
    public static async Task PassAsync(Attempt attempt, NodeCalls calls, HttpContext context)
    {
        var (answer, response) = (attempt.Answer!, context.Response);
        response.StatusCode = (int)answer.StatusCode;
        Copy(answer.Headers.NonValidated, response.Headers);
        Copy(answer.Content.Headers.NonValidated, response.Headers);
        try
        {
            var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(answer.Content.Headers.ContentLength ?? MostPart, MostPart));
            await using var body = await answer.Content.ReadAsStreamAsync(context.RequestAborted);
            while (true)
            {
                var reading = body.ReadAsync(buffer, attempt.Ended);
                var count = reading.IsCompletedSuccessfully ? reading.Result : await AwaitAsync(reading, attempt, calls);
                if (count == 0)
                {
                    ArrayPool<byte>.Shared.Return(buffer); // not after a failure: who knows who still writes into it
                    return;
                }

                await response.Body.WriteAsync(buffer.AsMemory(0, count), context.RequestAborted);
            }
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
