using FsCheck;
using FsCheck.Fluent;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Store;

/// <summary>Random histories of records: the store holds what the merge laws say, and its indexes what follows from that.</summary>
public class StoreModelTests
{
    [Fact]
    public void A_store_holds_what_the_laws_of_records_say_in_whatever_order_they_come() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), Run).Check(Seeded.Config.WithMaxTest(200));

    private static bool Run(ulong seed)
    {
        var random = new Prng(seed);
        var history = new RecordHistory(random);
        var records = Enumerable.Range(0, 40).Select(_ => history.Next()).ToArray();
        var first = Fill(random, records);
        random.Shuffle(records.AsSpan());
        var second = Fill(random, records);

        Assert.Equal(first, second);
        return true;
    }

    /// <summary>Stores the records in commits of random size, with clean and unclean ends between, and gives all records back as bytes.</summary>
    private static string[] Fill(Prng random, Record[] records)
    {
        using var world = random.Chance(0.5) ? StoreWorld.Open() : StoreWorld.OpenPlain();
        var model = new RecordModel();
        foreach (var record in records)
        {
            var changed = model.Add(record);
            Assert.Equal(changed, world.Store.Stage(record) != RecordOutcome.Unchanged);
            switch (random.Below(12))
            {
                case < 4:
                    world.Store.Commit();
                    break;
                case 4:
                    world.Store.Close();
                    world.Start();
                    break;
                case 5:
                    world.Store.Commit();
                    world.Crash(random, (Trefoil.Storage.Files.CrashMode)random.Below(3));
                    world.Start();
                    break;
            }
        }

        world.Store.Commit();
        using var reader = world.Store.Read();
        StoreChecks.Matches(reader, model, world.Store.Counts);
        return [.. model.Ordered.Select(record => Convert.ToHexString(RecordCodec.Encode(record)))];
    }
}

/// <summary>Every table of the store against a model.</summary>
internal static class StoreChecks
{
    public static void Matches(AssertionReader reader, RecordModel model, StoreCounts counts)
    {
        Assert.Equal(model.Ordered, model.Ordered.Select(record => record.Id).Distinct().SelectMany(reader.RecordsOf));
        Assert.Equal(new StoreCounts(model.States.Count(), model.Ordered.Count(), model.Ordered.Count(record => record is Record.Redaction)), counts);

        var states = model.States.OrderBy(state => state, Comparer<ClaimState>.Create(ClaimState.Compare)).ToList();
        var keys = states.GroupBy(state => new ClaimKey(state.Assertion.Subject, state.Assertion.Predicate))
            .OrderBy(group => group.Key.Subject).ThenBy(group => group.Key.Predicate)
            .Select(group => $"{group.Key.Subject} {group.Key.Predicate}: {string.Join(' ', group.Select(Show))}");
        Assert.Equal(keys, reader.Keys(KeySelection.Under(""), null, new PageLimits(1000, 1000)).Keys
            .Select(key => $"{key.Key.Subject} {key.Key.Predicate}: {string.Join(' ', key.Claims.Select(Show))}"));
        Assert.Equal(states.Select(Show), states.Select(state => Show(reader.State(state.Id)!)));
        Assert.All(model.Ordered, record => Assert.Equal(record, reader.Find(record.Key)));

        // Whatever there is has arrived, once, and every arrival is of something that is there.
        var arrived = reader.ArrivedAfter(0, int.MaxValue);
        Assert.Equal(model.Ordered.Select(record => record.Key), arrived.Select(arrival => arrival.Key).Order());
        Assert.Equal(arrived.Select(arrival => arrival.Number).Order(), arrived.Select(arrival => arrival.Number));
    }

    /// <summary>A claim and all that was done to it.</summary>
    private static string Show(ClaimState state) =>
        $"{state.Id} {state.Ingested} {state.Lifecycle} [{string.Join(' ', state.Signers)}] [{string.Join(' ', state.Votes)}] [{string.Join(' ', state.Retractions)}]";
}
