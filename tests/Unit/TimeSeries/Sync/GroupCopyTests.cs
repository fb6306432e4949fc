using System.Globalization;
using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>Points that travel as groups end as those that came in batches, whatever happens on the way.</summary>
public sealed class GroupCopyTests
{
    private const long StepNs = 1L << 37; // 32 to a window
    private static readonly ShardPlacement One = new(new ShardingStrategy.BySeries(), 1);
    private static readonly ShardPlacement[] Placements =
        [One, new(new ShardingStrategy.BySeries(), 3), new(new ShardingStrategy.ByTime(20 * StepNs), 3)];

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Two_nodes_that_crash_during_their_copies_end_as_one_that_missed_nothing() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Run(seed, operations: 30, maxPoints: 12, span: 100))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(100, 10_000)));

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void So_they_do_when_groups_are_full() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Run(seed, operations: 12, maxPoints: 5000, span: 8000))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(3, 300)));

    [Fact]
    public void A_copy_brings_no_deleted_point_back_and_keeps_those_from_after_the_deletion()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(10 << 16, "m a=1,b=1 5", "m a=1 6", "m a=1 50", "n a=1 5");
        source.Merge(30 << 16, "m b=3 5");
        receiver.Store.Stage(SeriesWorld.ChangeOf(new Operation.Delete("m", 0, 10)), SeriesWorld.At(20));
        receiver.Store.Commit();

        new StoreSession(receiver, source).Finish();
        receiver.Restart();

        Assert.Equal(
            (": 50=1", ": 5=3", ": 5=1"), (receiver.Read("m", "a"), receiver.Read("m", "b"), receiver.Read("n", "a")));
    }

    [Fact]
    public void A_late_point_between_two_pages_of_a_series_is_not_overwritten()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(1 << 16, "m v=1 10", "m v=1 20", "m v=1 30", "m v=1 40");
        receiver.Merge(2 << 16, "m v=2 100");

        foreach (var time in (long[])[10, 20, 30, 40])
        {
            receiver.Merge((ulong)time << 16, time == 40 ? "m v=3 40" : $"m v=3 {100 + time}");
            receiver.Store.MergeGroups(GroupsOf(source, time, time));
            receiver.Store.Commit();
        }

        Assert.Equal(": 10=1 20=1 30=1 40=3 100=2 110=3 120=3 130=3", receiver.Read("m", "v"));
    }

    [Fact]
    public void A_source_that_loses_its_points_during_a_copy_completes_no_shard()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(1 << 16, "m v=1 1");
        var copy = new StoreSession(receiver, source);
        while (copy.Calls < 2)
        {
            Assert.True(copy.Step());
        }

        Assert.True(source.Store.LetGo(0, source.Digest(0).Values.Single(), SeriesWorld.At(2)));
        source.Store.Commit();
        while (copy.Step())
        {
            Assert.Empty(copy.Report.Complete);
        }

        Assert.Empty(copy.Report.Complete);
        Assert.NotNull(copy.Report.Failure);
    }

    [Fact]
    public void Unsealed_points_from_before_a_node_had_peers_are_copied()
    {
        using var source = new SeriesWorld { Options = SeriesWorld.Small };
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        source.Start();
        source.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        source.Write($"m v=1 {100 * StepNs}");
        Assert.Null(source.Store.Place(One, SeriesWorld.At(5)));
        source.Merge(9 << 16, "m v=2 2");
        source.Merge(8 << 16, "m v=3 1");
        receiver.Merge(9 << 16, "m v=2 2");
        receiver.Merge(8 << 16, "m v=3 1");

        new StoreSession(receiver, source).Finish();

        Assert.Equal($": 1=3 2=2 {100 * StepNs}=1", receiver.Read("m", "v"));
    }

    [Fact]
    public void Limits_do_not_keep_acknowledged_series_from_their_owner()
    {
        using var source = StoreSession.Open(One, new());
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(1 << 16, [.. Enumerable.Range(0, 115).Select(host => $"m,host={host} v=1 1")]);

        Assert.Equal(0, new StoreSession(receiver, source).Finish().Report.Refused);
        Assert.Equal(115, receiver.Store.SeriesCount);
    }

    [Fact]
    public void Values_of_another_type_are_refused_and_the_rest_of_their_points_is_taken()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(2 << 16, "m a=text,b=2 1");
        receiver.Merge(1 << 16, "m a=1 1");

        Assert.Equal(1, new StoreSession(receiver, source).Finish().Report.Refused);
        receiver.Restart();
        Assert.Equal((": 1=1", ": 1=2"), (receiver.Read("m", "a"), receiver.Read("m", "b")));
    }

    [Fact]
    public void Digests_say_that_groups_are_used_and_do_not_count_without_that()
    {
        var question = new ShardRequest.GetDigests(DigestLevel.Shards, 0, 0, 0, 0, 0);
        var answer = ShardMessages.Write(new ShardAnswer.Digests([], IsAll: true));
        Assert.True(ShardMessages.Write(question, NodeId.None, "").UsesGroups && answer.UsesGroups);

        answer.UsesGroups = false;
        Assert.Null(ShardMessages.Read(answer));
    }

    [Fact]
    public void A_node_that_knows_no_groups_finds_them_malformed()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(1 << 16, "m v=1 1");

        Assert.False(new PointBatch().TryLoad(GroupsOf(source, 0, 9).Points.Span));
    }

    [Fact]
    public void An_archiver_gets_copied_points_with_their_versions()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        using var receiver = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(1 << 16, "m v=1 1");
        source.Merge(2 << 16, "m v=2 2");
        receiver.Store.Backlog = new ChangeBacklog(new FakeClock());
        var start = receiver.Store.StartBacklog().Read(null)!.Lsn;

        new StoreSession(receiver, source).Finish();

        Assert.Equal(2, receiver.Store.Backlog.Read(start)!.Records.Count);
    }

    [Fact]
    public void Damaged_groups_are_refused_or_leave_a_store_that_opens_and_seals()
    {
        using var source = StoreSession.Open(One, SeriesWorld.Small);
        source.Merge(1 << 16, "m,host=a f=1.5,s=text,b=true 1", "m,host=a f=2,i=7i 2", "n u=1u 3");
        source.Merge(2 << 16, "m,host=a f=0.1234567890123456789 2", "m,host=a s=more 4");
        var (groups, refused) = (GroupsOf(source, 0, 9), 0);
        for (var bit = 0; bit < 8 * groups.Points.Length; bit++)
        {
            using var receiver = StoreSession.Open(One, SeriesWorld.Small);
            var bytes = groups.Points.ToArray();
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            refused += receiver.Store.MergeGroups(groups with { Points = bytes }) is null ? 1 : 0;
            receiver.Store.MergeGroups(groups with { Points = groups.Points[..(bit / 8)] });
            receiver.Store.Commit();
            var digests = StoreSession.Digests(receiver);

            receiver.Restart();
            receiver.Seal();
            Assert.Equal(digests, StoreSession.Digests(receiver));
        }

        Assert.InRange(refused, groups.Points.Length, 8 * groups.Points.Length);
        Assert.Null(source.Store.MergeGroups(groups with { Version = 1 << 16 }));
    }

    private static VersionedPoints GroupsOf(SeriesWorld world, long firstNs, long lastNs)
    {
        var request = new ShardRequest.GetGroups(0, firstNs, lastNs, [], GroupCursor.First);
        return ((ShardAnswer.Groups)new ShardContents(world.Store).Answer(request, CancellationToken.None))
            .Batches.Single();
    }

    private static bool Run(ulong seed, int operations, int maxPoints, int span)
    {
        var random = new Prng(seed);
        var (history, placement) = (new SeriesHistory(random, span), Placements[random.Below(Placements.Length)]);
        var stepNs = span > 1000 && !placement.SplitsSeries ? StepNs >> 8 : StepNs;
        using var whole = StoreSession.Open(placement, SeriesWorld.Small);
        using var one = StoreSession.Open(placement, SeriesWorld.Small);
        using var other = StoreSession.Open(placement, SeriesWorld.Small);
        for (var i = 0; i < operations; i++)
        {
            // Few versions, so that some are equal. Deletions reach every node, as the schema does.
            var (ms, operation) = (10 + i + random.Below(6), history.Next(maxPoints));
            SeriesWorld[] reached = operation is not Operation.Write || random.Chance(0.2) ? [whole, one, other]
                : [whole, random.Chance(0.3) ? one : other];
            Array.ForEach(reached, world => Apply(world, operation, ms, stepNs));
            var (here, there) = random.Chance(0.5) ? (one, other) : (other, one);
            var copy = new StoreSession(here, there);
            for (var steps = random.Chance(0.3) ? random.Below(12) : 0; steps > 0 && copy.Step(); steps--)
            {
                Disturb(random.Chance(0.5) ? one : other, random);
            }
        }

        new StoreSession(one, other).Finish();
        new StoreSession(other, one).Finish();
        foreach (var world in (SeriesWorld[])[one, other])
        {
            Disturb(world, random);
            Assert.Equal(Show(whole), Show(world));
            Assert.Equal(StoreSession.Digests(whole), StoreSession.Digests(world));
        }

        return true;
    }

    private static void Apply(SeriesWorld world, Operation operation, int ms, long stepNs)
    {
        if (operation is Operation.Write write)
        {
            var points = write.Points.Select(point => point.Split(' '))
                .Select(
                    parts => $"{parts[0]} {parts[1]} {long.Parse(parts[2], CultureInfo.InvariantCulture) * stepNs}");
            world.Merge((ulong)ms << 16, [.. points]);
            return;
        }

        operation = operation is Operation.Delete delete
            ? delete with { From = Scale(delete.From), To = Scale(delete.To) }
            : operation;
        world.Store.Stage(SeriesWorld.ChangeOf(operation), SeriesWorld.At(ms));
        world.Store.Commit();

        long Scale(long time) => time is long.MinValue or long.MaxValue ? time : time * stepNs;
    }

    private static void Disturb(SeriesWorld world, Prng random)
    {
        switch (random.Below(7))
        {
            case 0:
                world.Seal();
                break;
            case 1 when world.Sealing is null:
                world.BeginSeal();
                break;
            case 2:
                world.Restart(cleanly: random.Chance(0.5));
                break;
            case 3:
                world.Crash(random, (CrashMode)random.Below(3));
                world.Start();
                break;
        }
    }

    private static string Show(SeriesWorld world)
    {
        using var reader = world.Store.Read();
        return SeriesWorld.Show(reader);
    }
}
