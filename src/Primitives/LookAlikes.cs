using System.Globalization;

namespace Trefoil.Primitives;

/// <summary>Names characters that are invisible or pass for ASCII, as word processors and web pages produce them.</summary>
internal static class LookAlikes
{
    /// <summary>As in <c>a no-break space (U+00A0): use a plain space</c>; null for any other character.</summary>
    public static string? Describe(char character)
    {
        var (name, remedy) = character switch
        {
            < '\u0080' => (null, null),
            '\u00A0' or '\u2007' or '\u202F' => ("a no-break space", "use a plain space"),
            '\uFEFF' => ("a byte order mark", "remove it"),
            (>= '\u2018' and <= '\u201F') or '\u00AB' or '\u00BB' or '\u00B4' or '\u2032' or '\u2033' =>
                ("a typographic quote", "use \" or '"),
            (>= '\u2010' and <= '\u2015') or '\u2212' => ("a typographic dash", "use -"),
            >= '\uFF01' and <= '\uFF5E' => ("a full-width character", $"use {(char)(character - 0xFEE0)}"),
            _ when char.IsWhiteSpace(character) => ("a Unicode space", "use a plain space"),
            _ when char.GetUnicodeCategory(character) is UnicodeCategory.Format or UnicodeCategory.Control =>
                ("an invisible character", "remove it"),
            _ => ((string?)null, (string?)null),
        };
        return name is null ? null : $"{name} (U+{(int)character:X4}): {remedy}";
    }

    /// <summary>A sentence to append to an error about a text; empty if the text has no such character.</summary>
    public static string Note(string text) =>
        text.Select(Describe).FirstOrDefault(found => found is not null) is { } first ? $" (found {first})" : "";
}
