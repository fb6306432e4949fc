using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Databases, policies and types of fields are said at any node of a cluster, and are the same at all of them in the end.</summary>
public sealed class AgreedSchemaTests
{
    private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 16);
    private static readonly RetentionPolicy Week = new("week", RetentionPolicy.WeekNs, RetentionPolicy.HourNs);

    [Fact]
    public void What_is_changed_at_one_node_is_so_at_another_that_hears_of_it()
    {
        using var one = Open();
        using var other = Open();
        List<SchemaRecord> said =
        [
            .. Change(one, 2, new StoreChange.CreateDatabase("db")),
            .. Change(one, 3, new StoreChange.CreatePolicy("db", Week, MakeDefault: true)),
            .. Change(one, 4, new StoreChange.AlterPolicy("db", "week", 2 * RetentionPolicy.WeekNs, null, null, MakeDefault: false)),
            .. Change(one, 5, new StoreChange.CreateDatabase("gone")),
            .. Change(one, 6, new StoreChange.DropDatabase("gone")),
        ];
        Agree(other, said);

        Assert.Equal("db: autogen 0, week 1209600000000000 default", Describe(other));
        Assert.Equal(Describe(one), Describe(other));
        Change(one, 7, new StoreChange.DropPolicy("db", "week")).ForEach(record => Agree(other, [record]));
        Assert.Equal("db: autogen 0", Describe(other));
        other.Restart();
        Assert.Equal("db: autogen 0", Describe(other));
    }

    [Fact]
    public void What_may_not_be_is_refused_as_on_a_node_by_itself()
    {
        using var world = Open();
        Change(world, 2, new StoreChange.CreateDatabase("db", Week));

        Assert.Equal(new ChangeResult.Refused("retention policy conflicts with an existing policy"), world.Change(new StoreChange.CreateDatabase("db", new RetentionPolicy("week"))));
        Assert.Equal(new ChangeResult.Refused("database not found: no"), world.Change(new StoreChange.DropMeasurement("no", "m")));
        Assert.Contains("longer", Assert.IsType<ChangeResult.Refused>(world.Change(new StoreChange.DropDatabase(new string('x', SchemaCodec.MaxBytes)))).Error, StringComparison.Ordinal);
        Assert.Equal("db: week 604800000000000 default", Describe(world));
    }

    [Fact]
    public void A_node_by_itself_says_to_its_cluster_what_it_has()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1,i=1i 1");
        world.Options = SeriesWorld.Small with { Placement = Placement };
        world.Restart();
        using var other = Open();
        Agree(other, world.Store.Agreed!.Records);

        Assert.Equal("db: autogen 0 default m(f float, i integer)", Describe(other));
        Assert.Equal(Describe(world), Describe(other));
    }

    [Fact]
    public void Of_two_types_of_a_field_the_earlier_stays_and_values_of_the_other_are_not_shown()
    {
        using var one = SeriesWorld.Open(Placement);
        one.Write("m f=1,g=1 1");
        Agree(one, [Field("f", FieldType.Float, at: 3)]);
        Assert.Equal(": 1=1", one.Read("m", "f"));

        Assert.Equal([Field("f", FieldType.Float, at: 3)], Agree(one, [Field("f", FieldType.Text, at: 4)]).Newer);
        Agree(one, [Field("f", FieldType.Integer, at: 2)]);
        Assert.Equal(("", ": 1=1"), (one.Read("m", "f"), one.Read("m", "g")));
        Assert.Equal(1, one.Write("m f=2 2").Refused);
        Assert.Equal(0, one.Write("m f=2i 2").Refused);
        one.Restart();
        one.Seal();
        one.Restart();
        Assert.Equal((": 2=2", ": 1=1"), (one.Read("m", "f"), one.Read("m", "g")));
    }

    [Fact]
    public void Fields_keep_their_types_without_points_until_their_measurement_is_dropped()
    {
        using var world = SeriesWorld.Open(Placement);
        Agree(world, [Field("f", FieldType.Float, at: 2)]);
        world.Seal();
        world.Restart();
        Assert.Equal(1, world.Write("m f=1i 1").Refused);

        world.Write("m f=1 1");
        world.Store.Stage(new StoreChange.Delete("db", SeriesSelector.All, 1, 1), SeriesWorld.At(3));
        Assert.Equal(1, world.Write("m f=1i 1").Refused);

        Change(world, 4, new StoreChange.DropMeasurement("db", "m"));
        Assert.Equal("db: autogen 0 default", Describe(world));
        Assert.Equal(SeriesWorld.At(4).Packed, world.Store.Agreed!.SinceOf("db", "autogen", "m"));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Nodes_that_exchange_what_they_were_told_are_the_same_whatever_was_said_where() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), Converge).Check(Seeded.Config.WithMaxTest(Soak.Share(100, 10_000)));

    private static bool Converge(ulong seed)
    {
        var random = new Prng(seed);
        SeriesWorld[] nodes = [Open(), Open(), Open()];
        var sent = nodes.Select(_ => new List<SchemaRecord>()).ToArray();
        for (var ms = 2; ms < 40; ms++)
        {
            var node = random.Below(nodes.Length);
            var said = Change(nodes[node], ms, Any(random));
            sent.Where((_, other) => other != node).ToList().ForEach(waiting => waiting.AddRange(said));
            Deliver(nodes[node], sent[node], random);
            Disturb(nodes[random.Below(nodes.Length)], random);
        }

        for (var node = 0; node < nodes.Length; node++)
        {
            while (sent[node].Count > 0)
            {
                Deliver(nodes[node], sent[node], random);
            }
        }

        Assert.All(nodes, node => Assert.Equal((Describe(nodes[0]), nodes[0].Store.Agreed!.Digests.Root), (Describe(node), node.Store.Agreed!.Digests.Root)));
        Array.ForEach(nodes, node => node.Dispose());
        return true;
    }

    /// <summary>Some of what waits, in any order.</summary>
    private static void Deliver(SeriesWorld node, List<SchemaRecord> waiting, Prng random)
    {
        var some = waiting.ToArray();
        random.Shuffle<SchemaRecord>(some);
        some = some[..Math.Min(some.Length, random.Below(8))];
        Agree(node, some);
        waiting.RemoveAll(some.Contains);
    }

    private static void Disturb(SeriesWorld node, Prng random)
    {
        switch (random.Below(10))
        {
            case 0:
                node.Seal();
                break;
            case 1:
                node.Restart(cleanly: random.Chance(0.5));
                break;
            case 2:
                node.Crash(random, CrashMode.KeepAll);
                node.Start();
                break;
        }
    }

    private static StoreChange Any(Prng random)
    {
        var (database, policy) = (random.Chance(0.7) ? "a" : "b", new RetentionPolicy(random.Chance(0.5) ? "p" : "q", (1 + random.Below(3)) * RetentionPolicy.WeekNs, RetentionPolicy.HourNs));
        return random.Below(8) switch
        {
            0 => new StoreChange.DropDatabase(database),
            1 or 2 => new StoreChange.CreateDatabase(database, random.Chance(0.5) ? policy : null),
            3 or 4 => new StoreChange.CreatePolicy(database, policy, random.Chance(0.5)),
            5 => new StoreChange.AlterPolicy(database, policy.Name, policy.DurationNs, null, null, random.Chance(0.3)),
            6 => new StoreChange.DropPolicy(database, policy.Name),
            _ => new StoreChange.DropMeasurement(database, "m"),
        };
    }

    private static SeriesWorld Open()
    {
        var world = new SeriesWorld { Options = SeriesWorld.Small with { Placement = Placement } };
        world.Start();
        return world;
    }

    private static SchemaRecord.KeepField Field(string name, FieldType type, long at) => new("db", "autogen", "m", name, type, Since: 0, SeriesWorld.At(at));

    private static List<SchemaRecord> Change(SeriesWorld world, long ms, StoreChange change)
    {
        var result = world.Store.Stage(change, SeriesWorld.At(ms));
        world.Store.Commit();
        return result is ChangeResult.Done done ? [.. done.Said] : [];
    }

    private static SchemaAnswer Agree(SeriesWorld world, IEnumerable<SchemaRecord> records)
    {
        var answer = world.Store.Agree([.. records], SeriesWorld.At(1));
        world.Store.Commit();
        return answer;
    }

    private static string Describe(SeriesWorld world)
    {
        using var reader = world.Store.Read();
        return string.Join('\n', reader.Databases.Select(database => $"{database.Name}: {string.Join(", ", database.Policies.OrderBy(policy => policy.Settings.Name).Select(policy =>
            $"{policy.Settings.Name} {policy.Settings.DurationNs}{(policy == database.Default ? " default" : "")}{string.Concat(policy.Measurements.OrderBy(measurement => measurement.Name).Select(Describe))}"))}"));
    }

    private static string Describe(Measurement measurement) =>
        $" {measurement.Name}({string.Join(", ", measurement.Fields.Select(field => $"{field.Name} {field.Type.Name()}"))})";
}
