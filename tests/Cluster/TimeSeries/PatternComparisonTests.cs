using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Random patterns select the same strings from influxd and from a node, or get the same error.</summary>
[Interop]
public sealed class PatternComparisonTests(PointNode node) : IClassFixture<PointNode>
{
    private static readonly string[] Texts =
    [
        "", "a", "b", "ab", "aab", "abab", "A", "k", "K", "\u212a", "s", "\u017f", "ß", "\u1e9e", "µ", "Μ",
        "σ", "ς", "i", "İ", "ı", "1", "a1", "٣", "_", "-", "]", "^", ".", " ", "\t", "\v", "\u00a0",
        "a b", "a\n", "a\nb", "\nb", "küche", "漢", "😀", "a{2", "a:",
    ];

    private static readonly string[] Pieces =
    [
        .. "a a a b b k S ß µ Σ i 1 ü 😀 - : . . ^ ^ $ $ | | ( ( ) ) (a|b) (?: [ [^ ] ] [a-k] [^k] * * + ? ?".Split(' '),
        .. "{2} {0} {1,} {0,2} {2,1} {,2} {2 {40} (?i) (?i) (?i: (?-i) (?m) (?s) (?U) (?P<n>a) (?= (?x)".Split(' '),
        .. @"\w \W \d \D \s \S \b \B \A \z \Z \pL \PL \p{Lu} \p{^Ll} \pN \p{Greek} \p{Han} \p{Any} \p{No1}".Split(' '),
        .. @"\Q \E \Qa.\E \n \v \. \_ \q \1 \141 \x61 \x{1F600} \xg [:alpha:] [[:upper:]] [[:^space:]]".Split(' '),
        "[[:punct:]]",
    ];

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Random_patterns_match_and_fail_as_in_influxdb()
    {
        using var influx = await InfluxServer.StartAsync();
        foreach (var client in new[] { influx.Client, node.Client })
        {
            await client.QueryAsync("CREATE DATABASE d");
            await client.MustWriteAsync("d", string.Join('\n', Texts.Select((text, i) => $"m v={i},s=\"{text}\" {i}")));
        }

        var random = new Prng(1);
        var differences = new List<string>();
        for (var i = 0; i < Soak.Times(200, 10_000); i++)
        {
            var pieces = Enumerable.Range(0, 1 + random.Below(5)).Select(_ => Pieces[random.Below(Pieces.Length)]);
            var query = $"SELECT v FROM m WHERE s =~ /{string.Concat(pieces)}/";
            var expected = string.Join(' ', Answer.Lines(await influx.Client.QueryAsync(query, "d")));
            var actual = string.Join(' ', Answer.Lines(await node.Client.QueryAsync(query, "d")));
            differences.AddRange(expected == actual ? [] : [$"{query}\n  influxd: {expected}\n  trefoil: {actual}"]);
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences.Take(20)));
    }
}
