using System.Text.Json;
using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;
using Trefoil.Assertions.Store;
using Trefoil.Unit.Testing;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>After whatever happened, owners that hear each other again agree, and have everything that was acknowledged.</summary>
public class ReplicaStormTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Owners_agree_after_cuts_crashes_and_splits_and_nothing_acknowledged_is_lost()
    {
        var (crashes, broken, moved, acknowledged, rounds) = (0, 0, 0L, 0, 0);
        for (var seed = 1ul; seed <= (ulong)Soak.Times(40, 5000); seed++)
        {
            using var storm = new ReplicaStorm(seed);
            storm.Run(250);
            rounds = Math.Max(rounds, storm.Heal());
            Judge(seed, storm);
            (crashes, broken, moved, acknowledged) = (crashes + storm.Crashes, broken + storm.Broken, moved + storm.Moved, acknowledged + storm.Acknowledged);
        }

        // A storm in which nothing happened would prove nothing.
        Assert.True(crashes > 40 && broken > 40 && moved > 40 && acknowledged > 400 && rounds > 1, $"{crashes} crashes, {broken} broken, {moved} moved, {acknowledged} acknowledged, {rounds} rounds");
    }

    private static void Judge(ulong seed, ReplicaStorm storm)
    {
        var (stores, acknowledged) = storm.End();
        var answers = stores.Select(Answers).ToList();
        Assert.True(answers.TrueForAll(answer => answer == answers[0]), $"seed {seed}: the owners answer differently");
        foreach (var store in stores)
        {
            using var reader = store.Read();
            foreach (var record in acknowledged.Where(record => record is Record.Claim || reader.Contains(record.Id)))
            {
                // To unite with it once more changes nothing: it is there, or something that came to stand for it.
                Assert.True(store.Stage(record) == RecordOutcome.Unchanged, $"seed {seed}: {record.Key.Kind} of {record.Id} was acknowledged and is not everywhere");
            }
        }
    }

    /// <summary>All records on claims that are known, and what every lens makes of them.</summary>
    private static string Answers(AssertionStore store)
    {
        using var reader = store.Read();
        var records = reader.ArrivedAfter(0, int.MaxValue).Select(arrival => arrival.Key).Where(key => reader.Contains(key.Id)).Order()
            .Select(key => Convert.ToHexString(RecordCodec.Encode(reader.Find(key)!)));
        var lenses = from key in reader.Keys(KeySelection.Under(""), null, new PageLimits(1000, 1000)).Keys
                     from lens in Enum.GetValues<LensKind>()
                     select Answer(key.Claims, lens);
        return string.Join('\n', records.Concat(lenses));
    }

    private static string Answer(IReadOnlyList<ClaimState> claims, LensKind lens)
    {
        var model = lens == LensKind.Reliability ? new LearnedModel("", 1, 0, ReliabilityFit.Of(claims)) : null;
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            LensAnswerJson.Write(json, Lens.Resolve(claims, new LensOptions { Lens = lens, Explain = true, Model = model }));
        }

        return Convert.ToHexString(bytes.ToArray());
    }
}
