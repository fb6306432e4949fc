using System.Globalization;
using System.Text.Json;
using Trefoil.Assertions.Service;
using Trefoil.Wire.Resp;

namespace Trefoil.Node.Browsing;

/// <summary>One page of a key's value. Its cursor is a byte offset, an index, or that of HSCAN or SSCAN.</summary>
internal sealed class ValuePage(CallerKeys keys, KeySummary summary)
{
    private const int StringBytes = 64 << 10;
    private const int ElementBytes = 4 << 10;
    private const int MaxFetchedBytes = 1 << 20;

    private readonly List<RespReply> _words = [];
    private string? _text;
    private long _next; // 0 at the end

    /// <summary>What the words of one element are.</summary>
    private string[] Names => summary.Type switch
    {
        "hash" => ["field", "value"],
        "zset" => ["value", "score"],
        _ => ["value"],
    };

    public async Task FillAsync(long cursor, int limit)
    {
        if (summary.Type == "string")
        {
            var bytes = (await ReadAsync("getrange", cursor, cursor + StringBytes)).Bytes!.Value;
            var part = EscapedText.Cut(bytes.Span, StringBytes);
            (_text, _next) = (EscapedText.Write(part), part.Length < bytes.Length ? cursor + part.Length : 0);
            return;
        }

        // RESP cannot truncate an element, so the batches start small, in case the elements are huge.
        _next = cursor;
        for (var count = 1; count > 0; count = Math.Min(count * 2, limit - (_words.Count / Names.Length)))
        {
            await FetchAsync(count);
            if (_next == 0 || _words.Sum(word => (long)word.Bytes!.Value.Length) > MaxFetchedBytes)
            {
                break;
            }
        }
    }

    public void Write(Utf8JsonWriter json)
    {
        KeyJson.Write(json, summary);
        if (_text is not null)
        {
            json.WriteString("value", _text);
        }
        else
        {
            json.WriteStartArray("items");
            foreach (var element in _words.Chunk(Names.Length))
            {
                json.WriteStartObject();
                foreach (var (name, word) in Names.Zip(element))
                {
                    KeyJson.WriteCut(json, name, word.Bytes!.Value.Span, ElementBytes);
                }

                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        if (_next != 0)
        {
            json.WriteString("next", $"{_next}");
        }
    }

    private async Task FetchAsync(int count)
    {
        if (summary.Type is "hash" or "set")
        {
            var page = (await ReadAsync(summary.Type == "hash" ? "hscan" : "sscan", _next, "COUNT", count)).Items!;
            _words.AddRange(page[1].Items!);
            _next = long.Parse(page[0].Text!, CultureInfo.InvariantCulture);
            return;
        }

        var end = _next + count;
        var words = (await (summary.Type == "list"
            ? ReadAsync("lrange", _next, end - 1)
            : ReadAsync("zrange", _next, end - 1, "WITHSCORES"))).Items!;
        _words.AddRange(words);
        _next = words.Count < count * Names.Length || end >= summary.Size ? 0 : end;
    }

    private async Task<RespReply> ReadAsync(string command, params object[] more) =>
        await keys.ReadAsync(command, summary.Key, more) is { IsError: false } reply ? reply
        : throw new KeyProblem(ProblemCodes.UnknownKey, "the key was just replaced by one of another type");
}
