using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>The errors that several stream commands share, or that quote an argument.</summary>
internal static class StreamErrors
{
    public static ReadOnlySpan<byte> InvalidId => "ERR Invalid stream ID specified as stream command argument"u8;

    public static ReadOnlySpan<byte> Syntax => "ERR syntax error"u8;

    public static byte[] NoKeyOrGroup(ReadOnlySpan<byte> key, ReadOnlySpan<byte> group) =>
        [.. "NOGROUP No such key "u8, .. Quoted(key), .. " or consumer group "u8, .. Quoted(group)];

    public static byte[] NoGroup(ReadOnlySpan<byte> key, ReadOnlySpan<byte> group) =>
        [.. "NOGROUP No such consumer group "u8, .. Quoted(group), .. " for key name "u8, .. Quoted(key)];

    public static byte[] SubcommandSyntax(CommandContext context) =>
    [
        .. "ERR unknown subcommand or wrong number of arguments for "u8, .. Quoted(context[1]),
        .. context.Is(0, "XINFO"u8) ? ". Try XINFO HELP."u8 : ". Try XGROUP HELP."u8,
    ];

    public static byte[] Quoted(ReadOnlySpan<byte> argument) => [(byte)'\'', .. BeforeZero(argument), (byte)'\''];

    /// <summary>Cuts the text at its first NUL, because Valkey treats these arguments as C strings.</summary>
    public static ReadOnlySpan<byte> BeforeZero(ReadOnlySpan<byte> text) =>
        text.IndexOf((byte)0) is >= 0 and var end ? text[..end] : text;
}
