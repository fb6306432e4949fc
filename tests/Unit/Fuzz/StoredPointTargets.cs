using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries;
using Trefoil.Unit.TimeSeries.Store;

namespace Trefoil.Unit.Fuzz;

/// <summary>The stored forms of points: records of the log, sealed blocks and hints.</summary>
internal static class StoredPointTargets
{
    private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 1);
    private static readonly TimeSeriesOptions Options = SeriesWorld.Small with { KeepsPlacement = true };
    private static readonly string[] Points = ["m,h=a f=1.5,n=2i,s=text,b=true 10", "m,h=b f=0.1234567891 20"];

    /// <summary>A record that drops two series, both of them number 1.</summary>
    private static readonly byte[] DropTwice = [5, 2, 1, 0];

    /// <summary>Records that are replayed into a store, which is then read and sealed.</summary>
    public static FuzzTarget Records() => new(input =>
    {
        using var ordered = new MemoryOrderedStore();
        if (TimeSeriesStore.Open(
            LogTargets.DiskWith(input), "wal", ordered, Options, new FakePointHost()) is StoreOpenResult.Opened opened)
        {
            using var store = opened.Store;
            using var reader = store.Read();
            Scan(reader, long.MinValue, long.MaxValue, descending: false);
            (store.CanSeal ? store.BeginSeal() : null)?.Run();
        }
    })
    {
        Examples =
        [
            .. from log in new[] { null, Placement }.Select(LogOfWrite)
               from change in FuzzTarget.FromGolden("TimeSeries", "log-records").Skip(1).Append(DropTwice)
               select LogTargets.Join([.. log, RecordOf(change), log[^1]]),
        ],
    };

    /// <summary>The first byte chooses a block of a store, and the rest replaces it. Then everything is read.</summary>
    public static FuzzTarget Blocks()
    {
        var world = SeriesWorld.Open(Placement);
        world.Host.MayMigrate = false; // so that the key of a block begins with its table
        world.Merge(5, [.. Points, .. Enumerable.Range(30, 40).Select(n => $"m,h=a f={1.0 / n},n={n * n}i {n}")]);
        world.Merge(7, "m,h=a s=more 35");
        world.Seal();
        var blocks = new List<(byte[] Key, byte[] Value)>();
        using (var cursor = world.Ordered.Scan([0], [0xff]))
        {
            while (cursor.MoveNext())
            {
                if (cursor.Key[0] is (byte)'B' or (byte)'V')
                {
                    blocks.Add((cursor.Key.ToArray(), StoredBlock.WithoutChecksum(cursor.Value).ToArray()));
                }
            }
        }

        return new(input =>
        {
            var (key, original) = blocks[input.FirstOrDefault() % blocks.Count];
            Put(world.Ordered, key, input.AsSpan(Math.Min(1, input.Length)));
            ReadAll(world.Store);
            Put(world.Ordered, key, original);
        })
        { Examples = [.. blocks.Select((block, i) => (byte[])[(byte)i, .. block.Value])] };
    }

    /// <summary>A hint whose target was removed, so that it is divided among the owners.</summary>
    public static FuzzTarget Hints()
    {
        using var world = new SeriesWorld();
        var router = OneNode.Map(new NodeId(0, 1), new NodeEndpoints("a"));
        var routes = new PointHintRoutes(() => router, _ => true);
        return new(input => _ = (routes.IsReadable(input), routes.ToOwners(new HintBatch(default, [input], 0))))
        {
            Examples = [PointMessages.Write("db", "autogen", 5, world.Batch(Points)).ToByteArray()],
        };
    }

    /// <summary>The records of a new database and one write.</summary>
    public static List<byte[]> LogOfWrite(ShardPlacement? placement)
    {
        using var world = SeriesWorld.Open(placement);
        world.Write(Points);
        var records = new List<byte[]>();
        Wal.Open(world.Disk.Clone(), SeriesWorld.LogDirectory, new(), (_, _, record) => records.Add(record.ToArray()));
        return records;
    }

    /// <summary>The record of one change to the catalog.</summary>
    public static byte[] RecordOf(byte[] change)
    {
        var time = new ByteWriter();
        default(HybridTime).Write(time);
        return [2, .. time.Written, 1, .. LogTargets.Join([change])];
    }

    public static void Put(MemoryOrderedStore ordered, byte[] key, ReadOnlySpan<byte> block)
    {
        var (value, batch) = (new ByteWriter(), new OrderedBatch());
        value.Raw(block);
        StoredBlock.Close(value, key);
        batch.Put(key, value.Written);
        ordered.Write(batch);
    }

    private static void Scan(StoreReader reader, long fromNs, long toNs, bool descending)
    {
        foreach (var series in SeriesWorld.AllSeries(reader))
        {
            foreach (var field in series.Measurement.Fields)
            {
                using var cursor = reader.Open(series, field, fromNs, toNs, descending);
                while (cursor.MoveNext())
                {
                    _ = cursor.Times[^1];
                    _ = field.Type == FieldType.Text ? cursor.Text(0).Length : cursor.Summary.Count;
                }
            }
        }
    }

    private static void ReadAll(TimeSeriesStore store)
    {
        using var reader = store.Read();
        Action[] reads =
        [
            () => Scan(reader, long.MinValue, long.MaxValue, descending: false),
            () => Scan(reader, 15, 50, descending: true),
            () => store.DigestSlices(0, 0, through: 6),
        ];
        foreach (var read in reads)
        {
            try
            {
                read();
            }
            catch (OrderedStoreFailure failure) when (failure.IsCorruption)
            {
                // The refusal of a damaged block.
            }
        }
    }
}
