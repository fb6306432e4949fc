using System.Text;

namespace Trefoil.KeyValue.Scripting.Functions;

/// <summary>The first line of a library: <c>#!lua name=mylib</c>.</summary>
internal static class LibraryHeader
{
    public const string NameRule = "names can only contain letters, numbers, or underscores(_) and must be at least one character long";

    private const int MaxLineBytes = 64 << 10;

    public static bool IsName(string name) => name.Length > 0 && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    /// <summary>Null, or the error without its code.</summary>
    public static string? Read(ReadOnlySpan<byte> code, out string name)
    {
        name = "";
        if (!code.StartsWith("#!"u8))
        {
            return code.StartsWith("\uFEFF#!"u8)
                ? "Missing library metadata: the code begins with a byte order mark. Save it as UTF-8 without one"
                : "Missing library metadata";
        }

        if (code.IndexOf((byte)'\n') is not (>= 0 and <= MaxLineBytes and var end) || Words(code[..end]) is not { } words)
        {
            return "Invalid library metadata";
        }

        string? given = null;
        foreach (var word in words.Skip(1))
        {
            if (!word.StartsWith("name=", StringComparison.OrdinalIgnoreCase))
            {
                return $"Invalid metadata value given: {word}";
            }

            if (given is not null)
            {
                return "Invalid metadata value, name argument was given multiple times";
            }

            name = given = word["name=".Length..];
        }

        return given is null ? "Library name was not given"
            : !IsName(name) ? $"Library {NameRule}"
            : !Ascii.EqualsIgnoreCase(words[0], "#!lua") ? $"Engine '{words[0][2..]}' not found"
            : null;
    }

    /// <summary>Split at blanks outside quotes. Null if a quote is not closed.</summary>
    private static List<string>? Words(ReadOnlySpan<byte> line)
    {
        var (words, word, quote) = (new List<string>(), new StringBuilder(), '\0');
        foreach (var letter in Encoding.Latin1.GetString(line) + ' ')
        {
            if (letter is '"' or '\'' && (quote == 0 || quote == letter))
            {
                quote = quote == 0 ? letter : '\0';
            }
            else if (quote != 0 || letter is not (' ' or '\t' or '\r'))
            {
                word.Append(letter);
            }
            else if (word.Length > 0)
            {
                words.Add(word.ToString());
                word.Clear();
            }
        }

        return quote == 0 ? words : null;
    }
}
