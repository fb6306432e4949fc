using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>A deletion's series as text, which other nodes read.</summary>
public sealed class SeriesSelectorTests
{
    [Theory]
    [InlineData("")]
    [InlineData("FROM cpu")]
    [InlineData("FROM cpu, \"select\", /^disk\\/[ab]$/")]
    [InlineData("WHERE host = 'a'")]
    [InlineData("FROM \"a\\\"b\\\\\" WHERE \"the host\" = 'it\\'s\\n' AND (dc != 'x' OR dc =~ /^(?:y|z)/) AND rack !~ /1/")]
    public void What_is_written_is_read_again(string text) => Assert.Equal(text, SeriesSelector.TryParse(text)?.Text);

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Any_condition_means_the_same_when_it_is_read_again() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
        {
            var selector = SeriesSelector.Of([], Condition(new Prng(seed), depth: 4));
            Assert.Equal(($"{selector.Where}", selector.Text), ($"{SeriesSelector.TryParse(selector.Text)?.Where}", SeriesSelector.TryParse(selector.Text)?.Text));
        }).Check(Seeded.Config.WithMaxTest(Soak.Share(2000, 500_000)));

    [Theory]
    [InlineData("nonsense")]
    [InlineData("FROM")]
    [InlineData("FROM cpu; DROP DATABASE db")]
    [InlineData("FROM cpu WHERE load > 5")]
    [InlineData("FROM cpu WHERE time > 5")]
    [InlineData("FROM db..cpu")]
    public void What_names_no_series_is_refused(string text) => Assert.Null(SeriesSelector.TryParse(text));

    /// <summary>Without parentheses: folding takes them away, so the text has to put them where they are needed.</summary>
    private static Expression.Binary Condition(Prng random, int depth)
    {
        if (depth > 0 && random.Chance(0.7))
        {
            return new Expression.Binary(random.Chance(0.5) ? Operator.And : Operator.Or, Condition(random, depth - 1), Condition(random, depth - 1));
        }

        var tag = new Expression.Reference(Any(random), random.Chance(0.2) ? DataType.Tag : DataType.Unknown);
        if (random.Chance(0.3))
        {
            var pattern = Pick(random, "a/b", "^x$", "\\/", "[ab]\\.c", "(?:y|z)");
            var compiled = Expression.Pattern.Compile(pattern, new(), allowsDotNet: false, out _)!;
            return new Expression.Binary(random.Chance(0.5) ? Operator.Matches : Operator.MatchesNot, tag, compiled);
        }

        var (op, text) = (random.Chance(0.5) ? Operator.Equal : Operator.NotEqual, new Expression.Text(Any(random)));
        return random.Chance(0.8) ? new Expression.Binary(op, tag, text) : new Expression.Binary(op, text, tag);
    }

    private static string Any(Prng random) => string.Concat(Enumerable.Range(0, random.Below(4)).Select(_ => Pick(random, "host", "or", "select", "'", "\"", "\\", "\n", " ", "/", "é", "--", "1")));

    private static string Pick(Prng random, params string[] texts) => texts[random.Below(texts.Length)];

    [Theory]
    [InlineData("FROM m", "m|host=a m|host=b m|")]
    [InlineData("FROM /^[mn]$/ WHERE host = 'a'", "m|host=a n|host=a")]
    [InlineData("WHERE host = ''", "m|")]
    [InlineData("FROM m WHERE host != 'a' AND (host = 'b' OR dc = 'x')", "m|host=b")]
    public void It_means_the_series_that_the_statement_means(string text, string dropped)
    {
        using var world = SeriesWorld.Open();
        world.Write("m,host=a f=1 1", "m,host=b f=1 1", "m f=1 1", "n,host=a f=1 1");
        using var before = world.Store.Read();
        var all = SeriesWorld.AllSeries(before);
        world.Change(new StoreChange.DropSeries(SeriesWorld.Database, SeriesSelector.TryParse(text)!));
        using var after = world.Store.Read();
        var gone = all.Except(SeriesWorld.AllSeries(after)).Select(series => $"{series.Measurement.Name}|{string.Join(',', series.Tags.Select(tag => $"{tag.Key}={tag.Value}"))}");

        Assert.Equal(dropped.Split(' ').Order(), gone.Order());
    }
}
