using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>A store on a disk that can crash, and short ways to write into it and to read from it.</summary>
internal sealed class SeriesWorld : IDisposable
{
    public const string LogDirectory = "wal/ts";
    public const string Database = "db";

    /// <summary>Small, so that tests meet every boundary.</summary>
    public static readonly TimeSeriesOptions Small = new() { SegmentBytes = 2000, SealBytes = 1500, SealBatchBytes = 200, MaxSeriesPerDatabase = 50, MaxValuesPerTag = 20, MaxFieldsPerMeasurement = 10 };

    private readonly PointBatch _batch = new();
    private long _ms;

    public MemoryDisk Disk { get; } = new();

    public MemoryOrderedStore Ordered { get; } = new();

    /// <summary>Takes the place of <see cref="Ordered"/>.</summary>
    public IOrderedStore? Substitute { get; init; }

    public TimeSeriesStore Store { get; private set; } = null!;

    /// <summary>How the store is opened the next time.</summary>
    public TimeSeriesOptions Options { get; set; } = Small;

    public FakePointHost Host { get; } = new();

    /// <summary>The time at which seals end.</summary>
    public long SealMs { get; set; } = 1;

    /// <summary>A store with one database.</summary>
    public static SeriesWorld Open(ShardPlacement? placement = null)
    {
        var world = new SeriesWorld { Options = Small with { Placement = placement } };
        world.Start();
        world.Change(new StoreChange.CreateDatabase(Database));
        return world;
    }

    public void Start()
    {
        if (TryStart() is StoreOpenResult.Refused refused)
        {
            throw new InvalidOperationException(refused.ToString());
        }

        Store.Begin(At(1));
        Store.Commit();
    }

    public StoreOpenResult TryStart()
    {
        var result = TimeSeriesStore.Open(Disk, LogDirectory, Substitute ?? Ordered, Options, Host);
        Store = result is StoreOpenResult.Opened(var store, _) ? store : Store;
        return result;
    }

    /// <summary>What <see cref="BeginSeal"/> began; null if no seal is under way.</summary>
    public SealTask? Sealing { get; private set; }

    public void Restart(bool cleanly = false)
    {
        RunSeal();
        if (cleanly)
        {
            Store.Close();
        }
        else
        {
            Store.Dispose();
        }

        Start();
    }

    /// <summary>The process ends, and the machine too if the mode says so; the store is not opened again.</summary>
    public void Crash(Prng random, CrashMode mode)
    {
        Sealing = null;
        Disk.Crash(random, mode);
        Ordered.Crash();
    }

    /// <summary>Seals what is committed, if anything is.</summary>
    public void Seal()
    {
        RunSeal();
        BeginSeal();
        RunSeal();
    }

    public void BeginSeal() => Sealing = Store.CanSeal ? Store.BeginSeal() : null;

    /// <summary>Seals often enough for the series index to find bounds and to evict what is cold.</summary>
    public void Cool()
    {
        RunSeal();
        for (var seals = 0; seals < 2 || Store.WantsUpkeep(); seals++)
        {
            Sealing = Store.BeginUpkeep(At(SealMs));
            RunSeal();
        }
    }

    public void RunSeal()
    {
        if (Sealing is not null)
        {
            Sealing.Run();
            EndSeal();
        }
    }

    /// <summary>Ends the seal that has run.</summary>
    public void EndSeal()
    {
        Store.EndSeal(Sealing!, At(SealMs));
        Store.Commit();
        Sealing = null;
    }

    public void Stage(Operation operation)
    {
        switch (operation)
        {
            case Operation.Write write:
                Store.Stage(Database, "", Batch(write.Points), Now());
                break;
            case Operation.Delete or Operation.Drop:
                Store.Stage(ChangeOf(operation), Now());
                break;
        }
    }

    /// <summary>What a deletion asks of a store.</summary>
    public static StoreChange ChangeOf(Operation operation) => operation switch
    {
        Operation.Delete delete => new StoreChange.Delete(Database, SeriesSelector.Measurement(delete.Measurement), delete.From, delete.To),
        Operation.Drop drop => new StoreChange.DropMeasurement(Database, drop.Measurement),
        _ => throw new ArgumentException($"{operation} changes points only", nameof(operation)),
    };

    /// <summary>Everything that a reader sees in a range of time, as <see cref="PointModel.Show"/> has it.</summary>
    public static string Show(StoreReader reader, long from = long.MinValue, long to = long.MaxValue, bool descending = false) =>
        Show(reader, AllSeries(reader, new(from, to)), from, to, descending);

    public static List<Series> AllSeries(StoreReader reader, TimeBounds? times = null) =>
        [.. (reader.Find(Database)?.Default is { } policy ? reader.Measurements(policy) : [])
            .SelectMany(measurement => reader.Finder.Select(measurement, null, times ?? TimeBounds.All, null, default))];

    /// <summary>The same of series that were selected before.</summary>
    public static string Show(StoreReader reader, List<Series> selected, long from = long.MinValue, long to = long.MaxValue, bool descending = false)
    {
        var lines = new SortedDictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var series in selected)
        {
            var name = string.Join(',', series.Tags.Select(tag => $"{tag.Key}={tag.Value}").Prepend(series.Measurement.Name));
            foreach (var field in series.Measurement.Fields)
            {
                using var cursor = reader.Open(series, field, from, to, descending);
                var values = Values(cursor, descending);
                if (values.Count > 0 && !lines.TryAdd($"{name} {field.Name}: ", values))
                {
                    lines[$"{name} {field.Name}: "].AddRange(values); // of another shard
                }
            }
        }

        return string.Join('\n', lines.Select(line => line.Key + string.Join(' ', line.Value.OrderBy(value => long.Parse(value.Split('=')[0])))));
    }

    public int KeysBetween(byte[] from, byte[] to)
    {
        using var cursor = Ordered.Scan(from, to);
        return Enumerable.InfiniteSequence(0, 1).First(_ => !cursor.MoveNext());
    }

    /// <summary>Lets go of a store that was disposed, so that its memory is freed.</summary>
    public void Forget() => Store = null!;

    public void Dispose() => Store?.Dispose();

    public ChangeResult Change(StoreChange change)
    {
        var result = Store.Stage(change, Now());
        Store.Commit();
        return result;
    }

    /// <summary>Points as "cpu,host=a v=1.5,n=2i,s=text 10": names without escapes, numbers, true, false; anything else is a text.</summary>
    public WriteResult.Stored Write(params string[] points)
    {
        var result = (WriteResult.Stored)Store.Stage(Database, "", Batch(points), Now());
        Store.Commit();
        return result;
    }

    /// <summary>Merges a batch that was accepted somewhere at a version.</summary>
    public void Merge(ulong version, params string[] points)
    {
        Assert.Equal(points.Length, Assert.IsType<WriteResult.Stored>(Store.Merge(Database, "", Batch(points), version)).Written);
        Store.Commit();
    }

    /// <summary>What the windows of a shard come to.</summary>
    public SortedDictionary<long, ulong> Digest(int shard, ulong through = ulong.MaxValue) => Store.DigestWindows(shard, through, TestContext.Current.CancellationToken);

    public PointBatch Batch(params string[] points)
    {
        _batch.Clear();
        foreach (var point in points)
        {
            var parts = point.Split(' ');
            if (!_batch.Begin(Encoding.UTF8.GetBytes(parts[0])))
            {
                Name(parts[0].Split(','));
            }

            foreach (var field in parts[1].Split(','))
            {
                Add(field.Split('='));
            }

            _batch.End(long.Parse(parts[2]));
        }

        return _batch;
    }

    /// <summary>All values of a field, one line per series: "host=a: 10=1.5 20=2".</summary>
    public string Read(string measurement, string field, long from = long.MinValue, long to = long.MaxValue, bool descending = false)
    {
        using var reader = Store.Read();
        return Read(reader, measurement, field, from, to, descending);
    }

    public static string Read(StoreReader reader, string measurement, string field, long from = long.MinValue, long to = long.MaxValue, bool descending = false)
    {
        var lines = new List<string>();
        if (reader.Find(Database)?.Default is { } policy && reader.Find(policy, measurement) is { } found && found.Find(field) is { } column)
        {
            foreach (var series in reader.Select(found))
            {
                using var cursor = reader.Open(series, column, from, to, descending);
                var values = Values(cursor, descending).ToList();
                if (values.Count > 0)
                {
                    lines.Add($"{string.Join(',', series.Tags.Select(tag => $"{tag.Key}={tag.Value}"))}: {string.Join(' ', values)}");
                }
            }
        }

        return string.Join('\n', lines);
    }

    /// <summary>A clock gives no reading twice.</summary>
    private HybridTime Now() => At(++_ms);

    public static HybridTime At(long ms) => new(ms, 0, NodeId.None);

    private static List<string> Values(ColumnCursor cursor, bool descending)
    {
        var values = new List<string>();
        while (cursor.MoveNext())
        {
            Check(cursor);
            for (var i = 0; i < cursor.Count; i++)
            {
                var at = descending ? cursor.Count - 1 - i : i;
                values.Add($"{cursor.Times[at]}={Show(cursor, at)}");
            }
        }

        return values;
    }

    /// <summary>What a block says of itself before it is unpacked is what its values come to.</summary>
    private static void Check(ColumnCursor cursor)
    {
        var (count, first, last, summary) = (cursor.Count, cursor.FirstTimeNs, cursor.LastTimeNs, cursor.Summary);
        Assert.Equal((count, first, last), (cursor.Times.Length, cursor.Times[0], cursor.Times[^1]));
        if (cursor.Type != FieldType.Text)
        {
            Assert.Equal(BlockSummary.Of(cursor.Type, cursor.Times, cursor.Unsigned), summary);
        }
    }

    private static string Show(ColumnCursor cursor, int at) => cursor.Type switch
    {
        FieldType.Text => Encoding.UTF8.GetString(cursor.Text(at)),
        FieldType.Float => new FieldValue(FieldType.Float, BitConverter.DoubleToUInt64Bits(cursor.Floats[at])).ToString(),
        _ => new FieldValue(cursor.Type, cursor.Unsigned[at]).ToString(),
    };

    private void Name(string[] parts)
    {
        _batch.Series.Begin(Encoding.UTF8.GetBytes(parts[0]));
        foreach (var tag in parts[1..])
        {
            var (key, value) = (tag.Split('=')[0], tag.Split('=')[1]);
            _batch.Series.Tag(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        }

        if (_batch.Series.Complete() is not SeriesKeyProblem.None and var problem)
        {
            throw new InvalidOperationException(problem.ToString());
        }
    }

    private void Add(string[] field)
    {
        var (name, value) = (Encoding.UTF8.GetBytes(field[0]), field[1]);
        if (value is "true" or "false")
        {
            _batch.Boolean(name, value == "true");
        }
        else if (value[^1] == 'i' && long.TryParse(value[..^1], out var integer))
        {
            _batch.Integer(name, integer);
        }
        else if (value[^1] == 'u' && ulong.TryParse(value[..^1], out var unsigned))
        {
            _batch.Unsigned(name, unsigned);
        }
        else if (double.TryParse(value, out var number))
        {
            _batch.Float(name, number);
        }
        else
        {
            _batch.Text(name, Encoding.UTF8.GetBytes(value));
        }
    }
}
