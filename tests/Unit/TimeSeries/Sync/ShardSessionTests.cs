using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>One node takes from another what it lacks, and nothing else.</summary>
public class ShardSessionTests
{
    private const long Slice = 1L << ShardWindows.SliceBits;
    private static readonly SortedSet<int> All = [0, 1, 2];

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void After_a_session_in_each_direction_two_nodes_have_the_same() => Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
    {
        var random = new Prng(seed);
        var (page, weight) = (1 + random.Below(40), random.Chance(0.5) ? 1 : 10_000);
        ModelShards here = new() { Page = page, Weight = weight }, there = new() { Page = page, Weight = weight };
        for (var i = random.Below(200); i > 0; i--)
        {
            var point = new ModelPoint(random.Below(3), random.Below(5), (random.Below(300) - 150) * Slice / 2, 1 + (ulong)random.Below(3), (ulong)random.Below(3));
            _ = random.Chance(0.8) && here.Add(point);
            _ = random.Chance(0.8) && there.Add(point);
        }

        var both = here.Points.Concat(there.Points).ToList();
        Assert.Null(Take(here, there).Failure);
        Assert.Null(Take(there, here).Failure);

        var expected = new ModelShards();
        both.ForEach(point => expected.Add(point));
        Assert.Equal(expected.Points, here.Points);
        Assert.Equal(expected.Points, there.Points);
        Assert.Equal(0, Take(here, there).Differing);
        return true;
    }).Check(Seeded.Config.WithMaxTest(Soak.Times(60, 3000)));

    [Fact]
    public void Only_series_that_differ_are_fetched_and_only_of_the_second_in_which_they_do()
    {
        var (here, there) = (new ModelShards { Weight = 10_000 }, new ModelShards { Weight = 10_000 });
        for (var i = 0; i < 1000; i++)
        {
            var point = new ModelPoint(i % 3, i % 2, i * Slice / 40, 1, 7);
            there.Add(point);
            _ = i != 500 && here.Add(point);
        }

        var report = Take(here, there);

        Assert.Equal((1, 1L), (report.Differing, report.Batches));
        Assert.Equal(there.Points, here.Points);
    }

    [Fact]
    public void Shards_that_this_node_does_not_keep_are_left_there()
    {
        var (here, there) = (new ModelShards(), new ModelShards());
        there.Add(new ModelPoint(0, 1, 1, 1, 1));
        there.Add(new ModelPoint(1, 1, 1, 1, 1));

        Run(new ShardSession(new SortedSet<int> { 1 }, SyncSide.Remote, ulong.MaxValue, new TakenWindows()), here, there);

        Assert.Equal([1], here.Points.Select(point => point.Shard));
    }

    [Fact]
    public void Points_that_expired_here_are_offered_once_and_not_with_each_comparison()
    {
        var (here, there, taken) = (new ModelShards { CutoffNs = 10 }, new ModelShards(), new TakenWindows());
        there.Add(new ModelPoint(0, 1, 9, 1, 1));
        there.Add(new ModelPoint(0, 1, 11, 1, 1));

        var first = Take(here, there, taken: taken);
        var second = Take(here, there, taken: taken);

        Assert.Equal((2, 1, 0), (first.Batches, first.Refused, first.Refusing.Single()));
        Assert.Equal((0, 0, 0), (second.Batches, second.Refused, second.Refusing.Single()));
        Assert.Equal([11L], here.Points.Select(point => point.TimeNs));

        there.Add(new ModelPoint(0, 1, 12, 1, 1));
        Take(here, there, taken: taken);
        Assert.Equal([11L, 12L], here.Points.Select(point => point.TimeNs));
    }

    [Fact]
    public void A_window_that_is_written_to_differs_only_in_what_has_settled()
    {
        var (here, there) = (new ModelShards(), new ModelShards());
        for (var i = 0ul; i < 100; i++)
        {
            // The last ten are on their way to one of both.
            there.Add(new ModelPoint(0, 1, (long)i, i, i));
            _ = i < 90 && here.Add(new ModelPoint(0, 1, (long)i, i, i));
        }

        Assert.Equal((0, 0L), (Take(here, there, through: 89).Differing, (long)here.Stored));
        Assert.Equal(1, Take(here, there, through: 90).Differing);
        Assert.Equal(there.Points, here.Points);
    }

    [Fact]
    public void A_peer_that_dies_in_the_middle_leaves_less_to_the_next_session()
    {
        var (here, there) = (new ModelShards { Page = 7 }, new ModelShards { Page = 7 });
        for (var i = 0; i < 300; i++)
        {
            there.Add(new ModelPoint(i % 3, i % 7, i * Slice / 9, 1, 7));
        }

        var sessions = 0;
        for (string? failure = ""; failure is not null; sessions++)
        {
            var (session, steps) = (new ShardSession(All, SyncSide.Remote, ulong.MaxValue, new TakenWindows()), 0);
            while (session.Next() is { } step)
            {
                session.Handle(step.Side == SyncSide.Local ? here.Answer(step.Request) : ++steps > 20 ? new ShardAnswer.Refused("gone") : there.Answer(step.Request));
            }

            failure = session.Report.Failure;
            Assert.InRange(sessions, 0, 200);
        }

        Assert.InRange(sessions, 3, 200);
        Assert.Equal(there.Points, here.Points);
    }

    [Fact]
    public void An_answer_that_makes_no_sense_ends_a_session_with_the_reason()
    {
        var session = new ShardSession(All, SyncSide.Remote, ulong.MaxValue, new TakenWindows());
        session.Next();
        session.Handle(new ShardAnswer.Digests([new PartDigest(2, 1), new PartDigest(1, 1)], IsAll: true));

        Assert.Null(session.Next());
        Assert.Equal("The peer answered GetDigests with a Digests that does not fit it.", session.Report.Failure);
    }

    /// <summary>Has one node take from the other.</summary>
    private static ShardReport Take(ModelShards here, ModelShards there, ulong through = ulong.MaxValue, TakenWindows? taken = null) =>
        Run(new ShardSession(All, SyncSide.Remote, through, taken ?? new TakenWindows()), here, there);

    private static ShardReport Run(ShardSession session, ModelShards here, ModelShards there)
    {
        while (session.Next() is { } step)
        {
            session.Handle((step.Side == SyncSide.Local ? here : there).Answer(step.Request));
        }

        return session.Report;
    }
}
