using System.Globalization;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Downsampling;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Downsampling;

public sealed class ContinuousQueryTests
{
    private const string Create =
        "CREATE CONTINUOUS QUERY q ON d BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(10m), * END";

    private static readonly ShardPlacement Sharded = new(new ShardingStrategy.BySeries(), 4);

    // Each run is its tick, then its range.
    [Theory]
    [InlineData("", "1h)", "08:00 07:00-08:00, 09:00 08:00-09:00")]
    [InlineData("", "1h, 15m)", "08:15 07:15-08:15, 09:15 08:15-09:15")]
    [InlineData("", "1h, -15m)", "07:45 06:45-07:45, 08:45 07:45-08:45")]
    [InlineData("RESAMPLE EVERY 30m", "1h)", "08:00 07:00-08:00, 08:30 08:00-09:00, 09:00 08:00-09:00")]
    [InlineData("RESAMPLE FOR 1h", "30m)", "08:00 07:00-08:00, 08:30 07:30-08:30")]
    [InlineData("RESAMPLE EVERY 1h FOR 90m", "30m)", "08:00 06:30-08:00, 09:00 07:30-09:00")]
    [InlineData("RESAMPLE EVERY 2h", "1h)", "08:00 06:00-08:00, 10:00 08:00-10:00")]
    [InlineData("RESAMPLE EVERY 90m", "1h)", "09:00 07:00-09:00, 10:30 09:00-10:00, 12:00 10:00-12:00")]
    [InlineData("RESAMPLE EVERY 45m", "1h)", "08:15 07:00-08:00, 09:00 08:00-09:00, 09:45 09:00-10:00")]
    [InlineData("", "1d) tz('Europe/Zurich')", "22:00 22:00-22:00, 23:00 22:00-23:00, 23:00 23:00-23:00")]
    public void Runs_cover_the_documented_intervals_and_leave_none_out(string resample, string grouping, string runs)
    {
        var query = StoredQuery.Parse($"CREATE CONTINUOUS QUERY q ON d {resample} "
            + $"BEGIN SELECT sum(v) INTO o FROM m GROUP BY time({grouping} END").Query!;
        var done = DateTimeOffset.Parse("2026-10-24T07:40:00Z", CultureInfo.InvariantCulture)
            .ToUnixTimeSeconds() * 1_000_000_000;
        static string Clock(long ns) => DateTime.UnixEpoch.AddTicks(ns / 100).ToString("HH:mm", null);

        foreach (var expected in runs.Split(", "))
        {
            Assert.Null(query.Next(done, query.NextDue(done) - 1));
            var run = query.Next(done, query.NextDue(done))!.Value;
            Assert.Equal(expected, $"{Clock(run.DueNs)} {Clock(run.FromNs)}-{Clock(run.ToNs)}");
            done = run.DueNs;
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_query_runs_once_an_interval_and_catches_up_after_a_restart(bool isSharded, bool cleanly)
    {
        await using var node = new ContinuousNode(isSharded ? Sharded : null);
        await node.WriteAsync("m,h=a v=100 -1", "m,h=a v=1 0", "m,h=a v=2 9", "m,h=a v=4 10", "m,h=b v=8 1205");
        node.Ask(Create.Replace("FROM m", "FROM m WHERE time > now() - 1m", StringComparison.Ordinal));

        Assert.Equal(0, await node.RunAfterAsync(10));
        Assert.Equal(1, await node.RunAfterAsync(0.1));
        Assert.Equal("12:00 a 3", node.Ask("SELECT * FROM o"));
        await node.RestartAsync(cleanly);

        Assert.Equal(0, await node.RunAfterAsync(1));
        Assert.Equal(2, await node.RunAfterAsync(1200));
        Assert.Equal("12:00 a 3; 12:10 a 4; 08:00 b 8", node.Ask("SELECT * FROM o"));
        Assert.Equal(
            "q 2026-01-02T08:10:00Z 0s 2026-01-02T08:11:06Z here 1 null", node.Ask("SHOW CONTINUOUS QUERIES STATUS"));
    }

    [Fact]
    public async Task A_failed_run_shows_its_error_and_is_retried_without_a_gap()
    {
        await using var node = new ContinuousNode();
        const string Policy = "CREATE RETENTION POLICY p ON d DURATION INF REPLICATION 1";
        await node.WriteAsync("m v=1 0", "m v=2 10");
        node.Ask($"{Policy}; {Create.Replace("INTO o", "INTO p.o", StringComparison.Ordinal)}");
        node.Ask("DROP RETENTION POLICY p ON d");

        Assert.Equal(1, await node.RunAfterAsync(21));
        Assert.StartsWith(
            "q 2026-01-01T12:00:00Z 11m0s 2026-01-01T12:21:00Z here 0 retention policy not found",
            node.Ask("SHOW CONTINUOUS QUERIES STATUS"), StringComparison.Ordinal);
        Assert.Equal((0, 1, 660), (node.Runner.Runs, node.Runner.Failures, node.Runner.LagSeconds));

        node.Ask(Policy);
        Assert.Equal(2, await node.RunAfterAsync(1));
        Assert.Equal("12:00 1; 12:10 2", node.Ask("SELECT * FROM p.o"));
    }

    [Fact]
    public async Task A_run_with_a_refused_point_is_repeated_until_that_is_stored()
    {
        await using var node = new ContinuousNode();
        await node.WriteAsync("counter v=1i -5", "m v=1 0", "m v=2 10");
        node.Ask("CREATE RETENTION POLICY p ON d DURATION INF REPLICATION 1; SELECT v INTO p.counter FROM counter");
        node.Ask("CREATE CONTINUOUS QUERY q ON d BEGIN "
            + "SELECT mean(v) AS v INTO p.:MEASUREMENT FROM /.*/ GROUP BY time(10m) END");
        await node.WriteAsync("counter v=2i 0");

        Assert.Equal(1, await node.RunAfterAsync(11));
        Assert.Matches(
            "^q 2026-01-01T12:00:00Z .* partial write: field type conflict.* dropped=1$",
            node.Ask("SHOW CONTINUOUS QUERIES STATUS"));

        node.Ask("DELETE FROM p.counter");
        await node.RunAfterAsync(10);
        Assert.Equal("12:00 2", node.Ask("SELECT * FROM p.counter"));
        Assert.Equal("12:00 1; 12:10 2", node.Ask("SELECT * FROM p.m"));
        Assert.Equal(1, node.Runner.Failures);
    }

    [Theory]
    [InlineData("sum(v)", "LIMIT 1", "12:00 1; 12:20 2; 12:30 4")]
    [InlineData("sum(v)", "fill(0)", "12:00 1; 12:20 2; 12:30 4")]
    [InlineData("cumulative_sum(sum(v))", "", "12:00 1; 12:20 2; 12:30 4")]
    [InlineData("difference(sum(v))", "", "12:30 2")]
    public async Task Catching_up_writes_what_timely_runs_would_have(string field, string clause, string stored)
    {
        foreach (var step in new[] { 1, 42 })
        {
            await using var node = new ContinuousNode();
            await node.WriteAsync("m v=1 0", "m v=2 20", "m v=4 30");
            node.Ask($"CREATE CONTINUOUS QUERY q ON d "
                + $"BEGIN SELECT {field} INTO o FROM m GROUP BY time(10m) {clause} END");
            for (var minutes = 0; minutes < 42; minutes += step)
            {
                await node.RunAfterAsync(step);
            }

            Assert.Equal(stored, node.Ask("SELECT * FROM o"));
        }
    }

    [Fact]
    public async Task Catching_up_skips_what_the_source_has_partly_lost_and_what_the_target_would_not_keep()
    {
        await using var node = new ContinuousNode();
        node.Ask("ALTER RETENTION POLICY autogen ON d DURATION 3h SHARD DURATION 1h; "
            + "CREATE RETENTION POLICY long ON d DURATION INF REPLICATION 1; "
            + "CREATE RETENTION POLICY short ON d DURATION 2h REPLICATION 1");
        await node.WriteAsync([.. Enumerable.Range(0, 240).Select(minute => $"m v=1 {minute}")]);
        foreach (var name in new[] { "long", "short" })
        {
            node.Ask($"CREATE CONTINUOUS QUERY {name} ON d "
                + $"BEGIN SELECT count(v) INTO {name}.o FROM m GROUP BY time(1h) END");
        }

        await node.RunAfterAsync(270);

        Assert.Equal("14:00 60; 15:00 60", node.Ask("SELECT * FROM long.o"));
        Assert.Equal("15:00 60", node.Ask("SELECT * FROM short.o"));
        Assert.Equal(0, node.Runner.Failures);
    }

    [Fact]
    public async Task Resampling_does_not_overwrite_an_interval_that_has_begun_to_expire()
    {
        await using var node = new ContinuousNode();
        await KeepMinutesAsync(node, "1h", 60);
        node.Ask("CREATE CONTINUOUS QUERY q ON d RESAMPLE EVERY 30m FOR 2h "
            + "BEGIN SELECT count(v) INTO long.o FROM m GROUP BY time(1h) END");
        await node.RunAfterAsync(60.1);
        node.Clock.Advance(TimeSpan.FromMinutes(30));
        await node.WriteAsync("m v=1 80");

        await node.RunAfterAsync(0);

        Assert.Equal("12:00 60; 13:00 1", node.Ask("SELECT * FROM long.o"));
    }

    [Fact]
    public async Task Resampling_leaves_out_what_expired_before_the_source_was_given_a_longer_duration()
    {
        await using var node = new ContinuousNode();
        await KeepMinutesAsync(node, "1h", 60);
        node.Ask("CREATE CONTINUOUS QUERY q ON d RESAMPLE FOR 3h "
            + "BEGIN SELECT count(v) INTO long.o FROM m GROUP BY time(1h) END");
        await node.RunAfterAsync(60.1);
        node.Clock.Advance(TimeSpan.FromMinutes(30));
        await node.WriteAsync("m v=1 80");
        node.Ask("ALTER RETENTION POLICY autogen ON d DURATION 1d");

        await node.RunAfterAsync(30);

        Assert.Equal("12:00 60; 13:00 1", node.Ask("SELECT * FROM long.o"));
    }

    [Fact]
    public async Task Catching_up_takes_no_difference_to_a_partly_expired_interval()
    {
        await using var node = new ContinuousNode();
        await KeepMinutesAsync(node, "3h", 240);
        node.Ask("CREATE CONTINUOUS QUERY q ON d "
            + "BEGIN SELECT difference(count(v)) INTO long.o FROM m GROUP BY time(1h) END");
        node.Clock.Advance(TimeSpan.FromMinutes(270));
        await node.WriteAsync("m v=1 260");

        await node.RunAfterAsync(0);

        Assert.Equal("15:00 0", node.Ask("SELECT * FROM long.o"));
    }

    [Fact]
    public async Task Progress_from_a_clock_that_was_ahead_skips_no_interval()
    {
        await using var node = new ContinuousNode(Sharded);
        await node.WriteAsync("m v=1 0", "m v=2 10", "m v=4 20", "m v=8 40");
        node.Ask(Create);
        await node.RunAfterAsync(11);
        var record = node.Service.Store.ContinuousQueries.Single();
        await node.Service.Pump.AgreeAsync([record with { DoneNs = record.DoneNs + 1_800_000_000_000 }]);

        Assert.Equal(0, await node.RunAfterAsync(1));
        Assert.Equal(1, await node.RunAfterAsync(9));
        Assert.Equal("12:00 1; 12:10 2", node.Ask("SELECT * FROM o"));
        Assert.Equal(1, await node.RunAfterAsync(30));
        Assert.Equal("12:00 1; 12:10 2; 12:20 4; 12:40 8", node.Ask("SELECT * FROM o"));
    }

    [Theory]
    [InlineData("0.30000000000000004")]
    [InlineData("-0.0000000000000000000000016")]
    [InlineData("9007199254740991.0")]
    public async Task A_stored_query_keeps_every_digit_of_its_numbers(string number)
    {
        await using var node = new ContinuousNode();
        await node.WriteAsync($"m v={number} 0");
        node.Ask("CREATE CONTINUOUS QUERY q ON d "
            + $"BEGIN SELECT count(v) INTO o FROM m WHERE v = {number} GROUP BY time(10m) END");

        await node.RunAfterAsync(11);

        Assert.Equal("12:00 1", node.Ask("SELECT * FROM o"));
    }

    [Theory]
    [InlineData("DURATION 180d REPLICATION 1", 24 * 60)]
    [InlineData("DURATION 180d REPLICATION 1 SHARD DURATION 30m", 30)]
    public async Task A_statement_that_made_a_policy_in_the_first_release_can_be_repeated(string settings, long minutes)
    {
        await using var node = new ContinuousNode();
        await node.Service.ChangeAsync(new StoreChange.CreateDatabase(
            "old", new RetentionPolicy("p", 180 * 24 * RetentionPolicy.HourNs, minutes * 60_000_000_000, 1)));

        Assert.Equal("", node.Ask($"CREATE DATABASE old WITH {settings} NAME p"));
        Assert.Equal("", node.Ask($"CREATE RETENTION POLICY p ON old {settings}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_query_goes_with_a_drop_or_its_database_and_takes_no_points_along(bool isSharded)
    {
        await using var node = new ContinuousNode(isSharded ? Sharded : null);
        await node.WriteAsync("m v=1 0");

        Assert.Equal("", node.Ask($"{Create}; {Create}; DROP CONTINUOUS QUERY q ON d; SHOW CONTINUOUS QUERIES"));
        Assert.Equal(0, await node.RunAfterAsync(11));
        Assert.Equal("12:00 1", node.Ask("SELECT * FROM m"));
        Assert.StartsWith("q CREATE", node.Ask($"{Create}; SHOW CONTINUOUS QUERIES"), StringComparison.Ordinal);

        node.Ask("DROP DATABASE d; CREATE DATABASE d");
        await node.RestartAsync(cleanly: false);
        Assert.Equal("", node.Ask("SHOW CONTINUOUS QUERIES"));
    }

    [Fact]
    public async Task A_node_that_gets_shards_keeps_its_databases_queries_and_progress()
    {
        await using var node = new ContinuousNode();
        await node.WriteAsync("m v=1 0", "m v=2 10");
        node.Ask(Create);
        await node.RunAfterAsync(11);

        Assert.Null(await node.Service.Pump.PlaceAsync(Sharded, others: null, position: null));

        Assert.Equal(0, await node.RunAfterAsync(1));
        Assert.Equal(1, await node.RunAfterAsync(10));
        Assert.Equal("12:00 1; 12:10 2", node.Ask("SELECT * FROM o"));
    }

    [Fact]
    public async Task Progress_without_points_does_not_grow_the_log()
    {
        await using var node = new ContinuousNode(Sharded, sealBytes: 8000);
        node.Ask(Create);

        for (var i = 0; i < 300; i++)
        {
            await node.RunAfterAsync(10);
        }

        await node.RestartAsync(cleanly: false);
        Assert.InRange(node.Disk.BytesWritten, 60_000, long.MaxValue);
        Assert.InRange(node.Disk.DurableFiles().Sum(file => file.Length), 0, 20_000);
        Assert.Equal(4, node.Service.Store.Agreed!.Digests.Count);
    }

    [Theory]
    [InlineData("no BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1h)", "database not found: no")]
    [InlineData("d BEGIN SELECT sum(v) INTO no.o FROM m GROUP BY time(1h)", "retention policy not found: d.no")]
    [InlineData("d BEGIN SELECT nope(v) INTO o FROM m GROUP BY time(1h)", "undefined function nope()")]
    [InlineData("d BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1h, now())", "the offset")]
    [InlineData("d RESAMPLE FOR 15000w BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1h)", "the durations")]
    [InlineData("d RESAMPLE FOR 100w BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1s)", "max-select-buckets")]
    public async Task A_query_that_could_never_run_is_refused(string rest, string error)
    {
        await using var node = new ContinuousNode();

        Assert.StartsWith(
            "error: " + error, node.Ask($"CREATE CONTINUOUS QUERY q ON {rest} END"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_database_has_a_limited_number_of_queries()
    {
        using var world = Store.SeriesWorld.Open();

        var results = Enumerable.Range(0, SchemaMutation.MaxQueries + 1)
            .Select(i => world.Store.Stage(new StoreChange.CreateQuery("db", $"{i}", "", 0), default)).ToList();

        Assert.Same(results[^1], Assert.Single(results.OfType<ChangeResult.Refused>()));
    }

    /// <summary>A point for each minute in a policy that expires, beside a policy "long" that does not.</summary>
    private static Task KeepMinutesAsync(ContinuousNode node, string duration, int minutes)
    {
        node.Ask($"ALTER RETENTION POLICY autogen ON d DURATION {duration} SHARD DURATION 1h; "
            + "CREATE RETENTION POLICY long ON d DURATION INF REPLICATION 1");
        return node.WriteAsync([.. Enumerable.Range(0, minutes).Select(minute => $"m v=1 {minute}")]);
    }
}
