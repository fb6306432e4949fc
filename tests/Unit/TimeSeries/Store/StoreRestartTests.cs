using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Whatever a store has acknowledged, it comes back with it: nothing that it may write is refused when it is read again.</summary>
public class StoreRestartTests
{
    private const long Hour = RetentionPolicy.HourNs;

    [Fact]
    public void A_store_whose_many_policies_expire_at_once_opens_after_a_crash()
    {
        using var world = SeriesWorld.Open();
        for (var i = 0; i < 40; i++)
        {
            world.Change(new StoreChange.CreatePolicy(SeriesWorld.Database, new RetentionPolicy($"day{i}", 24 * Hour, Hour), MakeDefault: i == 39));
        }

        world.Write($"m f=1 {2 * Hour}", $"m f=2 {30 * Hour}");
        world.Store.Expire(SeriesWorld.At(28 * Hour / 1_000_000));
        world.Store.Commit();

        world.Restart();
        Assert.Equal($": {30 * Hour}=2", world.Read("m", "f"));
    }

    [Fact]
    public void A_store_that_was_asked_for_a_name_of_megabytes_opens_after_a_crash()
    {
        using var world = SeriesWorld.Open();
        foreach (var length in (int[])[1 << 20, (1 << 20) + 1])
        {
            var name = new string('x', length);
            var database = world.Change(new StoreChange.CreateDatabase(name));
            var policy = world.Change(new StoreChange.CreatePolicy(SeriesWorld.Database, new RetentionPolicy(name), MakeDefault: false));
            Assert.Equal((length > 1 << 20, length > 1 << 20), (database is ChangeResult.Refused, policy is ChangeResult.Refused));
        }

        world.Restart();
        world.Seal();
        world.Restart();
    }

    /// <summary>The log is long enough to be sealed while it is read again, at a record from before the new field: the groups that have it already must not confuse that.</summary>
    [Fact]
    public void What_a_seal_wrote_before_it_was_killed_does_no_harm()
    {
        using var world = SeriesWorld.Open();
        world.Write([.. Enumerable.Range(0, 300).Select(time => $"m f=1 {time}")]);
        world.Seal();
        world.Change(new StoreChange.Delete(SeriesWorld.Database, SeriesSelector.All, 0, 100));
        world.Write([.. Enumerable.Range(101, 199).Select(time => $"m f=2 {time}")]);
        world.Write("m g=1 50");

        var batches = 0;
        world.Ordered.FlushesByItself = () => ++batches == 1 ? true : throw new IOException("killed between two batches");
        Assert.Throws<IOException>(world.Seal);
        world.Ordered.FlushesByItself = null;
        world.Crash(new Prng(1), CrashMode.KeepAll);
        world.Start();

        Assert.Equal(": 50=1", world.Read("m", "g"));
        Assert.Equal(": " + string.Join(' ', Enumerable.Range(101, 199).Select(time => $"{time}=2")), world.Read("m", "f"));
        world.Seal();
        Assert.Equal(": 50=1", world.Read("m", "g"));
    }

    [Fact]
    public void Two_spellings_of_a_series_are_one_also_where_its_first_point_was_refused()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1 1");
        world.Write("m,a=1,b=2 f=text 1", "m,b=2,a=1 f=1 2", "m,a=1,b=2 f=2 3");

        Assert.Equal(2, world.Store.SeriesCount);
        Assert.Equal(": 1=1\na=1,b=2: 2=1 3=2", world.Read("m", "f"));
        world.Restart();
        Assert.Equal(": 1=1\na=1,b=2: 2=1 3=2", world.Read("m", "f"));
    }

    [Fact]
    public void A_policy_that_keeps_points_longer_from_now_on_takes_older_ones()
    {
        using var world = SeriesWorld.Open();
        world.Change(new StoreChange.CreatePolicy(SeriesWorld.Database, new RetentionPolicy("day", 24 * Hour, Hour), MakeDefault: true));
        world.Store.Expire(SeriesWorld.At(100 * Hour / 1_000_000));
        world.Store.Commit();
        world.Change(new StoreChange.AlterPolicy(SeriesWorld.Database, "day", 0, null, null, MakeDefault: false));

        Assert.Equal(1, world.Write($"m f=1 {Hour}").Written);
        Assert.Equal($": {Hour}=1", world.Read("m", "f"));
    }
}
