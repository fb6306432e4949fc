using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Unit.Assertions.Store;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Sync;

/// <summary>An owner that lacks most of a range gets it by a scan.</summary>
public sealed class BulkCopyTests : IDisposable
{
    private const int Claims = 12_000;
    private static readonly MetaRange Map = SyncWorld.Map(2, 1, "s/2");
    private static readonly Record[] Records = [.. Enumerable.Range(0, Claims).SelectMany(RecordsOf)];

    private readonly StoreWorld _full = Open();
    private readonly StoreWorld _wiped = Open();
    private readonly List<SyncStep> _steps = [];

    public BulkCopyTests()
    {
        _full.Store.Follow(Map);
        _wiped.Store.Follow(Map);
        _full.Post(Records);
    }

    public void Dispose()
    {
        _full.Dispose();
        _wiped.Dispose();
    }

    [Fact]
    public void A_wiped_node_gets_each_record_once_without_a_walk_of_the_trees()
    {
        var reports = Map.Ranges.Select(range => Run(_wiped, _full, range)).ToList();

        Assert.All(reports, report => Assert.True(report.IsEqual && ClaimRepair.HasAll(report)));
        Assert.DoesNotContain(_steps, step => step.Request is SyncRequest.GetSubtree { Level: > 0 });
        Assert.InRange(
            _steps.Count(step => step.Side == SyncSide.Remote), 1, (3 * Map.Count) + (Records.Length / 2000));
        Assert.Equal(Records.Length, reports.Sum(report => report.RecordsReceived));
        var bytes = Records.Sum(record => RecordCodec.Encode(record).Length);
        Assert.InRange(reports.Sum(report => report.BytesSent + report.BytesReceived), bytes, 1.1 * bytes);
    }

    [Fact]
    public void A_wiped_node_gets_erased_claims_and_models_without_a_walk_of_the_trees()
    {
        var erased = Records.OfType<Record.Claim>().Take(Claims / 2).ToList();
        _full.Post([.. erased.Select(claim => new Record.Redaction(claim.Id, At(Claims + 1)))]);
        _full.Post(new Record.Learned("s", Version: 1, At(Claims), Body: default));

        var report = Run(_wiped, _full, RangeTrees.Bodiless);

        Assert.True(report.IsEqual && ClaimRepair.HasAll(report));
        Assert.DoesNotContain(_steps, step => step.Request is SyncRequest.GetSubtree { Level: > 0 });
        var votes = erased.Count / 10;
        Assert.Equal((2 * erased.Count) + votes + 1, report.RecordsReceived);
        var pages = _steps.Count(step => step.Request is SyncRequest.ScanRecords);
        Assert.Equal(1 + (report.RecordsReceived / 2048), pages);
    }

    [Fact]
    public void A_copy_that_a_power_failure_breaks_off_at_any_step_is_finished_by_the_next()
    {
        var range = Map.Ranges.MaxBy(range => _full.Store.Ranges.SizeOf(range.Id)!.Records)!;
        for (var steps = 1; steps < 8; steps++)
        {
            using var wiped = Open();
            wiped.Store.Follow(Map);
            Assert.False(ClaimRepair.HasAll(Run(wiped, _full, range, steps)));
            wiped.Crash(new Prng((ulong)steps), (CrashMode)(steps % 3));
            wiped.Start();
            wiped.Store.Follow(Map);

            Assert.True(Run(wiped, _full, range).IsEqual);
        }
    }

    [Fact]
    public void A_copy_brings_no_redacted_claim_back_and_returns_what_only_the_receiver_has()
    {
        var (redacted, own) = (Records[0], Claim("s/1", "p", "only here", 1));
        _wiped.Post(new Record.Redaction(redacted.Id, At(Claims)), own);

        Map.Ranges.ToList().ForEach(range => Run(_wiped, _full, range));

        Assert.Equal((Claims, Claims + 1), (_wiped.Store.Counts.Claims, _full.Store.Counts.Claims));
    }

    [Fact]
    public void A_complete_owner_leaves_the_copy_to_the_one_that_lacks_it()
    {
        var report = Run(_full, _wiped, Map.Ranges.First());

        Assert.Equal((false, null, 0), (report.IsComplete, report.Failure, report.RecordsSent));
        Assert.Equal(report.Records, ((SyncRequest.GetSubtree)_steps[^1].Request).BeginnerRecords);
    }

    [Fact]
    public void A_former_owner_hands_a_range_over_by_a_scan()
    {
        Assert.True(Run(_full, _wiped, Map.Ranges.First(), givesOnly: true).IsEqual);
        Assert.DoesNotContain(_steps, step => step.Request is SyncRequest.FetchRecords);
    }

    [Fact]
    public void A_few_missing_records_are_found_through_the_trees()
    {
        _wiped.Post(Records[..^100]);

        Assert.Equal(100, Map.Ranges.Sum(range => Run(_wiped, _full, range).RecordsReceived));
    }

    [Fact]
    public void A_scan_from_any_bytes_stays_within_its_range()
    {
        var (range, random) = (Map.Ranges.First(), new Prng(1));
        var set = new SetName(range.Id, range.Generation);
        for (var i = 0; i < 50; i++)
        {
            byte[] from =
                [(byte)('r' + (i % 3)), .. Enumerable.Range(0, random.Below(4)).Select(_ => (byte)random.Below(256))];
            var page = (SyncAnswer.Scanned)_full.Store.Answer(new SyncRequest.ScanRecords(set, from));
            _wiped.Store.Answer(new SyncRequest.StoreRecords(set, page.Records));
        }

        Assert.NotEqual(0, _wiped.Store.Counts.Records);
        Assert.Equal(_wiped.Store.Counts.Records, _wiped.Store.Ranges.SizeOf(range.Id)!.Records);
    }

    [Theory]
    [InlineData("ff", 0)]
    [InlineData("7fff", 0x7fff)]
    [InlineData("c00001ff", 0xc000)]
    [InlineData("ffffff", 0xffff)]
    public void A_scan_of_erased_claims_from_any_bytes_has_the_records_from_that_leaf_on(string position, int leaf)
    {
        var erased = Records.OfType<Record.Claim>().Take(200);
        _full.Post([.. erased.Select(claim => new Record.Redaction(claim.Id, At(Claims + 1)))]);
        var all = ScanErased([]);

        var rest = ScanErased(Convert.FromHexString(position));

        Assert.Equal(all.TakeLast(rest.Count), rest);
        var expected = all.Count * (0x10000 - leaf) / 0x10000;
        Assert.InRange(rest.Count, leaf == 0 ? all.Count : expected * 0.7, (expected * 1.3) + 3);

        List<string> ScanErased(byte[] from)
        {
            var page = (SyncAnswer.Scanned)_full.Store.Answer(new SyncRequest.ScanRecords(RangeTrees.Bodiless, from));
            return [.. page.Records.Select(record => Convert.ToHexString(record.Span))];
        }
    }

    [Fact]
    public void A_peer_whose_scan_does_not_advance_ends_the_session()
    {
        var report = Run(_wiped, _full, Map.Ranges.First(), change: answer =>
            answer is SyncAnswer.Scanned ? new SyncAnswer.Scanned([], "s"u8.ToArray()) : answer);

        Assert.Equal("The peer answered ScanRecords with a Scanned that does not fit it.", report.Failure);
    }

    [Fact]
    public void An_owner_that_had_to_refuse_a_record_does_not_have_all()
    {
        var report = Run(_wiped, _full, Map.Ranges.First(), change: answer => answer switch
        {
            SyncAnswer.Scanned page => page with { Records = [.. page.Records.Skip(1)] },
            SyncAnswer.Fetched page => page with { Records = [.. page.Records.Select(record => record[..^1])] },
            _ => answer,
        });

        Assert.Equal((true, false), (report.IsComplete, ClaimRepair.HasAll(report)));
    }

    /// <summary>Subjects have 30 claims each, and some claims a vote.</summary>
    private static IEnumerable<Record> RecordsOf(int number)
    {
        var claim = Claim($"s/{number % 400}", "p", $"{number}", 1 + number);
        return number % 10 == 1 ? [claim, Vote(claim.Id, 1, 1, 1 + number)] : [claim];
    }

    private SyncReport Run(
        StoreWorld here, StoreWorld there, RangeDescriptor range, int steps = int.MaxValue, bool givesOnly = false,
        Func<SyncAnswer, SyncAnswer>? change = null) =>
        Run(here, there, new SetName(range.Id, range.Generation), steps, givesOnly, change);

    private SyncReport Run(
        StoreWorld here, StoreWorld there, SetName set, int steps = int.MaxValue, bool givesOnly = false,
        Func<SyncAnswer, SyncAnswer>? change = null)
    {
        var session = new SyncSession(set, givesOnly) { CopiesInBulk = true, AsksBySums = true };
        for (; steps > 0 && session.Next() is { } step; steps--)
        {
            _steps.Add(step);
            var answer = (step.Side == SyncSide.Local ? here : there).Store.Answer(step.Request);
            session.Handle(change?.Invoke(answer) ?? answer);
        }

        return session.Report;
    }
}
