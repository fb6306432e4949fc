using System.Globalization;
using System.Text;

namespace Trefoil.TimeSeries.Patterns;

/// <summary>The named sets of code points in RE2 syntax, and case folding.</summary>
internal static class CharacterSets
{
    /// <summary>The names of <see cref="UnicodeCategory"/>, in its order. RE2 has none for unassigned.</summary>
    private const string Categories = "LuLlLtLmLoMnMcMeNdNlNoZsZlZpCcCfCsCoPcPdPsPePiPfPoSmScSkSo";

    private static readonly Lazy<Dictionary<string, int[]>> Scripts = new(ReadScripts);
    private static readonly Lazy<ILookup<int, int>> Cases = new(() => Enumerable.Range(0, 0x20000)
        .Where(c => Fold(c) != c)
        .ToLookup(Fold));

    public static bool IsWord(int c) => c is >= 0 and < 128 && (char.IsAsciiLetterOrDigit((char)c) || c == '_');

    /// <summary>The set of <c>\d</c>, <c>\s</c> or <c>\w</c>, by its letter in either case.</summary>
    public static Predicate<int>? Perl(char letter) => letter switch
    {
        'd' or 'D' => Posix("digit"),
        's' or 'S' => c => c is '\t' or '\n' or '\f' or '\r' or ' ',
        'w' or 'W' => IsWord,
        _ => null,
    };

    /// <summary>The set of <c>[:name:]</c>.</summary>
    public static Predicate<int>? Posix(string name) => name switch
    {
        "alnum" => c => IsWord(c) && c != '_',
        "alpha" => c => c is (>= 'A' and <= 'Z') or (>= 'a' and <= 'z'),
        "ascii" => c => c < 128,
        "blank" => c => c is '\t' or ' ',
        "cntrl" => c => c is < ' ' or 127,
        "digit" => c => c is >= '0' and <= '9',
        "graph" => c => c is > ' ' and <= '~',
        "lower" => c => c is >= 'a' and <= 'z',
        "print" => c => c is >= ' ' and <= '~',
        "punct" => c => c is > ' ' and <= '~' && !char.IsAsciiLetterOrDigit((char)c),
        "space" => c => c is (>= '\t' and <= '\r') or ' ',
        "upper" => c => c is >= 'A' and <= 'Z',
        "word" => IsWord,
        "xdigit" => c => c < 128 && char.IsAsciiHexDigit((char)c),
        _ => null,
    };

    /// <summary>The set of <c>\p{name}</c>: a general category, a script, or <c>Any</c>.</summary>
    public static Predicate<int>? Unicode(string name)
    {
        var mask = 0;
        for (var i = 0; i < Categories.Length / 2 && name.Length > 0; i++)
        {
            mask |= Categories.AsSpan(2 * i, 2).StartsWith(name, StringComparison.Ordinal) ? 1 << i : 0;
        }

        if (mask != 0 || name == "Any")
        {
            return c => mask == 0 || (mask & (1 << (int)CharUnicodeInfo.GetUnicodeCategory(c))) != 0;
        }

        return Scripts.Value.TryGetValue(name, out var edges)
            ? c => Array.BinarySearch(edges, c) is var at && (at >= 0 ? at : ~at - 1) % 2 == 0
            : null;
    }

    /// <summary>Adds to a set the other cases of its members.</summary>
    public static Predicate<int> IgnoringCase(Predicate<int> set) =>
        c => set(Fold(c)) || Cases.Value[Fold(c)].Any(other => set(other));

    /// <summary>Simple case folding. The invariant culture leaves out the long s and the micro sign.</summary>
    private static int Fold(int c) => c switch
    {
        0x17F => 's',
        0xB5 => 0x3BC,
        _ => Rune.IsValid(c) ? Rune.ToLowerInvariant(Rune.ToUpperInvariant(new Rune(c))).Value : c,
    };

    private static Dictionary<string, int[]> ReadScripts()
    {
        using var reader = new StreamReader(typeof(CharacterSets).Assembly.GetManifestResourceStream("scripts.txt")!);
        return reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Where(line => line[0] != '#')
            .Select(line => line.Split(' '))
            .ToDictionary(words => words[0], words => words[1..].Select(hex => Convert.ToInt32(hex, 16)).ToArray());
    }
}
