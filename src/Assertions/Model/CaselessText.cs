using System.Text;

namespace Trefoil.Assertions.Model;

/// <summary>The form for Unicode's canonical caseless match: decomposed, case-folded, and decomposed again.</summary>
/// <remarks>.NET normalizes only with the system's ICU, which a node does not load and which differs between
/// machines.</remarks>
internal static class CaselessText
{
    private const int FirstSyllable = 0xAC00, Syllables = 11172, Vowels = 21, Finals = 28;
    private const int FirstInitial = 0x1100, FirstVowel = 0x1161, NoFinal = 0x11A7;

    private static readonly Dictionary<int, int[]>
        Decompositions = Load("decompose"), Foldings = Load("fold"), Classes = Load("class");

    public static string Of(string text)
    {
        var decomposed = Decompose(text.EnumerateRunes().Select(rune => rune.Value));
        var folded = decomposed.SelectMany(point => Foldings.GetValueOrDefault(point) ?? [point]);
        return string.Concat(Decompose(folded).Select(point => new Rune(point)));
    }

    /// <summary>Normalization Form D. The marks after each base character are sorted, stably, by their combining
    /// class.</summary>
    private static IEnumerable<int> Decompose(IEnumerable<int> points)
    {
        var (parts, bases) = (new List<(int Point, int Order)>(), 0);
        foreach (var point in points.SelectMany(PartsOf))
        {
            var combining = Classes.TryGetValue(point, out var found) ? found[0] : 0;
            bases += combining == 0 ? 1 : 0;
            parts.Add((point, (bases << 8) | combining));
        }

        return parts.OrderBy(part => part.Order).Select(part => part.Point);
    }

    private static int[] PartsOf(int point)
    {
        if (point - FirstSyllable is not (>= 0 and < Syllables and var syllable))
        {
            return Decompositions.GetValueOrDefault(point) ?? [point];
        }

        int[] open = [FirstInitial + (syllable / Finals / Vowels), FirstVowel + (syllable / Finals % Vowels)];
        return syllable % Finals == 0 ? open : [.. open, NoFinal + (syllable % Finals)];
    }

    private static Dictionary<int, int[]> Load(string table)
    {
        using var file = new StreamReader(typeof(CaselessText).Assembly.GetManifestResourceStream("unicode.txt")!);
        return file.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries)
            .Where(line => line.StartsWith(table, StringComparison.Ordinal))
            .SelectMany(line => line.Split(' ').Skip(1))
            .Select(entry => Array.ConvertAll(entry.Split('=', '+'), hex => Convert.ToInt32(hex, 16)))
            .ToDictionary(points => points[0], points => points[1..]);
    }
}
