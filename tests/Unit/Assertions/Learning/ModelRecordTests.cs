using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Unit.Assertions.Store;
using Trefoil.Unit.Assertions.Sync;
using Trefoil.Wire.Grpc;
using Xunit;
using static Trefoil.Unit.Assertions.Learning.ModelSamples;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Learning;

public sealed class ModelRecordTests
{
    private static readonly MetaRange Map = SyncWorld.Map(1, 1);

    [Fact]
    public void Stores_that_got_any_versions_in_any_order_end_with_the_highest_after_repair_and_a_crash()
    {
        Record.Learned[] winners = [Of("", 1), Of("a", 2, ms: 6, agents: 3), Of("b", 3, ms: 1)];
        Record[] all =
        [
            .. winners, Of("a", 1, ms: 9), Of("a", 2, ms: 5), Of("a", 2, ms: 6, agents: 2), Of("b", 2, agents: 0),
            Of("gone", 1), Of("gone", 2, agents: 0),
        ];
        for (var seed = 0ul; seed < 20; seed++)
        {
            var random = new Prng(seed);
            using StoreWorld here = StoreWorld.Open(), there = StoreWorld.Open();
            here.Store.Follow(Map); // One tree follows commits, the other is built by a scan.
            foreach (var record in all.OrderBy(_ => random.Next()))
            {
                (random.Below(2) == 0 ? here : there).Post(record);
            }

            there.Store.Follow(Map);
            Assert.True(SyncWorld.Sync(here.Store, there.Store, Map));
            here.Store.Flush();
            foreach (var world in (StoreWorld[])[here, there])
            {
                Assert.Equal(winners, ModelsOf(world.Store));
                world.Crash(random, CrashMode.LoseAll);
                world.Start();
                Assert.Equal(winners, ModelsOf(world.Store));
                Assert.Equal(4, world.Store.Counts.Records);
            }
        }
    }

    [Fact]
    public void Large_models_are_repaired_in_messages_that_gRPC_takes()
    {
        using StoreWorld here = StoreWorld.Open(), there = StoreWorld.Open();
        var large = Of("", agents: 10_000).Body;
        there.Post([.. Enumerable.Range(0, 10).Select(n => new Record.Learned($"p{n}", 1, default, large))]);
        here.Store.Follow(Map);
        there.Store.Follow(Map);

        var session = new SyncSession(SyncWorld.Sets(Map).First());
        while (session.Next() is { } step)
        {
            var answer = (step.Side == SyncSide.Local ? here : there).Store.Answer(step.Request);
            Assert.InRange(answer is SyncAnswer.Fetched page ? SyncLimits.SizeOf(page.Records) : 0, 0, GrpcFrame.MaxMessageBytes - 1024);
            session.Handle(answer);
        }

        Assert.Equal(ModelsOf(there.Store), ModelsOf(here.Store));
    }

    [Theory]
    [InlineData("a", "a")]
    [InlineData("a/x", "a/")]
    [InlineData("a/b", "a/b")]
    [InlineData("a/b/c", "a/b")]
    [InlineData("a/bc", "a/")]
    [InlineData("ab", "")]
    [InlineData("fda://a", "fda://")]
    public void A_subject_has_the_model_of_its_longest_prefix_which_is_decoded_once(string subject, string prefix)
    {
        var catalog = ModelCatalog.Empty.With("a/b,,a,fda://,a/,a/b/c".Split(',').Select(each => Of(each)))
            .With([Of("a/b/c", 2, agents: 0)]);

        var model = catalog.For(ConceptPath.Of(subject));

        Assert.Equal(prefix, model!.Prefix.ToString());
        Assert.Same(model, catalog.With([Of("other")]).For(ConceptPath.Of(subject)));
    }

    [Fact]
    public void A_full_catalog_has_room_only_for_a_new_version()
    {
        var catalog = ModelCatalog.Empty.With(Enumerable.Range(0, ModelCatalog.MaxModels).Select(n => Of($"p{n}")));

        Assert.Equal((true, false, false), (catalog.HasRoom("p1", 9), catalog.HasRoom("q", 9), catalog.HasRoom("p1", ModelCatalog.MaxBytes)));
    }

    [Fact]
    public void A_record_with_another_id_a_cut_model_or_a_version_out_of_range_is_refused()
    {
        var bytes = RecordCodec.Encode(Of("a"));
        Assert.Equal(Of("a"), RecordCodec.TryRead(bytes));
        Assert.Null(RecordCodec.TryRead(RecordCodec.Encode(Of("a", version: 0))));
        Assert.NotNull(RecordRules.Check(Of("a", version: long.MaxValue - 1)));
        Assert.NotNull(RecordRules.Check(RecordCodec.TryRead(bytes.AsMemory(..^1))!));
        bytes[0] ^= 1;
        Assert.Null(RecordCodec.TryRead(bytes));
    }

    private static Record.Learned[] ModelsOf(AssertionStore store) => [.. store.Models.All.Select(entry => entry.Record)];
}
