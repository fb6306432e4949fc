using System.Diagnostics;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Replication.Merkle;

/// <summary>Two sets become one: whatever they were, and at a cost that follows what differs.</summary>
public class SyncSessionTests(ITestOutputHelper output)
{
    private static readonly SetName Name = new(1, 1);

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Any_two_sets_become_equal() => Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
    {
        var random = new Prng(seed);
        var answerBytes = random.Chance(0.5) ? 1 + random.Below(2000) : SyncLimits.AnswerBytes;
        var (here, there) = (new ModelSet { AnswerBytes = answerBytes }, new ModelSet { AnswerBytes = answerBytes });
        var (all, shared) = (random.Below(400), random.Fraction());
        for (var i = 0; i < all; i++)
        {
            var (both, left) = (random.Chance(shared), random.Chance(0.5));
            _ = (both || left) && here.Add((ulong)i);
            _ = (both || !left) && there.Add((ulong)i);
        }

        var report = Run(here, there);

        Assert.Equal(Enumerable.Range(0, all).Select(i => (ulong)i), here.Numbers);
        Assert.Equal(here.Numbers, there.Numbers);
        Assert.Equal((true, (string?)null, (long)all, here.Tree.Root), (report.IsEqual, report.Failure, report.Records, there.Tree.Root));
        return true;
    }).Check(Seeded.Config.WithMaxTest(Soak.Times(40, 4000)));

    [Fact]
    public void Equal_sets_are_known_to_be_by_one_request()
    {
        var (here, there) = (new ModelSet(), new ModelSet());
        for (var i = 0ul; i < 1000; i++)
        {
            here.Add(i);
            there.Add(i);
        }

        var report = Run(here, there);

        Assert.Equal((true, 1, 0, 0), (report.IsEqual, report.Passes, report.RecordsSent, report.RecordsReceived));
        Assert.InRange(report.BytesSent + report.BytesReceived, 1, 300);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_million_records_of_which_a_thousand_differ_cost_less_than_five_times_the_difference()
    {
        var million = (ulong)Soak.Times(1_000_000, 3_000_000);
        var (here, there) = (new ModelSet(), new ModelSet());
        for (var i = 0ul; i < million; i++)
        {
            // 500 are missing on each side, all over the set.
            var (digest, place) = (ModelSet.DigestOf(i), i % (million / 1000));
            _ = (place != 0 || i % 2 == 0) && here.Add(i, digest);
            _ = (place != 0 || i % 2 == 1) && there.Add(i, digest);
        }

        var differing = (long)(million * 2) - here.Tree.Count - there.Tree.Count;
        var clock = Stopwatch.StartNew();
        var report = Run(here, there);

        var bytes = report.BytesSent + report.BytesReceived;
        output.WriteLine($"{million} records, {differing} differ: {clock.ElapsedMilliseconds} ms, {bytes} bytes, {bytes / (200.0 * differing):F2} times the difference");
        Assert.True(report.IsEqual);
        Assert.Equal((1000, 1000), (differing, report.RecordsReceived + report.RecordsSent));
        Assert.Equal((million, million), ((ulong)here.Tree.Count, (ulong)there.Tree.Count));
        Assert.InRange(bytes, 200 * differing, 5 * 200 * differing);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(100)]
    public void The_cost_of_a_difference_is_the_way_down_to_it(int differing)
    {
        var (here, there) = (new ModelSet(), new ModelSet());
        for (var i = 0ul; i < 20_000; i++)
        {
            here.Add(i);
            _ = i >= (ulong)differing && there.Add(i);
        }

        var report = Run(here, there);

        // Each level has a node of 16 sums for each difference at most, and there are two passes.
        var way = DigestTree.Levels * DigestTree.FanOut * sizeof(ulong);
        Assert.InRange(report.BytesSent + report.BytesReceived, 200 * differing, (differing * (way + 300)) + 1200);
    }

    [Fact]
    public void A_session_that_was_cut_off_leaves_less_to_the_next()
    {
        var (here, there) = (new ModelSet { AnswerBytes = 1000 }, new ModelSet { AnswerBytes = 1000 });
        for (var i = 0ul; i < 300; i++)
        {
            there.Add(i);
        }

        var sessions = 0;
        for (var isEqual = false; !isEqual; sessions++)
        {
            var session = new SyncSession(Name);
            for (var steps = 0; steps < 25 && session.Next() is { } step; steps++)
            {
                session.Handle((step.Side == SyncSide.Local ? here : there).Answer(step.Request));
            }

            isEqual = session.Report.IsEqual;
            Assert.InRange(sessions, 0, 300);
        }

        Assert.InRange(sessions, 2, 300);
        Assert.Equal(there.Numbers, here.Numbers);
    }

    [Fact]
    public void Writes_that_go_on_meanwhile_do_not_keep_a_session_for_ever()
    {
        var (here, there) = (new ModelSet(), new ModelSet());
        var next = 0ul;
        here.Meanwhile = _ => here.Add(next++);

        var report = Run(here, there);

        Assert.True(report.IsComplete);
        Assert.False(report.IsEqual);
        here.Meanwhile = null;
        Assert.True(Run(here, there).IsEqual);
    }

    [Fact]
    public void A_later_pass_leaves_out_what_was_written_after_the_first_look()
    {
        var (here, there) = (new ModelSet(), new ModelSet());
        there.Add(0);
        var next = 1ul;
        here.Meanwhile = request => _ = request is SyncRequest.StoreRecords && there.Add(next++);

        var report = Run(here, there);

        Assert.Equal((true, 1), (report.IsComplete, report.RecordsReceived));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void A_session_that_settles_repairs_what_is_lost_and_leaves_writes_in_flight_to_arrive(int lost)
    {
        var (here, there) = (new ModelSet(), new ModelSet());
        var inFlight = new Queue<ulong>();
        var next = 0ul;
        for (; next < (ulong)lost; next++)
        {
            there.Add(next);
        }

        Write(300);
        var session = new SyncSession(Name) { Settles = true };
        while (session.Next() is { } step)
        {
            if (step.MayPause)
            {
                Write(100);
                Deliver(100);
            }

            session.Handle((step.Side == SyncSide.Local ? here : there).Answer(step.Request));
        }

        Assert.True(session.Report.IsComplete);
        Assert.Equal(lost, session.Report.RecordsReceived);
        Assert.InRange(session.Report.RecordsSent, 0, 3);

        void Write(int count)
        {
            for (; count > 0; count--, next++)
            {
                here.Add(next);
                inFlight.Enqueue(next);
            }
        }

        void Deliver(int count)
        {
            for (; count > 0; count--)
            {
                there.Add(inFlight.Dequeue());
            }
        }
    }

    [Fact]
    public void Who_keeps_a_few_records_for_another_gives_them_and_takes_none()
    {
        var (here, there) = (new ModelSet(), new ModelSet());
        for (var i = 0ul; i < 20_000; i++)
        {
            _ = i < 30 && here.Add(i);
            _ = i >= 20 && there.Add(i);
        }

        var report = Run(here, there, givesOnly: true);

        Assert.Equal((20, 0, null), (report.RecordsSent, report.RecordsReceived, report.Failure));
        Assert.Equal((30, 20_000), (here.Tree.Count, there.Tree.Count));
        Assert.InRange(report.BytesSent + report.BytesReceived, 1, 30 * 1000);
    }

    [Fact]
    public void A_side_that_refuses_or_answers_something_else_ends_it()
    {
        var session = new SyncSession(Name);
        session.Next();
        session.Handle(new SyncAnswer.Refused("no such range"));
        Assert.Equal((null, "no such range"), (session.Next(), session.Report.Failure));

        session = new SyncSession(Name);
        session.Next();
        session.Handle(new SyncAnswer.Subtree(default, 0, [new ulong[3]]));
        Assert.Null(session.Next());
        Assert.Contains("does not fit", session.Report.Failure, StringComparison.Ordinal);
    }

    private static SyncReport Run(ModelSet here, ModelSet there, bool givesOnly = false)
    {
        var session = new SyncSession(Name, givesOnly);
        while (session.Next() is { } step)
        {
            Assert.InRange(step.Request.Bytes, 1, 4 << 20);
            var answer = (step.Side == SyncSide.Local ? here : there).Answer(step.Request);
            Assert.InRange(answer.Bytes, 1, 4 << 20);
            session.Handle(answer);
        }

        return session.Report;
    }
}
