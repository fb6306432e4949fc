using System.Globalization;
using System.Text;

namespace Trefoil.TimeSeries.Patterns;

/// <summary>Reads the characters, escapes and classes of a pattern, and keeps its first error in Go's words.</summary>
/// <remarks>After an error the scanner is at the end, so every loop over it stops.</remarks>
internal sealed class PatternScanner(string text)
{
    private const string BadRange = "invalid character class range";
    private const int MaxShown = 100;

    private readonly int _lastPosixEnd = text.LastIndexOf(":]", StringComparison.Ordinal);

    public int Position { get; private set; }

    public string? Error { get; private set; }

    public bool IsAtEnd => Position >= text.Length;

    public ReadOnlySpan<char> Rest => text.AsSpan(Position);

    /// <summary>Notes an error in the text from <paramref name="start"/> to the current position.</summary>
    public void Fail(string what, int start)
    {
        var shown = Position - start > MaxShown ? $"{text.AsSpan(start, MaxShown)}..." : text[start..Position];
        Fail($"{what}: `{shown}`");
    }

    /// <summary>Notes an error in the text from <paramref name="start"/> to the end.</summary>
    public void FailToEnd(string what, int start)
    {
        Position = text.Length;
        Fail(what, start);
    }

    public void Fail(string error)
    {
        Error ??= error;
        Position = text.Length;
    }

    public bool Take(string expected)
    {
        var isNext = Rest.StartsWith(expected, StringComparison.Ordinal);
        Position += isNext ? expected.Length : 0;
        return isNext;
    }

    /// <summary>The text up to <paramref name="end"/>, which is skipped; null, and nothing read, without it.</summary>
    public string? TakeUntil(string end)
    {
        var length = Rest.IndexOf(end, StringComparison.Ordinal);
        var taken = length < 0 ? null : text.Substring(Position, length);
        Position += length < 0 ? 0 : length + end.Length;
        return taken;
    }

    /// <summary>The next code point; U+FFFD at the end.</summary>
    public int Next()
    {
        Rune.DecodeFromUtf16(Rest, out var rune, out var length);
        Position += length;
        return rune.Value;
    }

    /// <summary>A repetition operator if one is next. A maximum of -1 is none.</summary>
    public (int Min, int Max)? Repetition()
    {
        var start = Position;
        if (Take("*") || Take("+") || Take("?"))
        {
            return (text[start] == '+' ? 1 : 0, text[start] == '?' ? 1 : -1);
        }

        if (Take("{") && Count() is { } min
            && (!Take(",") ? min : Rest.StartsWith('}') ? -1 : Count()) is { } max && Take("}"))
        {
            return (min, max);
        }

        Position = start;
        return null;
    }

    /// <summary>A code point, written as it is or as an escape.</summary>
    public int Character()
    {
        var start = Position;
        if (!Take("\\"))
        {
            return Next();
        }

        if (IsAtEnd)
        {
            Fail("trailing backslash at end of expression", Position);
        }

        var c = Next();
        var value = c switch
        {
            >= '0' and <= '7' => Octal(c - '0'),
            'x' => Hexadecimal(),
            < 128 when "afnrtv".IndexOf((char)c) is >= 0 and var at => "\a\f\n\r\t\v"[at],
            < 128 when !char.IsAsciiLetterOrDigit((char)c) => c,
            _ => -1,
        };
        if (value < 0)
        {
            Fail("invalid escape sequence", start);
        }

        return value;
    }

    /// <summary><c>\d</c>, <c>\pL</c>, <c>\P{Greek}</c> and the like, if one is next.</summary>
    public Predicate<int>? NamedSet(bool ignoresCase)
    {
        var start = Position;
        if (Rest is ['\\', var letter, ..] && CharacterSets.Perl(letter) is { } perl)
        {
            Position += 2;
            return Adjust(perl, ignoresCase, char.IsAsciiLetterUpper(letter));
        }

        if (!Take("\\p") && !Take("\\P"))
        {
            return null;
        }

        var name = Take("{") ? TakeUntil("}") : char.ConvertFromUtf32(Next());
        if (name is null)
        {
            FailToEnd(BadRange, start);
            return null;
        }

        return Named(name, CharacterSets.Unicode, text[start + 1] == 'P', ignoresCase, start);
    }

    /// <summary>The class in brackets that is next, and how many items it has.</summary>
    public (Predicate<int> Set, int Items) Class(bool ignoresCase)
    {
        var start = Position++;
        var isNegated = Take("^");
        var items = new List<Predicate<int>>();
        do
        {
            if (IsAtEnd)
            {
                Fail("missing closing ]", start);
                break;
            }

            items.Add(PosixSet(ignoresCase) ?? NamedSet(ignoresCase) ?? Range(ignoresCase));
        }
        while (!Take("]"));
        return (c => items.Exists(item => item(c)) != isNegated, items.Count);
    }

    /// <summary>Cases are added before a set is negated: <c>(?i)\W</c> has no letter of either case.</summary>
    private static Predicate<int> Adjust(Predicate<int> set, bool ignoresCase, bool isNegated)
    {
        set = ignoresCase ? CharacterSets.IgnoringCase(set) : set;
        return isNegated ? c => !set(c) : set;
    }

    private Predicate<int>? PosixSet(bool ignoresCase)
    {
        var start = Position;
        return start + 2 <= _lastPosixEnd && Take("[:")
            ? Named(TakeUntil(":]")!, CharacterSets.Posix, isNegated: false, ignoresCase, start)
            : null;
    }

    private Predicate<int>? Named(
        string name, Func<string, Predicate<int>?> find, bool isNegated, bool ignoresCase, int start)
    {
        var hasCaret = name.StartsWith('^');
        if (find(hasCaret ? name[1..] : name) is { } set)
        {
            return Adjust(set, ignoresCase, isNegated != hasCaret);
        }

        Fail(BadRange, start);
        return null;
    }

    private Predicate<int> Range(bool ignoresCase)
    {
        var start = Position;
        var low = Character();
        var high = Rest is ['-', not ']', ..] && Take("-") ? Character() : low;
        if (high < low)
        {
            Fail(BadRange, start);
        }

        return Adjust(c => c >= low && c <= high, ignoresCase, isNegated: false);
    }

    /// <summary>Digits without a leading zero.</summary>
    private int? Count()
    {
        var digits = Rest[..Math.Max(0, Rest.IndexOfAnyExceptInRange('0', '9'))];
        Position += digits.Length;
        return digits is [] or ['0', _, ..] ? null
            : int.TryParse(digits, CultureInfo.InvariantCulture, out var count) ? count
            : int.MaxValue;
    }

    /// <summary>A single digit other than 0 would be a backreference, which RE2 does not have.</summary>
    private int Octal(int first)
    {
        var (value, digits) = (first, 1);
        for (; digits < 3 && Rest is [>= '0' and <= '7', ..]; digits++)
        {
            value = (value * 8) + Next() - '0';
        }

        return digits > 1 || first == 0 ? value : -1;
    }

    private int Hexadecimal()
    {
        var isBraced = Take("{");
        var (value, digits) = (0, 0);
        while (isBraced ? !Take("}") : digits < 2)
        {
            var c = Next();
            if (c >= 128 || !char.IsAsciiHexDigit((char)c))
            {
                _ = isBraced || digits > 0 ? 0 : Next(); // Go's error shows both characters.
                return -1;
            }

            (value, digits) = ((value * 16) + (c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10), digits + 1);
            if (value > 0x10FFFF)
            {
                return -1;
            }
        }

        return digits > 0 ? value : -1;
    }
}
