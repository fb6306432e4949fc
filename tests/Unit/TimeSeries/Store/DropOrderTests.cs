using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Schema;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>A deletion is about what was written before it, on every node, whichever of the two a node hears of first.</summary>
public sealed class DropOrderTests
{
    private static readonly ShardPlacement[] Placements = [new(new ShardingStrategy.BySeries(), 4), new(new ShardingStrategy.ByTime(20), 3)];

    [Fact]
    public void A_deletion_that_comes_late_spares_what_was_written_after_it()
    {
        using var world = SeriesWorld.Open(Placements[0]);
        world.Merge(Version(10), "m f=1,g=1 1", "m f=1 2", "m f=1 3", "m f=1 4");
        world.Merge(Version(30), "m f=2 1", "m f=2 3", "m f=2 5");
        world.Seal();
        Tell(world, new SchemaRecord.DeletePoints("db", "FROM m", 1, 4, SeriesWorld.At(20)));
        Assert.Equal((": 1=2 3=2 5=2", ""), (world.Read("m", "f"), world.Read("m", "g")));
        world.Restart();
        Tell(world, new SchemaRecord.DropMeasurement("db", "m", SeriesWorld.At(25)));
        Assert.Equal(": 1=2 3=2 5=2", world.Read("m", "f"));
    }

    [Fact]
    public void A_point_that_comes_after_its_deletion_is_taken_and_not_kept()
    {
        using var world = SeriesWorld.Open(Placements[0]);
        Tell(world, new SchemaRecord.DeletePoints("db", "FROM m WHERE host = 'a'", 1, 2, SeriesWorld.At(20)));
        world.Seal();
        world.Restart();
        world.Merge(Version(10), "m,host=a f=1 1", "m,host=a f=1 3", "m,host=b f=1 1", "n,host=a f=1 1");
        world.Merge(Version(21), "m,host=a f=2 2");
        Assert.Equal(("host=a: 2=2 3=1\nhost=b: 1=1", "host=a: 1=1"), (world.Read("m", "f"), world.Read("n", "f")));

        Tell(world, new SchemaRecord.DropPolicy("db", "autogen", SeriesWorld.At(40)), new SchemaRecord.KeepPolicy("db", new("autogen"), SeriesWorld.At(41)));
        world.Merge(Version(39), "m,host=a f=3 5");
        Assert.Equal("", world.Read("m", "f"));
        world.Merge(Version(42), "m,host=a f=4 5");
        Assert.Equal("host=a: 5=4", world.Read("m", "f"));
    }

    [Theory]
    [InlineData("FROM other.m", ": 1=1 2=1 3=1")]
    [InlineData("FROM other./^/, autogen.n", ": 1=1 2=1 3=1")]
    [InlineData("FROM autogen.m", ": 3=1")]
    [InlineData("FROM other.n, autogen./^/", ": 3=1")]
    public void A_deletion_keeps_to_its_policy_when_it_or_a_point_comes_late(string series, string left)
    {
        using var world = SeriesWorld.Open(Placements[0]);
        world.Merge(Version(10), "m f=1 1");
        world.Merge(Version(30), "m f=1 3");
        Tell(world, new SchemaRecord.DeletePoints("db", series, 1, 4, SeriesWorld.At(20)));
        world.Restart();
        world.Merge(Version(11), "m f=1 2");

        Assert.Equal(left, world.Read("m", "f"));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Nodes_that_hear_of_points_and_deletions_in_any_order_end_with_the_same_points() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => Run(seed, operations: 25, maxPoints: 8, span: 60))
            .Check(Seeded.Config.WithMaxTest(Soak.Share(60, 10_000)));

    private static bool Run(ulong seed, int operations, int maxPoints, int span)
    {
        var random = new Prng(seed);
        var (history, model, placement) = (new SeriesHistory(random, span), new PointModel(), Placements[random.Below(Placements.Length)]);
        var nodes = Enumerable.Range(0, 2 + random.Below(2)).Select(_ => new Node(SeriesWorld.Open(placement), random)).ToList();
        for (var ms = 10; ms < 10 + operations; ms++)
        {
            // Said or written at one node at a time of its own; the others hear of it some time.
            var (operation, at) = (history.Next(maxPoints), SeriesWorld.At(ms));
            if (operation is Operation.Write && random.Chance(0.2))
            {
                operation = new Operation.DropDatabase();
            }

            model.Apply(operation);
            var (node, news) = (nodes[random.Below(nodes.Count)], new News(operation, at));
            node.Take(news);
            nodes.Where(other => other != node).ToList().ForEach(other => other.Waiting.Add(news));
            nodes.ForEach(other => other.Hear(random.Below(3)));
        }

        nodes.ForEach(node => node.HearAll());
        Assert.All(nodes, node => Assert.Equal(model.Show(), node.Show()));
        Assert.All(nodes, node => Assert.Equal(nodes[0].Digests(placement), node.Digests(placement)));
        nodes.ForEach(node => node.World.Dispose());
        return true;
    }

    private static ulong Version(long ms) => SeriesWorld.At(ms).Packed;

    private static void Tell(SeriesWorld world, params SchemaRecord[] records)
    {
        world.Store.Agree(records, SeriesWorld.At(1));
        world.Store.Commit();
    }

    private sealed record News(Operation What, HybridTime At);

    private sealed class Node(SeriesWorld world, Prng random)
    {
        public SeriesWorld World => world;

        public List<News> Waiting { get; } = [];

        /// <summary>What happens here first happens as a client asks for it; what others say comes as they say it.</summary>
        public void Take(News news)
        {
            switch (news.What)
            {
                case Operation.Write write:
                    world.Merge(news.At.Packed, write.Points);
                    break;
                case Operation.DropDatabase:
                    Tell(world, AnewOf(news.At));
                    break;
                default:
                    world.Store.Stage(SeriesWorld.ChangeOf(news.What), news.At);
                    world.Store.Commit();
                    break;
            }
        }

        /// <summary>Mostly in order, as a network delivers; some of it twice.</summary>
        public void Hear(int count)
        {
            for (; count > 0 && Waiting.Count > 0; count--)
            {
                var next = random.Chance(0.6) ? 0 : random.Below(Waiting.Count);
                Take(Waiting[next]);
                if (random.Chance(0.8))
                {
                    Waiting.RemoveAt(next);
                }

                Disturb();
            }
        }

        public void HearAll()
        {
            while (Waiting.Count > 0)
            {
                Hear(1);
            }
        }

        public string Show()
        {
            using var reader = world.Store.Read();
            return SeriesWorld.Show(reader);
        }

        public string Digests(ShardPlacement placement) => string.Join('\n', Enumerable.Range(0, placement.ShardCount).Select(shard => string.Join(' ', world.Digest(shard))));

        private void Disturb()
        {
            switch (random.Below(12))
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
                    world.Restart(cleanly: random.Chance(0.5));
                    break;
                case 4:
                    world.Crash(random, (CrashMode)random.Below(3));
                    world.Start();
                    break;
            }
        }

        /// <summary>The database is dropped and made again.</summary>
        private static SchemaRecord[] AnewOf(HybridTime at)
        {
            var after = at with { Counter = 1 };
            return
            [
                new SchemaRecord.DropDatabase("db", at), new SchemaRecord.KeepDatabase("db", after),
                new SchemaRecord.KeepPolicy("db", new("autogen"), after), new SchemaRecord.PreferPolicy("db", "autogen", after),
            ];
        }
    }
}
