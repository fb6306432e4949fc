using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Assertions.Store;
using Xunit;
using Record = Trefoil.Assertions.Records.Record;
using static Trefoil.Unit.Assertions.Store.StoreWorld;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>Reading leaves is what repair costs in a large store, so these tests count the reads.</summary>
public sealed class MissedRunTests : IDisposable
{
    private static readonly MetaRange Map = SyncWorld.Map(1, 1);

    private readonly StoreWorld _full = Open();
    private readonly StoreWorld _away = Open();

    public MissedRunTests()
    {
        _full.Store.Follow(Map);
        _away.Store.Follow(Map);
        Store(Claims(0, 8000), _full, _away);
    }

    public void Dispose()
    {
        _full.Dispose();
        _away.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void What_a_node_missed_while_it_was_away_is_found_with_one_read_of_each_leaf(bool awayBegins)
    {
        var claims = Claims(8000, 2000);
        Store([.. claims.SelectMany(claim => new Record[] { claim, Vote(claim.Id, 1, 1, 5) })], _full);
        Store([.. claims.Select(claim => Claim("later", "p", $"{claim.Id}", 9)), .. Claims(10_000, 2000)], _full, _away);

        var (report, reads) = awayBegins ? Compare(_away.Store, _full.Store) : Compare(_full.Store, _away.Store);

        Assert.Equal((true, 4000), (report.IsEqual, report.RecordsReceived + report.RecordsSent));
        Assert.Equal(claims.DistinctBy(claim => $"{claim.Id}"[..4]).Count(), reads);
    }

    [Fact]
    public void Records_that_are_no_run_or_that_the_other_side_missed_are_found_by_lists()
    {
        var claims = Claims(0, 100);
        Store([.. claims.Select(claim => Vote(claim.Id, 1, 1, 5))], _full);
        Store([.. claims.Select(claim => Vote(claim.Id, 2, 1, 6))], _full, _away);
        Store([.. claims.Select(claim => Vote(claim.Id, 3, 1, 7))], _full);
        Store(Claims(8000, 10), _away);

        var (report, _) = Compare(_away.Store, _full.Store);

        Assert.Equal((true, 200, 10), (report.IsEqual, report.RecordsReceived, report.RecordsSent));
    }

    [Fact]
    public void A_run_that_is_longer_than_a_message_arrives_in_parts()
    {
        var id = Claims(0, 1)[0].Id;
        Store(Claims(8000, 10_000), _full, _away);
        var agents = Enumerable.Range(1, SyncLimits.RecordsPerRequest + 100).Select(n => AgentKey.Parse($"{n:x64}"));
        Store([.. agents.Select(agent => new Record.Vote(id, agent, 1, At(5)))], _full);

        var (report, _) = Compare(_away.Store, _full.Store);

        Assert.Equal((true, SyncLimits.RecordsPerRequest + 100), (report.IsEqual, report.RecordsReceived));
    }

    private static List<Record> Claims(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(i => Claim($"s{i}", "p", "v", 1))];

    private static void Store(List<Record> records, params StoreWorld[] worlds)
    {
        foreach (var world in worlds)
        {
            records.ForEach(record => world.Store.Stage(record));
            world.Store.Commit();
        }
    }

    private static (SyncReport Report, int Reads) Compare(AssertionStore here, AssertionStore there)
    {
        var (session, reads) = (new SyncSession(new(1, 1)) { CopiesInBulk = true, AsksBySums = true }, 0);
        while (session.Next() is { } step)
        {
            var answer = (step.Side == SyncSide.Local ? here : there).Answer(step.Request);
            Assert.InRange((answer as SyncAnswer.Fetched)?.Records.Count ?? 0, 0, SyncLimits.RecordsPerRequest);
            reads += (step.Request, answer) switch
            {
                (SyncRequest.GetSubtree { Level: DigestTree.Levels }, SyncAnswer.Subtree lists) => lists.Nodes.Count,
                (_, SyncAnswer.Fetched fetched) => fetched.Looked,
                _ => 0,
            };
            session.Handle(answer);
        }

        return (session.Report, reads);
    }
}
