using System.Buffers;
using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys;

/// <summary>Replies in the notation of redis-cli. A quoted value can be typed back as it is shown.</summary>
internal static class ReplyText
{
    public static string Of(RespCommand command, RespReply reply) =>
        reply.Kind == '=' || (reply.Kind == '$' && IsReport(command))
            ? string.Join('\n', reply.Text!.TrimEnd().Split('\n').Select(line => Screen.Safe(line.TrimEnd('\r'))))
            : Of(reply, "");

    private static bool IsReport(RespCommand command) => (command.Word(0), command.Word(1))
        is ("info" or "lolwut", _) or ("cluster", "nodes" or "info") or ("client", "list" or "info")
        or ("memory" or "latency", "doctor" or "graph" or "malloc-stats");

    private static string Of(RespReply reply, string indent) => reply switch
    {
        { IsError: true } => $"(error) {Screen.Safe(reply.Text!)}",
        { Items: [] } => reply.Kind switch { '%' => "(empty hash)", '~' => "(empty set)", _ => "(empty array)" },
        { Items: { } items } => Numbered([.. items.Chunk(reply.Kind == '%' ? 2 : 1)], reply.Kind, indent),
        { Bytes: null } => "(nil)",
        { Kind: ':' or '(' } => $"(integer) {Screen.Safe(reply.Text!)}",
        { Kind: ',' } => $"(double) {Screen.Safe(reply.Text!)}",
        { Kind: '#' } => reply.Text == "t" ? "(true)" : "(false)",
        { Kind: '+' } => Screen.Safe(reply.Text!),
        _ => Quoted(reply.Bytes.Value.Span),
    };

    private static string Numbered(RespReply[][] entries, char kind, string indent)
    {
        var (width, mark) = ($"{entries.Length}".Length, kind switch { '%' => '#', '~' => '~', _ => ')' });
        var inner = indent + new string(' ', width + 2);
        return string.Join($"\n{indent}", entries.Select((entry, index) =>
            $"{$"{index + 1}".PadLeft(width)}{mark} {string.Join(" => ", entry.Select(part => Of(part, inner)))}"));
    }

    private static string Quoted(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder("\"");
        for (int length; !bytes.IsEmpty; bytes = bytes[length..])
        {
            var letter = Rune.DecodeFromUtf8(bytes, out var rune, out length) == OperationStatus.Done
                ? rune.ToString()
                : null;
            text.Append(letter switch
            {
                "\"" or "\\" => "\\" + letter,
                "\n" => "\\n",
                "\r" => "\\r",
                "\t" => "\\t",
                "\a" => "\\a",
                "\b" => "\\b",
                not null when Screen.Safe(letter) == letter => letter,
                _ => string.Concat(bytes[..length].ToArray().Select(part => $"\\x{part:x2}")),
            });
        }

        return text.Append('"').ToString();
    }
}
