using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Unit.Wire.LineProtocol;

/// <summary>Line protocol as a regular expression: a model that shares no code with the reader.</summary>
/// <remarks>Texts are Latin-1 here, one character per byte.</remarks>
internal static partial class LineGrammar
{
    private const string Name = @"(?>\\[ ,=]|[^\x00-\x20\x7f,=])+";
    private const string LineEnd = @"\r?(\n|\z)";
    private const string Blank = @"(?>[ ]*(\#[^\x00-\x08\x0a-\x1f\x7f]*\r*)?" + LineEnd + ")*";

    /// <summary>The points of a text, as <see cref="LinePoint"/> shows them; null if any line is invalid.</summary>
    public static List<string>? Read(string text)
    {
        var points = new List<string>();
        for (var at = Blanks().Match(text).Length; at < text.Length; at += Blanks().Match(text, at).Length)
        {
            var line = Line().Match(text, at);
            if (!line.Success || !Utf8.IsValid(Encoding.Latin1.GetBytes(line.Value)) || Point(line) is not { } point)
            {
                return null;
            }

            points.Add(point);
            at += line.Length;
        }

        return points;
    }

    private static string? Point(Match line)
    {
        IEnumerable<string> All(string group) => line.Groups[group].Captures.Select(capture => capture.Value);
        List<string> Names(string group, string escape = @"\\([ ,=])") =>
            [.. All(group).Select(name => Show(Unescape(name, escape)))];
        const string AlsoQuotes = @"\\([ ,=""])";

        var values = All("value").Select(Value).ToList();
        var time = All("time").Select(Whole).SingleOrDefault();
        var keys = Names("key");
        return values.Contains(null) || BigInteger.Abs(time) >= long.MaxValue || keys.Distinct().Count() < keys.Count
            ? null
            : LinePoint.Write(
                Show(Unescape(line.Groups["name"].Value, AlsoQuotes)),
                keys.Zip(Names("tag"), LinePoint.Pair),
                Names("field", AlsoQuotes).Zip(values, (name, value) => LinePoint.Pair(name, value!)),
                (long)time);
    }

    private static string? Value(string text) => text switch
    {
        ['"', .. var quoted, '"'] => "text " + Show(Unescape(quoted, @"\\([""\\])")),
        ['t' or 'T' or 'f' or 'F', ..] => LinePoint.Value(ValueKind.Boolean, text[0] is 't' or 'T' ? 1UL : 0),
        [.. var digits, 'i'] => Whole(digits) is var n && n >= long.MinValue && n <= long.MaxValue ? $"int {n}" : null,
        [.. var digits, 'u'] => Whole(digits) is var n && n <= ulong.MaxValue ? $"uint {n}" : null,
        _ => double.Parse(text, CultureInfo.InvariantCulture) is var number && double.IsFinite(number)
            ? LinePoint.Value(ValueKind.Float, BitConverter.DoubleToUInt64Bits(number))
            : null,
    };

    private static BigInteger Whole(string digits) => BigInteger.Parse(digits, CultureInfo.InvariantCulture);

    private static string Show(string text) => LinePoint.Show(Encoding.Latin1.GetBytes(text));

    private static string Unescape(string text, string escape) => Regex.Replace(
        text, escape, match => match.Value[1] switch { 'n' => "\n", 'r' => "\r", 't' => "\t", var same => $"{same}" });

    [GeneratedRegex(@"\G" + Blank)]
    private static partial Regex Blanks();

    [GeneratedRegex(
        $$"""
        \G [ ]* (?!\#) (?<name>(?>\\[ ,]|[^\x00-\x20\x7f,])+) (,(?<key>{{Name}})=(?<tag>{{Name}}))* [ ]+ (?!,)
        (
            ((?<=[ ])|,) (?<field>{{Name}}) =
            (?<value> "(?>\\.|[^"\\])*" | -?[0-9]+i | [0-9]+u | -?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?
                | [tT](rue)? | TRUE | [fF](alse)? | FALSE )
        )+
        ([ ]+ (?<time>-?[0-9]+))? [ ]* {{LineEnd}}
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture | RegexOptions.Singleline)]
    private static partial Regex Line();
}
