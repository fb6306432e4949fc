using System.Text.RegularExpressions;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

public class TimeSeriesStoreTests
{
    [Fact]
    public void Points_are_read_by_series_in_the_order_of_time_with_their_types()
    {
        using var world = SeriesWorld.Open();
        world.Write("m,host=b f=1.5,i=-2i,u=3u,b=true,s=text 20", "m,host=a f=2 10", "m,host=b f=0.5,s=other 10");

        Assert.Equal("host=a: 10=2\nhost=b: 10=0.5 20=1.5", world.Read("m", "f"));
        Assert.Equal("host=b: 20=-2", world.Read("m", "i"));
        Assert.Equal("host=b: 20=3", world.Read("m", "u"));
        Assert.Equal("host=b: 20=true", world.Read("m", "b"));
        Assert.Equal("host=b: 10=other 20=text", world.Read("m", "s"));
        Assert.Equal("host=b: 20=text 10=other", world.Read("m", "s", descending: true));
        Assert.Equal("host=b: 10=0.5", world.Read("m", "f", from: 5, to: 19).Split('\n')[1]);
    }

    [Fact]
    public void A_point_written_again_unites_its_fields_and_the_later_value_wins()
    {
        using var world = SeriesWorld.Open();
        world.Write("m a=1,b=1 10");
        world.Write("m a=2 10", "m a=3,a=4 20");

        Assert.Equal(": 10=2 20=4", world.Read("m", "a"));
        Assert.Equal(": 10=1", world.Read("m", "b"));
    }

    [Fact]
    public void Tags_in_any_order_are_one_series()
    {
        using var world = SeriesWorld.Open();
        world.Write("m,b=2,a=1 f=1 1", "m,a=1,b=2 f=2 2");

        Assert.Equal("a=1,b=2: 1=1 2=2", world.Read("m", "f"));
    }

    [Fact]
    public void A_reader_sees_whole_commits_and_none_that_came_later()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1 1");
        using var before = world.Store.Read();
        world.Write("m f=2 2", "m,host=a f=2 2");
        world.Store.Stage(SeriesWorld.Database, "", world.Batch("m f=3 3", "n f=3 3"), SeriesWorld.At(1));

        Assert.Equal(": 1=1", SeriesWorld.Read(before, "m", "f"));
        Assert.Equal(": 1=1 2=2\nhost=a: 2=2", world.Read("m", "f"));
        Assert.Equal("", world.Read("n", "f"));
    }

    [Fact]
    public void A_field_keeps_the_type_that_it_got_first_and_other_points_are_written()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1 1");
        var result = world.Write("m f=2 2", "m f=3i 3", "m,host=new g=1,f=true 4", "m g=1,g=1i 5", "m f=6 6");

        Assert.Equal((2, 3), (result.Written, result.Refused));
        Assert.Equal([1, 2, 3], result.Refusals.Select(refusal => refusal.Point));
        Assert.Equal("field type conflict: input field \"f\" on measurement \"m\" is type integer, already exists as type float", result.Refusals[0].Error);
        world.Restart();
        Assert.Equal(": 1=1 2=2 6=6", world.Read("m", "f"));
        Assert.Equal("", world.Read("m", "g"));
    }

    [Fact]
    public void Limits_refuse_what_is_new_and_take_what_is_known()
    {
        using var world = SeriesWorld.Open();
        var hosts = Enumerable.Range(0, 21).Select(i => $"m,host={i} f=1 1").ToArray();
        var values = world.Write(hosts);
        Assert.Equal("max-values-per-tag limit exceeded (20/20): measurement=\"m\" tag=\"host\" value=\"20\"", Assert.Single(values.Refusals).Error);

        var series = world.Write([.. Enumerable.Range(0, 40).Select(i => $"n{i} f=1 1")]);
        Assert.Equal((30, 10), (series.Written, series.Refused));
        Assert.Equal("max-series-per-database limit exceeded: (50)", series.Refusals[0].Error);

        var fields = world.Write("m,host=1 " + string.Join(',', Enumerable.Range(0, 10).Select(i => $"g{i}=1")) + " 1");
        Assert.Equal("max-fields-per-measurement limit exceeded (10): measurement=\"m\"", Assert.Single(fields.Refusals).Error);
        Assert.Equal(20, world.Write(hosts).Written);
    }

    [Fact]
    public void Series_are_selected_by_their_tags_and_a_missing_tag_is_empty()
    {
        using var world = SeriesWorld.Open();
        world.Write("m,host=a,dc=x f=1 1", "m,host=b,dc=x f=1 1", "m,host=b,dc=y f=1 1", "m,dc=y f=1 1");

        Assert.Equal("dc=x,host=b dc=y,host=b", Select(new TagPredicate.Equal("host", "b")));
        Assert.Equal("dc=y", Select(new TagPredicate.Equal("host", "")));
        Assert.Equal("dc=x,host=b", Select(new TagPredicate.And(new TagPredicate.Equal("host", "b"), new TagPredicate.Equal("dc", "x"))));
        Assert.Equal("dc=x,host=a dc=y", Select(new TagPredicate.Not(new TagPredicate.Equal("host", "b"))));
        Assert.Equal("dc=x,host=a dc=x,host=b dc=y,host=b", Select(new TagPredicate.Matches("host", new Regex("^[ab]$"))));
        Assert.Equal("", Select(new TagPredicate.Equal("host", "c")));

        string Select(TagPredicate where)
        {
            using var reader = world.Store.Read();
            var measurement = reader.Find(reader.Find(SeriesWorld.Database)!.Default!, "m")!.Value;
            return string.Join(' ', reader.Select(measurement, where).Select(series => string.Join(',', series.Tags.Select(tag => $"{tag.Key}={tag.Value}"))));
        }
    }

    [Fact]
    public void What_is_deleted_is_gone_and_may_be_written_again()
    {
        using var world = SeriesWorld.Open();
        world.Write("m,host=a f=1 1", "m,host=a f=2 2", "m,host=a f=3 3", "m,host=b f=2 2", "n f=2 2");
        using var before = world.Store.Read();
        Assert.Equal(new ChangeResult.Done(2), world.Change(new StoreChange.Delete(SeriesWorld.Database, SeriesSelector.Measurement("m"), 2, 2)));
        Assert.Equal("host=a: 1=1 3=3", world.Read("m", "f"));
        world.Write("m,host=a f=9 2");

        Assert.Equal("host=a: 1=1 2=9 3=3", world.Read("m", "f"));
        Assert.Equal(": 2=2", world.Read("n", "f"));
        Assert.Equal("host=a: 1=1 2=2 3=3\nhost=b: 2=2", SeriesWorld.Read(before, "m", "f"));
        world.Restart();
        Assert.Equal("host=a: 1=1 2=9 3=3", world.Read("m", "f"));
    }

    [Fact]
    public void A_measurement_that_was_dropped_may_come_back_with_other_types()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1 1");
        world.Change(new StoreChange.DropMeasurement(SeriesWorld.Database, "m"));
        Assert.Equal("", world.Read("m", "f"));

        Assert.Equal(1, world.Write("m f=1i 1").Written);
        world.Restart();
        Assert.Equal(": 1=1", world.Read("m", "f"));
    }

    [Fact]
    public void Points_leave_their_policy_in_steps_and_the_series_with_the_last_of_them()
    {
        const long hour = RetentionPolicy.HourNs;
        using var world = SeriesWorld.Open();
        world.Change(new StoreChange.CreatePolicy(SeriesWorld.Database, new RetentionPolicy("day", 24 * hour, hour), MakeDefault: true));
        world.Write($"m,host=old f=1 {hour}", $"m,host=both f=1 {hour}", $"m,host=both f=2 {30 * hour}");
        world.Seal();

        Expire(24);
        Assert.Equal($"host=both: {hour}=1 {30 * hour}=2\nhost=old: {hour}=1", world.Read("m", "f"));
        Expire(26);
        Assert.Equal($"host=both: {30 * hour}=2", world.Read("m", "f"));
        var late = world.Write($"m,host=new f=1 {hour}", $"m,host=new f=1 {31 * hour}");
        Assert.Equal(new PointRefusal(0, RefusalKind.TooOld, "points beyond retention policy"), Assert.Single(late.Refusals));

        world.Seal();
        Assert.Equal(2, world.Store.SeriesCount);
        Expire(27);
        world.Restart();
        Assert.Equal($"host=both: {30 * hour}=2\nhost=new: {31 * hour}=1", world.Read("m", "f"));
        Assert.Equal(2, world.Store.SeriesCount);

        void Expire(int hours)
        {
            world.Store.Expire(SeriesWorld.At(hours * hour / 1_000_000));
            world.Store.Commit();
            Assert.True(world.Store.WantsSeal);
        }
    }

    [Fact]
    public void Databases_and_policies_answer_as_InfluxDB_does()
    {
        using var world = SeriesWorld.Open();
        var week = new RetentionPolicy("week", RetentionPolicy.WeekNs, RetentionPolicy.WeekNs / 7);
        Assert.IsType<ChangeResult.Done>(world.Change(new StoreChange.CreateDatabase(SeriesWorld.Database)));
        Assert.IsType<ChangeResult.Done>(world.Change(new StoreChange.CreatePolicy(SeriesWorld.Database, week, MakeDefault: true)));
        Assert.Equal(
            "retention policy already exists",
            Refusal(new StoreChange.CreatePolicy(SeriesWorld.Database, week with { DurationNs = 2 * RetentionPolicy.WeekNs }, MakeDefault: false)));
        Assert.Equal("database not found: x", Refusal(new StoreChange.CreatePolicy("x", week, MakeDefault: false)));
        Assert.Equal("retention policy not found: x", Refusal(new StoreChange.AlterPolicy(SeriesWorld.Database, "x", 0, null, null, MakeDefault: false)));
        Assert.IsType<ChangeResult.Done>(world.Change(new StoreChange.AlterPolicy(SeriesWorld.Database, "week", 0, null, 2, MakeDefault: false)));
        world.Write("m f=1 1");
        world.Restart();

        using (var reader = world.Store.Read())
        {
            Assert.Equal(["autogen", "week"], reader.Find(SeriesWorld.Database)!.Policies.Select(policy => policy.Settings.Name));
            Assert.Equal(week with { DurationNs = 0, Replicas = 2 }, reader.Find(SeriesWorld.Database)!.Default!.Settings);
            Assert.Single(reader.Measurements(reader.Find(SeriesWorld.Database)!.Default!));
        }

        world.Change(new StoreChange.DropPolicy(SeriesWorld.Database, "week"));
        Assert.Equal(new WriteResult.NoPolicy(""), world.Store.Stage(SeriesWorld.Database, "", world.Batch("m f=1 1"), SeriesWorld.At(1)));
        world.Change(new StoreChange.DropDatabase(SeriesWorld.Database));
        Assert.Equal(new WriteResult.NoDatabase(SeriesWorld.Database), world.Store.Stage(SeriesWorld.Database, "", world.Batch("m f=1 1"), SeriesWorld.At(1)));

        string Refusal(StoreChange change) => Assert.IsType<ChangeResult.Refused>(world.Change(change)).Error;
    }
}
