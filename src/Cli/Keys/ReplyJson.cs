using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys;

/// <summary>Replies as JSON. An error is <c>{"error":…}</c>, and a value that is not UTF-8 <c>{"base64":…}</c>.</summary>
internal static class ReplyJson
{
    public static byte[] Of(RespReply reply)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            Write(json, reply);
        }

        return bytes.WrittenSpan.ToArray();
    }

    private static bool IsText(RespReply reply) => reply.Bytes is { } bytes && Utf8.IsValid(bytes.Span);

    private static void Write(Utf8JsonWriter json, RespReply reply)
    {
        switch (reply)
        {
            case { Kind: '%', Items: { } pairs } when pairs.Chunk(2).All(pair => IsText(pair[0])):
                json.WriteStartObject();
                foreach (var pair in pairs.Chunk(2))
                {
                    json.WritePropertyName(pair[0].Text!);
                    Write(json, pair[1]);
                }

                json.WriteEndObject();
                break;
            case { Items: { } items }:
                json.WriteStartArray();
                items.ToList().ForEach(item => Write(json, item));
                json.WriteEndArray();
                break;
            case { Bytes: null }:
                json.WriteNullValue();
                break;
            case { Kind: ':' }:
                json.WriteNumberValue(reply.Integer);
                break;
            case { Kind: '#' }:
                json.WriteBooleanValue(reply.Text == "t");
                break;
            case { Kind: ',' } when double.TryParse(reply.Text, CultureInfo.InvariantCulture, out var number)
                && double.IsFinite(number):
                json.WriteNumberValue(number);
                break;
            case { IsError: false } when IsText(reply):
                json.WriteStringValue(reply.Bytes.Value.Span);
                break;
            default:
                json.WriteStartObject();
                json.WriteString(
                    reply.IsError ? "error" : "base64",
                    reply.IsError ? reply.Text : Convert.ToBase64String(reply.Bytes.Value.Span));
                json.WriteEndObject();
                break;
        }
    }
}
