using System.Text;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Assertions.Store;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>Maps of ranges, and sessions between two stores.</summary>
internal static class SyncWorld
{
    public static readonly NodeId Self = new(0, 1);

    /// <summary>Each shard is cut at the same subjects.</summary>
    public static MetaRange Map(int shards, ulong generation, params string[] cuts)
    {
        var id = 0ul;
        return new MetaRange([.. Enumerable.Range(0, shards).Select(shard => Enumerable.Range(0, cuts.Length + 1).Select(i => new RangeDescriptor(
            ++id,
            shard,
            i == 0 ? default : Encoding.UTF8.GetBytes(cuts[i - 1]),
            i == cuts.Length ? default : Encoding.UTF8.GetBytes(cuts[i]),
            generation,
            [new RangeOwner(Self, IsServing: true)])).ToArray())]);
    }

    public static void Follow(this AssertionStore store, MetaRange map)
    {
        store.Ranges.Follow(map);
        store.Ranges.Build();
    }

    /// <summary>The sets of a map, in the order in which they are made equal.</summary>
    public static IEnumerable<SetName> Sets(MetaRange map) => map.Ranges.Select(range => new SetName(range.Id, range.Generation)).Prepend(RangeTrees.Bodiless);

    public static SyncAnswer Answer(this AssertionStore store, SyncRequest request)
    {
        if (request is not SyncRequest.StoreRecords sent)
        {
            return store.Answers.Answer(request);
        }

        var received = ReceivedRecords.Read(sent.Records);
        var outcomes = received.Records.Select(store.Stage).ToList();
        store.Commit();
        return received.Answer(outcomes);
    }

    /// <summary>One session for each set; true if all were equal in the end.</summary>
    public static bool Sync(AssertionStore here, AssertionStore there, MetaRange map)
    {
        var equal = true;
        foreach (var set in Sets(map))
        {
            var session = new SyncSession(set) { CopiesInBulk = true, AsksBySums = true };
            while (session.Next() is { } step)
            {
                session.Handle((step.Side == SyncSide.Local ? here : there).Answer(step.Request));
            }

            Assert.Null(session.Report.Failure);
            Assert.Equal(0, session.Report.Refused);
            equal &= session.Report.IsEqual;
        }

        return equal;
    }

    /// <summary>What the trees of a store should be, counted record by record.</summary>
    public static string Expected(RecordModel model, MetaRange map)
    {
        var digests = new RecordDigests();
        var sums = Sets(map).ToDictionary(set => set.Id, _ => (Count: 0, Root: default(SetDigest)));
        foreach (var records in model.Ordered.GroupBy(record => record.Id))
        {
            if (records.OfType<Record.Claim>().SingleOrDefault() is { } claim)
            {
                var id = claim.Body.IsEmpty ? 0 : map.Find(ClaimFields.Read(claim.Body.Span).Subject)!.Id;
                foreach (var record in records)
                {
                    sums[id] = (sums[id].Count + 1, sums[id].Root + digests.Of(record));
                }
            }
        }

        return string.Join('\n', sums.OrderBy(set => set.Key).Select(set => $"{set.Key}: {set.Value.Count} {set.Value.Root}"));
    }

    public static string Actual(AssertionStore store, MetaRange map) => string.Join('\n', Sets(map).Select(set =>
        store.Answer(new SyncRequest.GetSubtree(set, 0, [0])) is SyncAnswer.Subtree tree ? $"{set.Id}: {tree.Count} {tree.Root}" : $"{set.Id}: refused"));
}
