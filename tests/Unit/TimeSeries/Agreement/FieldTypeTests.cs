using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Cluster;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Agreement;

/// <summary>A field has one type on all nodes, also on those that have none of its points.</summary>
public sealed class FieldTypeTests
{
    private const int Hosts = 20; // more than enough for both nodes to own some

    [Fact]
    public async Task A_second_type_is_refused_by_owners_that_have_no_point_with_the_first()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        await cluster.WriteAsync(0, null, "m,host=h0 v=1 1");

        var refused = Assert.IsType<WriteResult.Stored>(await cluster.WriteAsync(1, null, Points("text")));

        Assert.Equal((0, Hosts), (refused.Written, refused.Refused));
        Assert.All(refused.Refusals, refusal => Assert.Equal(RefusalKind.FieldType, refusal.Kind));
    }

    [Fact]
    public async Task Of_two_types_that_come_at_once_one_stays_and_who_wrote_the_other_hears_of_it()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);

        var writes = await Task.WhenAll(cluster.WriteAsync(0, null, Points("1")), cluster.WriteAsync(1, null, Points("text")));

        Assert.Equal([0, Hosts], writes.Cast<WriteResult.Stored>().Select(stored => stored.Written).Order());
        Assert.Equal(Hosts, $"{cluster.Show(0)}\n{cluster.Show(1)}".Split('\n').Count(line => line.Contains('=', StringComparison.Ordinal) && line.Contains(" v:", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Nodes_that_were_cut_off_come_to_one_type_and_say_whose_values_are_gone()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2);
        await cluster.StopListeningAsync(0);
        await cluster.StopListeningAsync(1);
        await cluster.WriteAsync(0, Consistency.One, "m v=1 1");
        await cluster.WriteAsync(1, Consistency.One, "m v=text 1");
        await cluster.ListenAgainAsync(0);
        await cluster.ListenAgainAsync(1);

        await using var comparing = cluster.Compare(1);
        await Eventually.True("one of them has another type than before", () => cluster.Replaced.Count > 0, TimeSpan.FromSeconds(30));

        Assert.Equal(("m", "v"), (Assert.Single(cluster.Replaced).Field.Measurement, cluster.Replaced[0].Field.Field));
        Assert.NotEqual(cluster.Replaced[0].Was, cluster.Replaced[0].Field.Type);
    }

    [Theory]
    [InlineData("DELETE FROM m", true)]
    [InlineData("DROP SERIES FROM /^m/", true)]
    [InlineData("DELETE FROM m WHERE host = 'h0'", false)]
    [InlineData("DELETE FROM m WHERE time < 1", false)]
    public async Task A_measurement_that_is_deleted_whole_leaves_no_type(string statement, bool isFree)
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        await cluster.WriteAsync(0, null, [.. Points("1"), "n v=1 1"]);

        Assert.Null(await cluster.RunAsync(0, statement));

        var again = Assert.IsType<WriteResult.Stored>(await cluster.WriteAsync(1, null, [.. Points("text"), "n v=text 2"]));
        Assert.Equal(isFree ? Hosts : 0, again.Written);
    }

    [Fact]
    public async Task A_point_that_is_refused_for_one_field_fixes_the_type_of_no_other()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        await cluster.WriteAsync(0, null, "m v=1 1");
        await cluster.WriteAsync(0, null, "m v=text,a=1 2", "m b=1 3", "m b=text,c=1 4");

        var stored = await cluster.WriteAsync(1, null, "m a=text,c=text 5");

        Assert.Equal(1, Assert.IsType<WriteResult.Stored>(stored).Written);
    }

    [Fact]
    public void Of_too_many_new_fields_those_of_the_points_that_fit_get_their_types_agreed()
    {
        using var world = SeriesWorld.Open(new ShardPlacement(new ShardingStrategy.BySeries(), 2));
        var types = new NewFields(world.Store.Find(SeriesWorld.Database, "", out _)!, maxFields: 2);

        var fields = types.Find(world.Batch("m a=1 1", "m b=1,c=1 2", "m a=text 3", "m d=1 4", "m a=text 5"));

        Assert.Equal(["a", "d"], fields.Select(field => field.Name).Order());
        Assert.True(types.HasExcess);
        Assert.Equal([2, 4], types.Conflicts.Select(conflict => conflict.Point));
    }

    [Fact]
    public void A_write_names_its_new_fields_once_and_none_when_all_nodes_know_them()
    {
        using var world = SeriesWorld.Open(new ShardPlacement(new ShardingStrategy.BySeries(), 2));
        var batch = world.Batch("cpu,host=a v=1 1", "mem,host=a v=text 1", "cpu,host=b v=1 2", "mem,host=a v=1 2", "mem,host=a free=1 3");
        var policy = world.Store.Find(SeriesWorld.Database, "", out _)!;
        NewField[] expected = [new("cpu", "v", FieldType.Float), new("mem", "v", FieldType.Text), new("mem", "free", FieldType.Float)];

        Assert.Equal(expected, new NewFields(policy).Find(batch));
        world.Change(new StoreChange.KeepFields(SeriesWorld.Database, policy.Settings.Name, expected));
        Assert.Empty(new NewFields(policy).Find(batch));
        world.Change(new StoreChange.DropMeasurement(SeriesWorld.Database, "mem"));
        Assert.Equal(expected[1..], new NewFields(policy).Find(batch));
    }

    private static string[] Points(string value) => [.. Enumerable.Range(0, Hosts).Select(i => $"m,host=h{i} v={value} 1")];
}
