using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Finds a few series that stand for all that a condition holds for: SHOW needs no more.</summary>
/// <param name="reader">Says which series are there.</param>
/// <param name="measurement">Whose series.</param>
/// <param name="where">The condition; null means all series.</param>
/// <param name="hasPoint">A further condition that reads points, and is asked as seldom as possible.</param>
/// <param name="stop">The query is not wanted any more.</param>
internal sealed class SeriesExamples(
    StoreReader reader, Measurement measurement, TagPredicate? where, Func<Series, bool>? hasPoint,
    CancellationToken stop)
{
    private readonly TagIndex _index = reader.Finder.IndexOf(measurement);

    /// <summary>No series outside these times has a point that counts.</summary>
    public TimeBounds Times { get; init; } = TimeBounds.All;

    private SeriesList Hot => where?.Narrow(_index) ?? _index.All;

    private IEnumerable<Series> Cold => reader.Finder.Cold(measurement, where, Times);

    private IEnumerable<string> Keys => _index.Keys.Union(measurement.Cold.TagKeys.Keys);

    private bool IsUnconditional => where is null && hasPoint is null;

    /// <summary>Series that were looked at.</summary>
    public int Visited { get; private set; }

    /// <summary>One series, if there is any.</summary>
    public List<Series> OfMeasurement() => First(Hot) is { } series ? [series] : [.. Cold.Where(Counts).Take(1)];

    /// <summary>A series for each tag key.</summary>
    public List<Series> OfKeys() => IsUnconditional
        ? [.. Keys.SelectMany(key => FirstOfEach(key).Take(1))]
        : Walk(_ => true, byValue: false);

    /// <summary>A series for each value of some tag keys.</summary>
    public List<Series> OfValues(Func<string, bool> hasKey)
    {
        var found = IsUnconditional || (Hot == _index.All && !measurement.Cold.MayHave(Times))
            ? [.. Keys.Where(hasKey).SelectMany(FirstOfEach)]
            : Walk(hasKey, byValue: true);

        // A measurement without these keys still counts, with no values.
        return found.Count > 0 ? found : OfMeasurement();
    }

    private IEnumerable<Series> FirstOfEach(string key) =>
        _index.Values(key).Select(First).OfType<Series>()
            .Concat(IsUnconditional ? reader.Finder.ColdOfEach(measurement, key).Where(Visit) : []);

    private bool Counts(Series series) => Visit(series) && hasPoint?.Invoke(series) != false;

    private Series? First(SeriesList list)
    {
        foreach (var series in list)
        {
            if (Counts(series))
            {
                return series;
            }
        }

        return null;
    }

    /// <summary>One pass over the candidates, keeping those with a key or a value that none before had.</summary>
    private List<Series> Walk(Func<string, bool> hasKey, bool byValue)
    {
        var (keys, seen, found) = (new SpanTable(), new List<SpanTable?>(), new List<Series>());
        bool HasNews(Series series, bool remember)
        {
            var hasNews = found.Count == 0;
            for (var tags = new TagReader(series.Key); tags.MoveNext();)
            {
                var key = keys.Find(tags.Key);
                if (key < 0)
                {
                    key = keys.Add(tags.Key);
                    seen.Add(hasKey(Encoding.UTF8.GetString(tags.Key)) ? new SpanTable() : null);
                }

                var value = byValue ? tags.Value : [];
                if (seen[key] is { } values && values.Find(value) < 0)
                {
                    hasNews = true;
                    _ = remember ? values.Add(value) : 0;
                }
            }

            return hasNews;
        }

        foreach (var series in Hot.Concat(Cold))
        {
            if (Visit(series) && HasNews(series, remember: false) && hasPoint?.Invoke(series) != false)
            {
                HasNews(series, remember: true);
                found.Add(series);
            }
        }

        return found;
    }

    private bool Visit(Series series)
    {
        stop.ThrowIfCancellationRequested();
        Visited++;
        return series.Bounds.Overlaps(Times) && reader.Finder.Sees(series) && where?.Holds(series) != false;
    }
}
