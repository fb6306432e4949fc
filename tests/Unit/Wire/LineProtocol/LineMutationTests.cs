using System.Text;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Wire.LineProtocol;

/// <summary>Valid lines, and seeded mutations of them, are read or refused as <see cref="LineGrammar"/> says.</summary>
/// <remarks>Texts are Latin-1 here, one character per byte.</remarks>
public sealed class LineMutationTests
{
    private static readonly string[] Valid =
    [
        "pump,site=north,row=7 flow=2.5,on=true 1700000000\n",
        "pump low=-9223372036854775808i,high=9223372036854775807i,all=18446744073709551615u -9223372036854775806",
        "pump a=.5,b=-3.,c=1e308,d=2.5E-7,e=007,f=1e+2  12  \r\n",
        "pump a=t,b=F,c=True,d=FALSE,e=false,f=TRUE,g=T,h=f,i=False",
        """p\ u\,m=p\=,k\ \,\==v\\w\=" f\ \,\="=1i""",
        """pump a="",b="x \"y\" \\ \n\r\t \q,=",c="\\" 5""",
        "# note\n\n  pump a=\"two\nlines\"\r\nvalve,k=v b=0u 3\n",
        "\u00c3\u00a9,\u00e2\u0082\u00ac=\u00f0\u009f\u0098\u0080 \u00c3\u00a9=\"\u00e2\u0082\u00ac\"",
    ];

    private static readonly string[] Pieces =
    [
        " ", ",", "=", "\\", "\\\\", "\"", "#", "\n", "\r", "\r\n", "\t", "\0", "\u007f", "-", "+", ".", "e", "i", "u",
        "0", "9", "t", "NaN", "Inf", ",row=1", "\u00ff", "\u00c3", "\u00c0\u0080", "\u00ed\u00a0\u0080",
    ];

    [Fact]
    public void The_valid_lines_are_read() => Assert.All(Valid, text => Assert.True(IsRead(text), text));

    [Fact]
    public void Every_prefix_is_read_or_refused_as_the_grammar_says() =>
        AssertAgree(Valid.SelectMany(text => Enumerable.Range(0, text.Length).Select(length => text[..length])));

    [Fact]
    public void Every_piece_at_every_place_is_read_or_refused_as_the_grammar_says() => AssertAgree(
        from text in Valid
        from at in Enumerable.Range(0, text.Length + 1)
        from piece in Pieces
        select text.Insert(at, piece));

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Mutated_lines_are_read_or_refused_as_the_grammar_says()
    {
        var random = new Prng(1);
        AssertAgree(Enumerable.Range(0, Soak.Times(20_000, 1_000_000)).Select(_ => Mutated(random)));
    }

    private static string Mutated(Prng random)
    {
        var text = Valid[random.Below(Valid.Length)];
        for (var edits = 1 + random.Below(4); edits > 0; edits--)
        {
            var at = random.Below(text.Length + 1);
            var other = Valid[random.Below(Valid.Length)];
            var inserted = random.Below(6) switch
            {
                0 => "",
                1 => $"{(char)random.Below(256)}",
                2 => other[random.Below(other.Length)..],
                _ => Pieces[random.Below(Pieces.Length)],
            };
            text = text.Remove(at, Math.Min(random.Below(3), text.Length - at)).Insert(at, inserted);
        }

        return text;
    }

    /// <summary>Also fails if nearly all texts are read, or nearly all refused: that would test one side.</summary>
    private static void AssertAgree(IEnumerable<string> texts)
    {
        var read = texts.Select(IsRead).ToList();
        Assert.InRange(read.Count(isRead => isRead), read.Count / 20, read.Count * 19 / 20);
    }

    private static bool IsRead(string text)
    {
        var bytes = Encoding.Latin1.GetBytes(text);
        var expected = LineGrammar.Read(text);
        var (points, problems) = LinePoint.ReadAll(bytes);
        if (expected is null ? problems.Count == 0 : problems.Count > 0 || !points.SequenceEqual(expected))
        {
            Assert.Fail(
                $"{text} ({Convert.ToHexString(bytes)})\n  grammar: {string.Join(" | ", expected ?? ["refused"])}"
                + $"\n  reader: {string.Join(" | ", points.Concat(problems))}");
        }

        return expected is not null;
    }
}
