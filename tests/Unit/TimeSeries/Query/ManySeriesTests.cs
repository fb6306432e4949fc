using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>What a query costs must follow its answer, not the number of series.</summary>
public sealed class ManySeriesTests
{
    private const int Count = WideMerge.MinSources + 4;

    [Fact]
    public void Tag_values_are_found_by_one_series_each()
    {
        using var store = new AskedStore(new QueryLimits { MaxSeries = 50 });
        store.Write(Enumerable.Range(0, 2000).Select(i => $"m,a=a{i % 100},b=b{i / 100} v=1 1"));
        using var reader = store.Store.Read();
        var measurement = reader.Find(reader.Find("g")!.Default!, "m")!.Value;
        (int Found, int Visited) Cost(TagPredicate? where, Func<SeriesExamples, List<Series>> ask)
        {
            var examples = new SeriesExamples(reader, measurement, where, hasPoint: null, default);
            return (ask(examples).Count, examples.Visited);
        }

        Assert.Equal((20, 20), Cost(null, examples => examples.OfValues(key => key == "b")));
        Assert.Equal((2, 2), Cost(null, examples => examples.OfKeys()));
        Assert.Equal((1, 1), Cost(null, examples => examples.OfMeasurement()));
        var narrow = new TagPredicate.Equal("b", "b7");
        Assert.Equal((1, 100), Cost(narrow, examples => examples.OfValues(key => key == "b")));
        Assert.Equal(21, store.Ask("SHOW TAG VALUES WITH KEY = b").Count);
        Assert.Equal(
            ["error: max-select-series limit exceeded: (100/50)"], store.Ask("SHOW TAG VALUES WITH KEY = a LIMIT 1"));
        Assert.Equal(["m{} key value", "b b7"], store.Ask("SHOW TAG VALUES WITH KEY = b WHERE b =~ /b7/"));
        Assert.Equal(["m{} tagKey", "a", "b"], store.Ask("SHOW TAG KEYS WHERE a != 'a0'"));
    }

    [Fact]
    public void Tag_values_from_the_index_follow_writes_and_drops()
    {
        using var store = new AskedStore();
        string Values(string end = "") => string.Join('|', store.Ask("SHOW TAG VALUES WITH KEY =~ /a|b/" + end));
        store.Write(["n,a=1 v=1 1", "m,b=y,c=z v=1 1", "m,a=x,b=y v=1 1", "m,b=w v=1 1", "o,c=1 v=1 1"]);
        Assert.Equal("m{} key value|a x|b w|b y|n{} key value|a 1", Values());
        store.Write(["m,b=x v=1 1"]);
        store.Ask("DROP SERIES WHERE b = 'w'");
        Assert.Equal("m{} key value|a x|b x|b y|n{} key value|a 1", Values());
        Assert.Equal(Values(), Values(" WHERE c != 'none'"));
        Assert.Equal("m{} key value|b x", Values(" LIMIT 1 OFFSET 1"));
        Assert.Equal("", Values(" OFFSET 3"));
    }

    [Fact]
    public void Keys_that_share_chunks_or_exceed_them_stay_whole()
    {
        using var store = new AskedStore();
        int[] lengths = [1, 500, 2, 1016, 1017, 60_000, 3, 4];
        string[] keys = [.. lengths.Select(length => $"m,k={new string('x', length)}")];
        store.Write(keys.Concat(keys).Select((key, time) => $"{key} v=1 {time}"));
        Assert.Equal(keys.Order(StringComparer.Ordinal), store.Ask("SHOW SERIES").Skip(1));
    }

    [Fact]
    public void Aggregates_of_very_many_series_do_not_depend_on_the_order_of_reading()
    {
        using var store = new AskedStore();
        store.Write(Enumerable.Range(0, Count).Select(i => $"m,h={Count - i} v={i % 7}i {i % 5}"));
        var sum = Enumerable.Range(0, Count).Sum(i => i % 7);
        Assert.Equal($"0 {Count} {sum} 6", store.Ask("SELECT count(v), sum(v), first(v) FROM m")[1]);
    }

    [Fact]
    public void Series_are_ordered_as_their_tags_are()
    {
        string[] values = ["a", "ab", "b", "é", "\ud7ff", "\U0001F600", "\U0001F601", "\ue000", "\uffee"];
        Tag[][] sets = [[], .. values.SelectMany(value => new Tag[][]
        {
            [new("k", value)], [new(value, "v")], [new("k", "a"), new("l", value)],
        })];
        Series Of(Tag[] tags) => new(default(Measurement), TagReader.KeyOf(tags));
        foreach (var (left, right) in sets.SelectMany(left => sets.Select(right => (left, right))))
        {
            Assert.Equal(Math.Sign(Series.CompareTags(left, right)), Math.Sign(Series.Compare(Of(left), Of(right))));
        }

        Assert.All(values, key => Assert.Equal(
            values.Select(other => other == key ? "v" : ""), values.Select(other => Of([new(key, "v")])[other])));
    }

    [Theory]
    [InlineData("", 0, int.MaxValue, false)]
    [InlineData(" ORDER BY time DESC", 0, int.MaxValue, true)]
    [InlineData(" LIMIT 5000 OFFSET 3", 3, 5000, false)]
    public void Rows_of_very_many_series_come_by_time_in_little_memory(string end, int skip, int take, bool descending)
    {
        // With a page for each series this needs more than 4 MiB. Here five rows of each wait at a time.
        using var store = new AskedStore(new QueryLimits { Memory = new QueryMemory(4 << 20) });
        var points = Enumerable.Range(0, Count).SelectMany(series => Enumerable.Range(0, series % 64 == 0 ? 15 : 2)
            .Select(step => (Series: series, Time: (7 * step) + (series % 10), HasText: step == series % 50))).ToList();
        store.Write(points.Select(point =>
            $"m,h={point.Series:D4}{(point.Series % 2 == 0 ? ",r=x" : "")} "
            + $"{(point.HasText ? "s=\"t\"" : $"v={point.Time}i")} {point.Time}"));

        var expected = points.OrderBy(point => descending ? -point.Time : point.Time).Skip(skip).Take(take)
            .Select(point => $"{point.Time} {point.Series:D4} {(point.Series % 2 == 0 ? "x" : "null")} "
                + (point.HasText ? "t null" : $"null {point.Time}"));
        Assert.Equal(expected, store.Ask("SELECT * FROM m" + end).Where(line => line != "m{} time h r s v"));
    }
}
