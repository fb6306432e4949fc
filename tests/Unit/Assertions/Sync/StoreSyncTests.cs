using FsCheck;
using FsCheck.Fluent;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Assertions.Store;
using Trefoil.Unit.Testing;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>Two nodes that missed some of each other's records have the same ones afterwards.</summary>
public class StoreSyncTests
{
    private static readonly MetaRange Map = SyncWorld.Map(2, 1, "a/b");

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Two_stores_become_equal_whatever_each_of_them_missed() => Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
    {
        var random = new Prng(seed);
        using var here = StoreWorld.Open();
        using var there = StoreWorld.Open();
        here.Store.Follow(Map);
        there.Store.Follow(Map);
        var (history, all) = (new RecordHistory(random), new RecordModel());
        for (var i = 0; i < 60; i++)
        {
            var record = history.Next();
            if (record is Record.Signature)
            {
                continue; // those of the history are none, and are refused
            }

            all.Add(record);
            var side = random.Below(3);
            _ = side == 1 ? default : here.Store.Stage(record);
            _ = side == 0 ? default : there.Store.Stage(record);
        }

        here.Store.Commit();
        there.Store.Commit();

        // A redaction or a claim that acts waited for moves records between the sets: what that brings to light is for the next round.
        var rounds = 1;
        for (; !SyncWorld.Sync(here.Store, there.Store, Map); rounds++)
        {
            Assert.InRange(rounds, 1, 4);
        }

        // Acts on claims that neither of them knows stay where they are: they change no answer.
        var known = all.Ordered.OfType<Record.Claim>().Select(claim => claim.Id).ToList();
        Assert.Equal(known.SelectMany(id => all.Ordered.Where(record => record.Id == id)), Records(here.Store, known));
        Assert.Equal(Records(here.Store, known), Records(there.Store, known));
        return true;
    }).Check(Seeded.Config.WithMaxTest(Soak.Times(100, 10_000)));

    [Fact]
    public void A_set_is_answered_for_at_its_generation_and_once_it_is_counted()
    {
        using var world = StoreWorld.Open();
        world.Store.Ranges.Follow(Map);
        Assert.Equal("Range 1 is still being counted: try again.", Refusal(new SyncRequest.GetSubtree(new SetName(1, 1), 0, [0])));

        world.Store.Ranges.Build();
        Assert.Null(Refusal(new SyncRequest.GetSubtree(new SetName(1, 1), 0, [0])));
        Assert.Equal("There is no range 9 in the map of this node.", Refusal(new SyncRequest.FetchRecords(new SetName(9, 1), [default])));
        Assert.Equal(
            "Range 1 is at generation 1 here, and at 2 there: retry once both nodes have the same topology.",
            Refusal(new SyncRequest.GetSubtree(new SetName(1, 2), 0, [0])));
        Assert.Equal("There is no level 5: 0 to 4.", Refusal(new SyncRequest.GetSubtree(new SetName(1, 1), 5, [0])));
        Assert.Equal("Level 1 has 16 nodes.", Refusal(new SyncRequest.GetSubtree(new SetName(1, 1), 1, [16])));
        Assert.Equal("Ask for 1 to 1024 nodes.", Refusal(new SyncRequest.GetSubtree(new SetName(1, 1), 1, [])));

        string? Refusal(SyncRequest request) => (world.Store.Answer(request) as SyncAnswer.Refused)?.Reason;
    }

    [Fact]
    public void A_count_that_is_stopped_leaves_its_trees_to_the_next()
    {
        using var world = StoreWorld.Open();
        world.Post(Claim("a", "p", "v", 1));
        world.Store.Ranges.Follow(Map);

        Assert.Throws<OperationCanceledException>(() => world.Store.Ranges.BuildUntil(new CancellationToken(true)));

        Assert.True(world.Store.Ranges.IsWaiting);
        world.Store.Follow(Map);
        Assert.Equal(1, Map.Ranges.Sum(range => world.Store.Ranges.SizeOf(range.Id)!.Records));
    }

    [Fact]
    public void Of_received_records_the_bad_ones_are_named_and_the_good_ones_stored()
    {
        using var world = StoreWorld.Open();
        var (good, other) = (Claim("a", "p", "v", 1), Claim("a", "p", "w", 2));
        var forged = other with { Body = good.Body };

        var answer = (SyncAnswer.Stored)world.Store.Answer(
            new SyncRequest.StoreRecords(new SetName(1, 1), [RecordCodec.Encode(forged), RecordCodec.Encode(good), new byte[] { 1, 2 }, RecordCodec.Encode(good)]));

        Assert.Equal(1, answer.Changed);
        Assert.Equal(
            [$"Record 0, Assertion of {other.Id}: the content hashes to {good.Id}, not to {other.Id}.", "Record 2 has an unknown format."],
            answer.Errors);
        using var reader = world.Store.Read();
        Assert.Equal((true, false), (reader.Contains(good.Id), reader.Contains(other.Id)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(65)]
    [InlineData(301)]
    public async Task Every_signature_of_erased_claims_is_verified_although_threads_share_the_work(int count)
    {
        using var service = LoneService.Open(TimeProvider.System);
        var (seed, indexes) = (new byte[Ed25519.SeedSize], Enumerable.Range(0, count).ToList());
        var ids = indexes.ConvertAll(index => Claim("a", "p", $"{index}", 1).Id);
        var signatures = indexes.ConvertAll(index => new Record.Signature(
            ids[index], Ed25519.PublicKeyOf(seed), Ed25519.Sign(seed, IsForged(index) ? default : ids[index])));

        var answer = (SyncAnswer.Stored)await service.AnswerAsync(
            new SyncRequest.StoreRecords(RangeTrees.Bodiless, [.. signatures.Select(RecordCodec.Encode)]));

        var refused = answer.Errors.Select(error => error.Split(',')[0]);
        Assert.Equal(indexes.Where(IsForged).Select(index => $"Record {index}"), refused);
        using var reader = service.Read();
        Assert.Equal(indexes.Select(IsForged), signatures.Select(signature => reader.Find(signature.Key) is null));

        static bool IsForged(int index) => index % 4 == 0;
    }

    private static IEnumerable<Record> Records(AssertionStore store, IEnumerable<AssertionId> ids)
    {
        using var reader = store.Read();
        return [.. ids.SelectMany(reader.RecordsOf)];
    }
}
