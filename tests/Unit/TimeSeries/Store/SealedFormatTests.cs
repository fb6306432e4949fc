using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>What is on disk stays readable for ever, and is never taken for what it is not.</summary>
public class SealedFormatTests
{
    [Fact]
    public void Everything_in_the_ordered_store_has_the_bytes_that_it_always_had()
    {
        using var world = Fill(null);
        Check(world, "ordered-store");
    }

    [Fact]
    public void So_it_has_in_a_cluster_with_shards_and_versions()
    {
        using var world = Fill(new ShardPlacement(new ShardingStrategy.ByTime(100), 4));
        world.Merge(5 << 16, "m,host=a i=7i 30", "m,host=b f=1,g=2 30");
        world.Merge(7 << 16, "m,host=b f=3 30");
        world.Seal();
        Check(world, "ordered-store-cluster");
    }

    [Fact]
    public void From_level_6_small_groups_keep_their_versions_with_their_times()
    {
        using var world = Fill(new ShardPlacement(new ShardingStrategy.ByTime(100), 4), inlinesVersions: true);
        world.Merge(7 << 16, "m,host=b f=3 30");
        world.Seal();

        Check(world, "ordered-store-inline-versions");
        Assert.Equal(0, world.KeysBetween([BlockKeys.VersionTable], [BlockKeys.VersionTable + 1]));
    }

    [Fact]
    public void Groups_of_level_5_keep_their_versions_when_level_6_rewrites_them()
    {
        using SeriesWorld plain = Play(raises: false), raised = Play(raises: true);

        Assert.Equal(plain.Digest(0), raised.Digest(0));
        Assert.Equal(plain.Digest(0, through: 5 << 16), raised.Digest(0, through: 5 << 16));
        Assert.Equal(plain.Read("m", "f"), raised.Read("m", "f"));
        Assert.Equal((3, 2), (VersionKeys(plain), VersionKeys(raised))); // Those of the large and the untouched group stay.
        Assert.Equal(((byte)2, CatalogTables.Format), (FormatOf(plain), FormatOf(raised)));

        static int VersionKeys(SeriesWorld world) => world.KeysBetween([BlockKeys.VersionTable], [BlockKeys.VersionTable + 1]);

        static byte FormatOf(SeriesWorld world) => Pairs(world.Ordered).Single(pair => pair.Key is [(byte)'A']).Value[0];

        static SeriesWorld Play(bool raises)
        {
            var world = SeriesWorld.Open(OneNode.Placement);
            (world.Host.MayMigrate, world.Host.MayInlineVersions) = (false, false);
            world.Merge(5 << 16, "m,host=small f=1 10", "m,host=untouched f=2 10");
            world.Seal();
            world.Host.MayInlineVersions = raises;
            world.Merge(7 << 16, "m,host=small f=3 20");
            world.Merge(8 << 16, [.. Enumerable.Range(0, VersionBlock.MaxInlineRows + 1).Select(i => $"m,host=large f={i} {i}")]);
            world.Seal();
            world.Restart();
            world.Merge(6 << 16, "m,host=small f=4 10", "m,host=small f=5 20"); // It beats only the first of the two.
            world.Seal();
            world.Restart();
            Assert.Contains("10=4 20=3", world.Read("m", "f"), StringComparison.Ordinal);
            return world;
        }
    }

    private static void Check(SeriesWorld world, string golden)
    {
        var text = new StringBuilder();
        foreach (var (key, value) in Pairs(world.Ordered))
        {
            text.AppendLine($"{Convert.ToHexString(key)} {Convert.ToHexString(value)}");
        }

        Golden.Check("TimeSeries", golden, text.ToString());
    }

    [Fact]
    public void Records_of_the_log_have_the_bytes_that_they_always_had()
    {
        using var world = SeriesWorld.Open();
        var batch = world.Batch("m,host=a f=1.5,s=x 10", "m,host=a f=2.5,s=yy 20", "m,host=b f=3 30");
        var text = new StringBuilder($"points {Convert.ToHexString(batch.Bytes)}\n");
        CatalogRecord[] records =
        [
            new CatalogRecord.KeepDatabase("db"), new CatalogRecord.DropDatabase("db"),
            new CatalogRecord.KeepPolicy("db", 3, new RetentionPolicy("week", RetentionPolicy.WeekNs), IsDefault: true), new CatalogRecord.DropPolicy(3),
            new CatalogRecord.DropSeries([1, 2, 300]), new CatalogRecord.DeletePoints([7], -5, 5), new CatalogRecord.Expire(3, 1000),
            new CatalogRecord.Place(null), new CatalogRecord.Place(new ShardPlacement(new ShardingStrategy.BySeries(), 16)),
            new CatalogRecord.Place(new ShardPlacement(new ShardingStrategy.Composite(3_600_000_000_000), 65_536)),
            new CatalogRecord.Agree(new SchemaRecord.KeepDatabase("db", SeriesWorld.At(1))), new CatalogRecord.PreferPolicy("db", 3),
            new CatalogRecord.KeepField(3, "m", "f", FieldType.Integer), new CatalogRecord.ForgetFields(3, "m"),
        ];
        foreach (var record in records)
        {
            var writer = new ByteWriter();
            record.Write(writer);
            text.AppendLine($"{record.GetType().Name} {Convert.ToHexString(writer.Written)}");
            var reader = new ByteReader(writer.Written);
            Assert.Equivalent(record, CatalogRecord.TryRead(ref reader), strict: true);
        }

        Golden.Check("TimeSeries", "log-records", text.ToString());
    }

    [Theory]
    [InlineData("cpu", "", 14817300419388271827)]
    [InlineData("cpu", "host=a", 17854888485693229453)]
    [InlineData("cpu", "host=server-01,region=eu-west", 15350828818694932076)]
    public void A_series_has_the_id_that_it_always_had(string measurement, string tags, ulong id)
    {
        var writer = new SeriesKeyWriter();
        writer.Begin(Encoding.UTF8.GetBytes(measurement));
        foreach (var tag in tags.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            writer.Tag(Encoding.UTF8.GetBytes(tag.Split('=')[0]), Encoding.UTF8.GetBytes(tag.Split('=')[1]));
        }

        Assert.Equal(SeriesKeyProblem.None, writer.Complete());
        Assert.Equal(id, SeriesKey.IdOf(writer.Key));
    }

    [Fact]
    public void A_flipped_bit_in_any_block_is_found_and_never_read()
    {
        using var world = Fill(new ShardPlacement(new ShardingStrategy.BySeries(), 1));
        var (random, batch) = (new Prng(1), new OrderedBatch());
        foreach (var (key, value) in Pairs(world.Ordered).Where(pair => pair.Key[0] is (byte)'B' or (byte)'V'))
        {
            for (var i = 0; i < 20; i++)
            {
                var damaged = value.ToArray();
                damaged[random.Below(damaged.Length)] ^= (byte)(1 << random.Below(8));
                Put(key, damaged);
                Assert.True(Assert.Throws<OrderedStoreFailure>(Read).IsCorruption);
            }

            Put(key, value);
        }

        Read();

        void Read()
        {
            using var reader = world.Store.Read();
            SeriesWorld.Show(reader);
            using var shard = world.Store.ReadShard(0);
            shard.DigestSeries(long.MinValue, long.MaxValue, ulong.MaxValue); // looks at versions
        }

        void Put(byte[] key, byte[] value)
        {
            batch.Clear();
            batch.Put(key, value);
            world.Ordered.Write(batch);
        }
    }

    /// <summary>Blocks with and without summaries, with gaps, of every type. They are not in partitions yet.</summary>
    private static SeriesWorld Fill(ShardPlacement? placement, bool inlinesVersions = false)
    {
        var world = SeriesWorld.Open(placement);
        world.Host.MayMigrate = false;
        world.Host.MayInlineVersions = inlinesVersions;
        world.Write([.. Enumerable.Range(0, 40).Select(i => $"m,host=a f={i / 4.0},i={i * i}i,u={i}u,b={(i % 3 == 0 ? "true" : "false")},s=text{i % 3} {i * 10}")]);
        world.Write("m,host=b f=1.5 10", "m,host=b f=2.5,g=0.3333333333333333 20", "n s=x -5");
        world.Seal();
        return world;
    }

    private static List<(byte[] Key, byte[] Value)> Pairs(MemoryOrderedStore store)
    {
        var pairs = new List<(byte[] Key, byte[] Value)>();
        using var cursor = store.Scan(default, default);
        while (cursor.MoveNext())
        {
            pairs.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
        }

        return pairs;
    }
}
