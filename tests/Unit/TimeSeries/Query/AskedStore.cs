using System.Globalization;
using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>A store in memory with a database "g", and an engine over it.</summary>
internal sealed class AskedStore : IDisposable
{
    private readonly TimeSeriesStore _store;

    public AskedStore(QueryLimits? limits = null, TimeProvider? clock = null, ShardPlacement? placement = null, Func<TimeSeriesStore, Gatherer>? cluster = null)
    {
        var options = new TimeSeriesOptions { Placement = placement };
        _store = Assert.IsType<StoreOpenResult.Opened>(TimeSeriesStore.Open(
            new MemoryDisk(), "wal/ts", new MemoryOrderedStore(), options, new FakePointHost())).Store;
        Engine = new QueryEngine(
            _store, Change, new FakePointHost(), limits ?? new QueryLimits(), clock ?? TimeProvider.System,
            cluster?.Invoke(_store) ?? OneNode.Links(clock ?? TimeProvider.System).Gatherer);
        Parts = new PartAnswers(_store, limits ?? new QueryLimits(), () => HasCaughtUp) { Running = Engine.Running };
        Change(new StoreChange.CreateDatabase("g"));
    }

    public QueryEngine Engine { get; }

    public TimeSeriesStore Store => _store;

    public bool HasCaughtUp { get; set; } = true;

    /// <summary>What this store has of an answer.</summary>
    public PartAnswers Parts { get; }

    /// <summary>The shard that a line is in.</summary>
    public static int ShardOf(string line, ShardPlacement placement)
    {
        var parts = line.Split(' ');
        var series = new SeriesKeyWriter();
        Begin(series, parts[0]);
        return placement.ShardOf(
            Hash64.Of(SeriesKey.MeasurementOf(series.Key)), SeriesKey.IdOf(series.Key), long.Parse(parts[2], CultureInfo.InvariantCulture));
    }

    /// <summary>Writes lines of line protocol without escapes.</summary>
    public void Write(IEnumerable<string> lines)
    {
        var batch = new PointBatch();
        foreach (var line in lines)
        {
            var parts = line.Split(' ');
            if (!batch.Begin(Encoding.UTF8.GetBytes(parts[0])))
            {
                Begin(batch.Series, parts[0]);
            }

            foreach (var field in parts[1].Split(',').Select(field => field.Split('=')))
            {
                Add(batch, Encoding.UTF8.GetBytes(field[0]), field[1]);
            }

            batch.End(long.Parse(parts[2], CultureInfo.InvariantCulture));
        }

        Assert.IsType<WriteResult.Stored>(_store.Stage("g", "", batch, default));
        _store.Commit();
    }

    /// <summary>The answer as lines: a head for each series, its rows, errors. Numbers have ten digits, for sums depend on their order; or all.</summary>
    public IReadOnlyList<string> Ask(string query, bool exactly = false) => Lines(Results(query), exactly);

    public static List<string> Lines(IEnumerable<QueryResult> results, bool exactly)
    {
        var lines = new List<string>();
        foreach (var result in results)
        {
            foreach (var series in result.Series)
            {
                lines.Add($"{series.Name}{{{string.Join(',', series.Tags.Select(tag => $"{tag.Key}={tag.Value}"))}}} {string.Join(' ', series.Columns)}");
                for (var i = 0; i < series.Count; i++)
                {
                    lines.Add(string.Join(' ', series[i].ToArray().Select(cell => exactly ? cell.ToString() : Show(cell))));
                }
            }

            lines.AddRange(result.Error is null ? [] : [$"error: {result.Error}"]);
        }

        return lines;
    }

    public List<QueryResult> Results(string query, int chunkRows = 0) =>
        Engine.RunAsync(Parse(query), new QueryRequest { Database = "g", ChunkRows = chunkRows, Text = query }).ToBlockingEnumerable().ToList();

    public static IReadOnlyList<Statement> Parse(string query) => Assert.IsType<ParsedQuery.Parsed>(ParsedQuery.Parse(query)).Statements;

    public void Dispose() => _store.Dispose();

    private static void Begin(SeriesKeyWriter series, string text)
    {
        var names = text.Split(',');
        series.Begin(Encoding.UTF8.GetBytes(names[0]));
        foreach (var tag in names[1..].Select(tag => tag.Split('=')))
        {
            series.Tag(Encoding.UTF8.GetBytes(tag[0]), Encoding.UTF8.GetBytes(tag[1]));
        }

        Assert.Equal(SeriesKeyProblem.None, series.Complete());
    }

    private static void Add(PointBatch batch, byte[] name, string value)
    {
        if (value[0] == '"')
        {
            batch.Text(name, Encoding.UTF8.GetBytes(value.Trim('"')));
        }
        else if (value is "true" or "false")
        {
            batch.Boolean(name, value == "true");
        }
        else if (value[^1] == 'i')
        {
            batch.Integer(name, long.Parse(value[..^1], CultureInfo.InvariantCulture));
        }
        else
        {
            batch.Float(name, double.Parse(value, CultureInfo.InvariantCulture));
        }
    }

    private static string Show(Cell cell) => cell.Kind == CellKind.Float ? cell.Float.ToString("G10", CultureInfo.InvariantCulture) : cell.ToString();

    private Task<ChangeResult> Change(StoreChange change)
    {
        var result = _store.Stage(change, default);
        _store.Commit();
        return Task.FromResult(result);
    }
}
