using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Trefoil.Cli.Output;
using Trefoil.Http;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Reads a chunked answer of InfluxDB, which has one JSON object on each line.</summary>
/// <param name="server">Its name in messages.</param>
internal sealed class AnswerChunks(string server)
{
    /// <summary>For the server's next bytes. Counting a large shard takes minutes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(30);

    private const int MaxChunk = 256 << 20;

    /// <summary>Told of a chunk that may miss acknowledged points. If null, such a chunk fails the read.</summary>
    public Action? Marked { get; init; }

    /// <summary>Passes on each series, which is valid until <paramref name="take"/> ends.</summary>
    public async Task ReadAsync(Stream body, Func<JsonElement, Task> take, CancellationToken cancellation)
    {
        var reader = PipeReader.Create(body, new(bufferSize: 64 << 10));
        var (isWhole, isOver, searched) = (false, false, 0L);
        while (!isOver)
        {
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            silence.CancelAfter(Patience);
            var read = await reader.ReadAsync(silence.Token);
            var rest = read.Buffer;
            while (rest.Slice(searched).PositionOf((byte)'\n') is { } end)
            {
                isWhole = await TakeAsync(rest.Slice(0, end), take);
                (rest, searched) = (rest.Slice(end).Slice(1), 0);
            }

            (isOver, searched) = (read.IsCompleted, rest.Length);
            if (searched > MaxChunk)
            {
                throw new QueryRefusal($"a chunk of {server}'s answer is longer than {MaxChunk >> 20} MiB");
            }

            if (isOver && !rest.IsEmpty)
            {
                isWhole = await TakeAsync(rest, take);
            }

            reader.AdvanceTo(rest.Start, rest.End);
        }

        await reader.CompleteAsync();
        if (!isWhole)
        {
            throw new QueryRefusal($"{server}'s answer ends early");
        }
    }

    /// <summary>Returns whether the answer may end here.</summary>
    private async Task<bool> TakeAsync(ReadOnlySequence<byte> line, Func<JsonElement, Task> take)
    {
        using var chunk = Parse(line);
        var result = chunk.RootElement.Each("results").FirstOrDefault();
        if (chunk.RootElement.Said("error") + result.Said("error") is { Length: > 0 } error)
        {
            // InfluxDB does not queue a query beyond this limit. An IOException makes the caller wait and repeat.
            var isBusy = error.Contains("max-concurrent-queries", StringComparison.Ordinal);
            throw isBusy ? new IOException(error) : new QueryRefusal($"{server} answered: {error}");
        }

        if (result.Each("messages").Any(message => message.Said("text") == IncompleteAnswer.Warning))
        {
            var marked = Marked ?? throw new IOException(IncompleteAnswer.Refusal);
            marked();
        }

        var last = result;
        foreach (var series in result.Each("series"))
        {
            await take(series);
            last = series;
        }

        return result.ValueKind == JsonValueKind.Object && !IsPartial(result) && !IsPartial(last);
    }

    private static bool IsPartial(JsonElement json) => json.Member("partial").ValueKind == JsonValueKind.True;

    private JsonDocument Parse(ReadOnlySequence<byte> line)
    {
        try
        {
            return JsonDocument.Parse(line);
        }
        catch (JsonException)
        {
            throw new QueryRefusal($"{server}'s answer is not JSON");
        }
    }
}
