using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Store;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Sharding;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;
using ClaimsOpened = Trefoil.Assertions.Store.StoreOpenResult;
using PointsOpened = Trefoil.TimeSeries.Store.StoreOpenResult;

namespace Trefoil.Unit.Fuzz;

/// <summary>Records with a correct checksum and a content that no writer makes are refused.</summary>
public sealed class MalformedRecordTests
{
    [Fact]
    public void A_hint_without_its_time()
    {
        var opened = HintStore.Open(LogTargets.HintDiskWith([3, 1, 2, 3]), "wal", new(), () => true, new Prng(1));

        Assert.Contains("without a time", Assert.IsType<HintOpenResult.Refused>(opened).Refusal);
    }

    [Fact]
    public void A_hint_that_holds_no_points_goes_to_no_owner()
    {
        var routes = new PointHintRoutes(() => OneNode.Map(new NodeId(0, 1), new NodeEndpoints("a")), _ => true);

        Assert.Empty(routes.ToOwners(new HintBatch(default, [new byte[3]], 0))!);
    }

    [Fact]
    public void A_claim_whose_body_is_not_canonical()
    {
        var claim = new Trefoil.Assertions.Records.Record.Claim(default, default, new byte[] { 1, 9 });
        var disk = LogTargets.DiskWith(LogTargets.Join([[1, .. Trefoil.Assertions.Records.RecordCodec.Encode(claim)]]));

        Assert.IsType<ClaimsOpened.Refused>(AssertionStore.Open(disk, "wal", new MemoryOrderedStore(), new()));
    }

    [Theory]
    [InlineData("h", 0)]
    [InlineData("k", -1)]
    [InlineData("k", int.MaxValue)]
    public void A_range_written_to_a_hash_or_outside_any_string(string key, int offset)
    {
        var keys = new Keyspace();
        Assert.True(keys.Apply(1, KeyTargets.Effect(EffectKind.SetField, "h", "f", "v")));

        Assert.False(keys.Apply(2, KeyTargets.Effect(EffectKind.WriteRange, key, offset, "text")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_batch_of_points_that_is_cut_short_or_an_agreement_outside_a_cluster(bool isCut)
    {
        var records = StoredPointTargets.LogOfWrite(placement: null);
        var agreement = FuzzTarget.FromGolden("TimeSeries", "log-records").First(change => change[0] == 9);
        var disk = LogTargets.DiskWith(
            LogTargets.Join([.. records, isCut ? records[^1][..^3] : StoredPointTargets.RecordOf(agreement)]));

        Assert.IsType<PointsOpened.Refused>(TimeSeriesStore.Open(
            disk, "wal", new MemoryOrderedStore(), new(), new FakePointHost()));
    }

    [Theory]
    [InlineData("f", "010202010201000000")] // a value in row -1
    [InlineData("f", "000301000000")] // three values in two rows
    [InlineData("s", "000201007E00")] // integers for texts
    public void A_block_that_does_not_fit_its_group(string field, string block)
    {
        using var world = SeriesWorld.Open();
        world.Host.MayMigrate = false; // so that the key of a block has no partition
        world.Write("m f=1.5,s=text 10", "m f=2.5,s=text 20");
        world.Seal();
        var key = new byte[BlockKeys.Size];
        BlockKeys.Write(key, 1, field == "f" ? 1 : 2, 10);

        StoredPointTargets.Put(world.Ordered, key, Convert.FromHexString(block));

        Assert.True(Assert.Throws<OrderedStoreFailure>(() => world.Read("m", field)).IsCorruption);
    }

    [Fact]
    public void News_of_ranges_with_half_a_surrogate_pair() =>
        Assert.Empty(RangeNews.Read("""{"ranges":"\ude00"}"""u8.ToArray(), default));

    [Fact]
    public void An_answer_to_the_command_line_with_half_a_surrogate_pair() =>
        Assert.Null(Trefoil.Cli.Assert.Problem.Read("""{"code":"a","detail":"\ude00"}"""u8.ToArray()));
}
