using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.InfluxQl;

/// <summary>Patterns are RE2 as Go reads it. The interop tier compares random ones with influxd.</summary>
public sealed class PatternTests
{
    [Theory]
    [InlineData("^[[:alpha:]]+$", "east", "east1")]
    [InlineData("^[[:^digit:]x]$", "é", "5")]
    [InlineData(@"^\w+$", "kueche_1", "küche")]
    [InlineData(@"^\d\s$", "1\t", "٣\u00a0")]
    [InlineData(@"k\b", "küche", "ku")]
    [InlineData(@"^\pL", "a1", "1a")]
    [InlineData(@"^\p{Han}\P{Greek}\p{^Lu}$", "𠀀ab", "𠀀βb")]
    [InlineData(@"\Qa.1\E+$", "a.11", "ab1")]
    [InlineData("a$", "a", "a\n")]
    [InlineData("(?m)^b$", "a\nb\nc", "ab")]
    [InlineData("^.$", "😀", "\n")]
    [InlineData("(?s:.)b.", "\nbc", "\nb\n")]
    [InlineData(@"^[^a]\x{1F600}\101\x42$", "😀😀AB", "a😀AB")]
    [InlineData("^[a-z-[b]]$", "b]", "a")]
    [InlineData("(?i)^ks(?-i)x$", "\u212a\u017fx", "ksX")]
    [InlineData("(?i)[^k]", "a", "K")]
    [InlineData("^(?P<n>ab|c){2,3}?$", "abcab", "cccc")]
    [InlineData("^a{,2}b{01}$", "a{,2}b{01}", "ab")]
    [InlineData("^(a*)*(|b)+c{0}$", "aab", "aac")]
    public void A_pattern_matches_as_in_go(string pattern, string matching, string other)
    {
        var source = Measurements(pattern);

        Assert.Equal((true, false), (source.Has(matching), source.Has(other)));
    }

    [Theory]
    [InlineData("(a", "missing closing ): `(a`")]
    [InlineData("a)", "unexpected ): `a)`")]
    [InlineData("[a", "missing closing ]: `[a`")]
    [InlineData("a**", "invalid nested repetition operator: `**`")]
    [InlineData("+", "missing argument to repetition operator: `+`")]
    [InlineData("(a{100}){11}", "invalid repeat count: `{11}`")]
    [InlineData(@"(a)\1", @"invalid escape sequence: `\1`")]
    [InlineData("(?=a)", "invalid or unsupported Perl syntax: `(?=`")]
    [InlineData("[[:word2:]]", "invalid character class range: `[:word2:]`")]
    [InlineData(@"\p{IsGreek}", @"invalid character class range: `\p{IsGreek}`")]
    public void A_wrong_pattern_is_refused_in_the_words_of_go(string pattern, string error) =>
        Assert.Equal($"error parsing regexp: {error} at line 1, char 14", Refusal(pattern));

    [Fact]
    public void Patterns_are_limited_in_depth_and_size()
    {
        Assert.Contains("nested deeper than 200", Refusal(new string('(', 100_000)));
        Assert.Contains("more than 1048576 steps", Refusal(string.Concat(Enumerable.Repeat("a{1000}", 1100))));
    }

    [Theory]
    [InlineData(@"SELECT v FROM g WHERE r =~ /^\pL+$/", "g{} time v", "1 1")]
    [InlineData(@"SELECT v FROM g WHERE s =~ /^\pL+$/", "g{} time v", "2 2")]
    [InlineData("SELECT /^[[:lower:]]$/ FROM /^[[:alpha:]]$/ LIMIT 1", "g{} time r s v", "1 east 1 1")]
    [InlineData(@"SELECT sum(/\Qv\E/) FROM g GROUP BY /\pL/ SLIMIT 1", "g{r=east} time sum_v", "0 1")]
    [InlineData(@"SHOW MEASUREMENTS WITH MEASUREMENT =~ /\pL/", "measurements{} name", "g")]
    [InlineData("SHOW TAG VALUES WITH KEY =~ /[[:alpha:]]/ WHERE r =~ /[[:digit:]]/", "g{} key value", "r w2")]
    [InlineData("DELETE FROM g WHERE r !~ /^[[:alpha:]]+$/; SHOW SERIES", "{} key", "g,r=east")]
    [InlineData(@"DROP SERIES FROM /\pL/ WHERE r =~ /\pN/; SHOW SERIES", "{} key", "g,r=east")]
    public void Every_clause_reads_patterns_alike(string query, params string[] answer)
    {
        using var store = new AskedStore();
        store.Write(["g,r=east v=1,s=\"1\" 1", "g,r=w2 v=2,s=\"b\" 2"]);

        Assert.Equal(answer, store.Ask(query));
    }

    [Fact]
    public void A_thousand_host_names_are_alternatives()
    {
        var names = Enumerable.Range(0, 2000).Select(i => $"web-{i:0000}.example.org").ToList();

        var source = Measurements($"^({string.Join('|', names.Take(1000)).Replace(".", @"\.")})$");

        Assert.Equal(names.Take(1000), names.Where(source.Has));
    }

    /// <summary>Backtracking would never end here, and the states are too many for the cache.</summary>
    [Fact]
    public void A_long_text_is_searched_in_one_pass()
    {
        var random = new Prng(1);
        var text = string.Concat(Enumerable.Range(0, 20_000).Select(_ => "ab"[random.Below(2)]));

        var source = Measurements("^([ab]+)*a[ab]{20}c");

        Assert.True(source.Has($"{text}a{text[..20]}c"));
        Assert.False(source.Has($"{text}b{text[..20]}c"));
    }

    [Fact]
    public void A_deletion_that_the_first_release_stored_in_dotnet_syntax_is_still_read()
    {
        var selector = SeriesSelector.TryParse(@"FROM /^\u0041\Z/")!;

        Assert.Equal((true, false), (selector.HasInAllPolicies("A"), selector.HasInAllPolicies("B")));
    }

    private static Source.Measurement Measurements(string pattern) =>
        (Source.Measurement)((Statement.Select)AskedStore.Parse($"SELECT v FROM /{pattern}/")[0]).Sources[0];

    private static string Refusal(string pattern) =>
        Assert.IsType<ParsedQuery.Failed>(ParsedQuery.Parse($"SELECT v FROM /{pattern}/")).Error;
}
