using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>Pieces of line protocol, for points whose numbers are passed on digit by digit.</summary>
internal static class LineSpelling
{
    public static ReadOnlySpan<byte> NumberSuffix(ValueKind kind) => kind switch
    {
        ValueKind.Integer => "i"u8,
        ValueKind.Unsigned => "u"u8,
        _ => [],
    };

    /// <summary>A last backslash would escape what follows the name, and a line break would begin a point.</summary>
    public static bool CanSpell(string name) =>
        !name.EndsWith('\\') && !name.Any(character => character is < ' ' or '\x7f');

    public static string Measurement(string name) => Words(KeepBackslash(KeepBackslash(name, "\""), "="));

    public static string Tag(string name) => Escape(Words(name), "=");

    public static string Field(string name) => Tag(KeepBackslash(name, "\""));

    public static string Text(string text) => $"\"{Escape(Escape(text, "\\"), "\"")}\"";

    private static string Words(string name) => Escape(Escape(name, ","), " ");

    /// <summary>A reader drops one backslash before such a character, although it needs none.</summary>
    private static string KeepBackslash(string name, string before) => Escape(name, "\\" + before);

    private static string Escape(string text, string special) =>
        text.Replace(special, "\\" + special, StringComparison.Ordinal);
}
