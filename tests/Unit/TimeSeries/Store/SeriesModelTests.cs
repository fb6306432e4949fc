using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Random histories: whatever is written, deleted, sealed and recovered, a store reads as the simplest model does.</summary>
public class SeriesModelTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_store_reads_as_the_simplest_model_does() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Run(seed, operations: 40, maxPoints: 12, span: 200))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(50, 5000)));

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void So_it_does_when_groups_are_full() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Run(seed, operations: 8, maxPoints: 2500, span: 8000))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(2, 500)));

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Nothing_acknowledged_is_lost_whichever_call_of_the_disk_fails()
    {
        for (var call = 0; call < Soak.Times(40, 400); call++)
        {
            foreach (var mode in Enum.GetValues<CrashMode>())
            {
                Crash((ulong)call, lives: 3, mode, failAt: call);
            }
        }
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Nothing_acknowledged_is_lost_by_a_crash_at_any_time() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Crash(seed, lives: 5, mode: null, failAt: -1))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(100, 5000)));

    /// <summary>With every other seed, series become cold.</summary>
    private static SeriesWorld WorldOf(ulong seed) =>
        new() { Options = SeriesWorld.Small with { ColdAfterNs = seed % 2 == 1 ? 0 : long.MaxValue } };

    private static bool Run(ulong seed, int operations, int maxPoints, int span)
    {
        var random = new Prng(seed);
        using var world = WorldOf(seed);
        world.Start();
        world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
        var history = new SeriesHistory(random, span);
        var model = new PointModel();
        var before = new View(world, model).Select();
        for (var i = 0; i < operations; i++)
        {
            var operation = history.Next(maxPoints);
            world.Stage(operation);
            world.Store.Commit();
            model.Apply(operation);
            switch (random.Below(8))
            {
                case 0:
                    world.Seal();
                    break;
                case 1 when world.Sealing is null:
                    world.BeginSeal();
                    break;
                case 2:
                    world.RunSeal();
                    break;
                case 3:
                    before.Close();
                    before = new View(world, model).Select();
                    break;
                case 4 when random.Chance(0.3):
                    before.Close();
                    world.Restart(cleanly: random.Chance(0.5));
                    before = new View(world, model).Select();
                    break;
            }

            using var reader = world.Store.Read();
            Assert.Equal(model.Show(), SeriesWorld.Show(reader));
            var (from, to) = history.Range((from, to) => (from, to));
            Assert.Equal(model.Show(from, to), SeriesWorld.Show(reader, from, to, random.Chance(0.5)));
        }

        before.Close();
        return true;
    }

    private static bool Crash(ulong seed, int lives, CrashMode? mode, int failAt)
    {
        var random = new Prng(seed);
        using var world = WorldOf(seed);
        var killed = false;
        world.Ordered.FlushesByItself = () => killed && random.Chance(0.1) ? throw new IOException("killed between two batches") : random.Chance(0.2);
        var history = new SeriesHistory(random, span: 50);
        var staged = new List<Operation>();
        var acknowledged = 0;
        if (failAt >= 0)
        {
            world.Disk.FailAt(failAt, stays: random.Chance(0.5));
        }

        for (var life = 0; life <= lives; life++)
        {
            killed = life < lives;
            try
            {
                world.Start();
                (staged, acknowledged) = (Matching(world, staged, acknowledged), 0);
                acknowledged = staged.Count;
                world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database));
                for (var commits = life == lives ? 0 : random.Below(12); commits > 0; commits--)
                {
                    for (var count = random.Below(4); count > 0; count--)
                    {
                        staged.Add(history.Next(5));
                        world.Stage(staged[^1]);
                    }

                    world.Store.Commit();
                    acknowledged = staged.Count;
                    if (random.Chance(0.4))
                    {
                        world.Seal();
                    }
                }
            }
            catch (IOException) when (life < lives)
            {
            }

            world.Crash(random, mode ?? (CrashMode)random.Below(3));
        }

        return true;
    }

    /// <summary>What the store came back with: everything acknowledged, and of the rest, in order, as much as reached the disk.</summary>
    private static List<Operation> Matching(SeriesWorld world, List<Operation> staged, int acknowledged)
    {
        using var reader = world.Store.Read();
        var found = SeriesWorld.Show(reader);
        var model = new PointModel();
        staged.Take(acknowledged).ToList().ForEach(model.Apply);
        var kept = acknowledged;
        while (model.Show() != found)
        {
            Assert.True(kept < staged.Count, $"{acknowledged} of {staged.Count} operations were acknowledged, and the store has\n{found}");
            model.Apply(staged[kept++]);
        }

        return staged[..kept];
    }

    /// <summary>A reader that is kept while the store goes on, and sees what it saw: of series that were selected before they were dropped, too.</summary>
    private sealed class View(SeriesWorld world, PointModel model)
    {
        private readonly StoreReader _reader = world.Store.Read();
        private readonly string _shown = model.Show();
        private List<Series>? _series;

        public View Select()
        {
            _series = SeriesWorld.AllSeries(_reader);
            return this;
        }

        public void Close()
        {
            Assert.Equal(_shown, SeriesWorld.Show(_reader, _series!));
            _reader.Dispose();
        }
    }
}
