using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.TimeSeries.Import.ImportPair;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary><c>trefoil ts import</c> from influxd.</summary>
[Interop]
public sealed class InfluxImportTests(ImportPair pair) : IClassFixture<ImportPair>
{
    private const long Hour = 3_600_000_000_000;
    private const long Month = 720 * Hour;

    [Fact]
    public async Task Odd_names_and_extreme_values_and_times_arrive_exactly()
    {
        await pair.FillAsync("o d", """
            m,k=a k=3,i=9223372036854775807i,b=true,s="" -9223372036854775806
            m,k=a k=1.7976931348623157e308,i=-9223372036854775808i -1
            m,k=a k=1.7976931348623157e308,i=9007199254740993i 0
            m k=5e-324,b=false 1700000000000000001
            m k=1e20,s="\\ufffd <ü😀>" 1700000000000000002
            m,z=ü k=0.30000000000000004 9223372036854775806
            o\ d\,d=x,t\ \=a=b\\c\"d f\ \"x\y="a
            b\\ \" \\",g::float\,\ h=1i,select=2,größe=3 5
            """);

        var run = (await pair.ImportAsync("o d")).Ok();

        Assert.DoesNotContain("warning", run.Error);
        Assert.Equal((17, 17), (Total(run, "source"), Total(run, "target")));
        await pair.AssertSameAsync("o d", "SHOW FIELD KEYS");
        await pair.AssertSameAsync("o d", "SELECT *::field FROM m GROUP BY *");
        await pair.AssertSameAsync("o d", "SELECT *::field FROM /^o/ GROUP BY *");
    }

    [Fact]
    public async Task The_schema_is_copied_but_not_in_a_dry_run()
    {
        await pair.FillAsync("plan", "m v=1", "WITH DURATION 90d SHARD DURATION 2h NAME raw");
        await pair.Source.QueryAsync(
            """
            CREATE RETENTION POLICY "z z" ON plan DURATION 36000500ms REPLICATION 2;
            CREATE CONTINUOUS QUERY c ON plan RESAMPLE FOR 10000d BEGIN
                SELECT mean(v) INTO "z z".x FROM m GROUP BY time(10000d), * END
            """, "plan");
        await pair.Source.WriteAsync("plan", "m v=\"text\"", "&rp=z+z");

        var dry = (await pair.ImportAsync("plan", "--dry-run")).Ok();
        Assert.Equal((2, 2), (Total(dry, "missing"), Total(dry, "sent")));
        Assert.DoesNotContain("plan", await pair.Target.QueryAsync("SHOW DATABASES"));

        (await pair.ImportAsync("plan")).Ok();
        await pair.AssertSameAsync("plan", "SHOW RETENTION POLICIES; SELECT * FROM m; SELECT * FROM \"z z\".m");
        Assert.Contains("c ON plan RESAMPLE FOR 10000d", await pair.Target.QueryAsync("SHOW CONTINUOUS QUERIES"));
        Assert.DoesNotContain("warning", (await pair.ImportAsync("plan")).Ok().Error);
    }

    [Fact]
    public async Task Types_may_differ_between_shards_and_between_runs()
    {
        await pair.FillAsync(
            "types", $"m v=1i,n=1i 1\nm v=9007199254740993i 2\nm v=2.5 {Month}\nm v=\"off\" {2 * Month}");
        Assert.Contains("otherwise kept as v_integer", (await pair.ImportAsync("types")).Ok().Error);

        await pair.Source.MustWriteAsync("types", $"m n=1.5 {3 * Month}");
        var second = (await pair.ImportAsync("types")).Ok();

        Assert.Contains("its float values are kept as n_float", second.Error);
        Assert.Equal((6, 1), (Total(second, "target"), Total(second, "sent")));
        Assert.Equal(
            "1,,1,, ,,,9007199254740993, ,,2.5,, ,,,,off ,1.5,,,", await pair.ValuesAsync("SELECT * FROM types..m"));
    }

    [Fact]
    public async Task Overlapping_shards_hide_no_type()
    {
        await pair.FillAsync("lap", "m v=\"on\" 1", "WITH SHARD DURATION 1h");
        await pair.Source.RowsAsync("ALTER RETENTION POLICY autogen ON lap SHARD DURATION 1d", "");
        await pair.Source.MustWriteAsync("lap", $"m v=2.5 {2 * Hour}");

        (await pair.ImportAsync("lap")).Ok();

        Assert.Equal(",on 2.5,", await pair.ValuesAsync("SELECT * FROM lap..m"));
    }

    [Fact]
    public async Task A_repeat_sends_only_the_periods_that_differ()
    {
        var many = string.Concat(Enumerable.Range(0, 1000).Select(time => $"m s=\"old\" {time}\n"));
        await pair.FillAsync("again", $"{many}m v=1 {Month + 9}\nm v=1 {2 * Month}");
        Assert.Equal(1002, Total((await pair.ImportAsync("again")).Ok(), "sent"));
        Assert.Equal(0, Total((await pair.ImportAsync("again")).Ok(), "sent"));

        // The target's own point must not stand in for the late one. Its other write is what a continuous query does.
        await pair.Source.MustWriteAsync("again", $"m v=1 {Month}\nm v=3 {3 * Month}\nm s=\"new\" 0");
        await pair.Target.MustWriteAsync("again", $"m v=1 {Month + 10}\nm v=0.5 {2 * Month}");
        var repeat = (await pair.ImportAsync("again")).Ok();
        Assert.Equal(1004, Total(repeat, "sent"));
        Assert.Equal("1 1 1 1 3", await pair.ValuesAsync("SELECT v FROM again..m"));
        Assert.Equal("new", await pair.ValuesAsync("SELECT first(s) FROM again..m"));
        Assert.Equal(1004, Total((await pair.ImportAsync("again", "--all")).Ok(), "sent"));
    }

    [Fact]
    public async Task A_repeat_finds_a_corrected_tag_an_overwritten_boolean_and_exchanged_numbers()
    {
        var (database, points) = ("tag", 11_000);
        string Points(string room) =>
            string.Concat(Enumerable.Range(0, points).Select(time => $"m,room={room} v={time},on=true {time}\n"));
        await pair.FillAsync(database, Points("kitchn"));
        (await pair.ImportAsync(database)).Ok();
        await pair.Source.MustWriteAsync(database, Points("kitchen"));
        await pair.Source.RowsAsync("DROP SERIES WHERE room = 'kitchn'", database);

        Assert.Equal(2 * points, Total((await pair.ImportAsync(database, "--dry-run")).Ok(), "missing"));
        (await pair.ImportAsync(database)).Ok();
        await pair.AssertSameAsync(database, "SELECT count(v) FROM m WHERE room = 'kitchen'");

        await pair.Source.MustWriteAsync(database, "m,room=kitchen on=false 7");
        (await pair.ImportAsync(database)).Ok();
        await pair.AssertSameAsync(database, "SELECT * FROM m WHERE room = 'kitchen' AND time = 7");

        await pair.Source.MustWriteAsync(database, "m,room=kitchen v=9 8\nm,room=kitchen v=8 9");
        (await pair.ImportAsync(database)).Ok();
        await pair.AssertSameAsync(database, "SELECT * FROM m WHERE room = 'kitchen' AND time < 10");

        var last = await pair.ImportFromAsync($"http://127.0.0.1:{pair.Source.Port}", "--source-db", database);
        Assert.Matches(" 0 +0 +0\n", last.Ok().Output);
        Assert.Contains("No value is missing.", last.Output);
    }

    [Fact]
    public async Task Names_that_are_not_UTF8_are_reported()
    {
        await pair.FillAsync("latin", "m ok=1 1");
        foreach (var point in new[] { "caf\u00e9 v=1 1", "m caf\u00e9=1 1", "text s=\"caf\u00e9\" 1" })
        {
            // InfluxDB fails to save the list of fields, but keeps the field for the next write.
            for (var attempt = 0; attempt < 2; attempt++)
            {
                using var body = new ByteArrayContent(Encoding.Latin1.GetBytes(point));
                using var answer = await pair.Source.Http.PostAsync(
                    new Uri("/write?db=latin", UriKind.Relative), body, TestContext.Current.CancellationToken);
            }
        }

        var run = await pair.ImportAsync("latin");

        Assert.Equal((1, 2), (run.ExitCode, Total(run, "target")));
        Assert.Contains("error: latin.autogen.text: bytes that are not UTF-8", run.Error);
        Assert.Matches("field \"caf.\"::float is not copied: its name is not UTF-8", run.Error);
        Assert.Matches("measurement \"caf.\" in latin is not copied", run.Error);
    }

    [Fact]
    public async Task A_measurement_that_the_source_cannot_find_is_not_called_copied()
    {
        await pair.FillAsync("hidden", "m v=1 1\nm\\\\=x v=1 1");

        var run = await pair.ImportFromAsync($"http://127.0.0.1:{pair.Source.Port}", "--source-db", "hidden");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("its queries find no field to copy", run.Error);
    }

    [Fact]
    public async Task The_columns_and_keywords_of_a_newer_source_are_understood()
    {
        await pair.FillAsync("future", "past verbose=1 1");
        await using var newer = await FaultySource.StartNewerAsync(pair.Source);

        var run = await pair.ImportFromAsync(newer.Urls.Single(), "--source-db", "future");

        Assert.Contains("PAST LIMIT of policy autogen ON future are not copied", run.Ok().Error);
        await pair.AssertSameAsync("future", "SHOW RETENTION POLICIES; SELECT * FROM past");
    }

    [Theory]
    [InlineData("SHOW DATABASES", """{"values":[7]}""")]
    [InlineData("SHOW RETENTION", """{"columns":["name"],"values":[["autogen"]]}""")]
    [InlineData("SHOW SHARD", """{"columns":["database"],"values":[[]]}""")]
    [InlineData("SELECT count", """{"values":[[0]]}""")]
    public async Task An_answer_of_an_unknown_form_gives_a_message(string statement, string series)
    {
        await pair.FillAsync("form", "m v=1 1");
        var changed = $$"""{"results":[{"series":[{{series}}]}]}""";
        await using var odd = await FaultySource.StartAsync(pair.Source, (query, answer, _) =>
            query.StartsWith(statement, StringComparison.Ordinal) ? changed : answer);

        var run = await pair.ImportFromAsync(odd.Urls.Single(), "--source-db", "form");

        Assert.Equal(1, run.ExitCode);
        Assert.Matches("^trefoil: an answer has an unknown form[^\n]*\n$", run.Error);
    }

    [Fact]
    public async Task Expired_points_are_counted_and_a_shorter_policy_is_an_error()
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;
        await pair.FillAsync("old", $"m v=1 {now - (3 * Month)}\nm v=2 {now - Month}\nm v=3 {now}");
        await pair.Source.RowsAsync("ALTER RETENTION POLICY autogen ON old DURATION 60d", "");
        await pair.Target.QueryAsync(
            "CREATE DATABASE old WITH NAME own; CREATE RETENTION POLICY autogen ON old DURATION 7d REPLICATION 1");

        var shorter = await pair.ImportAsync("old");

        Assert.Equal((1, 2), (shorter.ExitCode, Total(shorter, "expired")));
        Assert.Contains("keeps its default policy own", shorter.Error);
        Assert.Contains("the target's policy is shorter", shorter.Error);

        await pair.Target.RowsAsync("ALTER RETENTION POLICY autogen ON old DURATION 60d", "");
        Assert.Equal(1, Total((await pair.ImportAsync("old")).Ok(), "expired"));
        Assert.Equal("2 3", await pair.ValuesAsync("SELECT v FROM old.autogen.m"));
    }

    [Fact]
    public async Task What_cannot_be_stored_is_named_and_the_rest_is_copied()
    {
        var many = string.Concat(Enumerable.Range(0, 30).Select(host => $"many,host={host} v=1 1\n"));
        await pair.FillAsync("loss", many + "tab,k=a\tb v=1 1\ntab,k=c v=2,_name=\"x\" 1");
        await pair.Source.RowsAsync("CREATE CONTINUOUS QUERY never ON loss BEGIN SELECT v INTO b FROM a END", "loss");

        var dry = await pair.ImportAsync("loss", "--dry-run");
        var run = await pair.ImportAsync("loss");

        const string Limit = "loss.autogen.many has 30 values of host, and the target's max_values_per_tag is 20";
        Assert.Contains($"error: {Limit}", dry.Error);
        Assert.StartsWith($"warning: {Limit}", run.Error);
        Assert.Equal((1, 11), (run.ExitCode, Total(run, "missing")));
        Assert.Matches("many: the target refused points: max-values-per-tag", run.Error);
        Assert.Matches("series 'tab,k=a.+b' is not copied", run.Error);
        Assert.Contains("field _name is not copied", run.Error);
        Assert.Matches("a continuous query is not copied: .* never ON loss", run.Error);
        Assert.Equal("c,2", await pair.ValuesAsync("SELECT * FROM loss..tab"));
    }

    [Fact]
    public async Task A_secured_source_needs_an_admin_and_what_stays_behind_is_reported()
    {
        using var influx = await InfluxServer.StartAsync("auth-enabled = true\n[subscriber]\nenabled = false");
        var (source, address) = (influx.Client, $"127.0.0.1:{influx.Client.Port}");
        await source.RowsAsync("CREATE USER ann WITH PASSWORD 's@me' WITH ALL PRIVILEGES", "");
        source.AddHeader("Authorization", "Basic " + Convert.ToBase64String("ann:s@me"u8));
        await source.QueryAsync("CREATE DATABASE safe; CREATE DATABASE _internal; "
            + $"CREATE SUBSCRIPTION feed ON safe.autogen DESTINATIONS ALL 'http://{address}'");
        await source.MustWriteAsync("safe", "m v=1 1");

        var wrong = await pair.ImportFromAsync($"http://ann:guess@{address}");
        var run = (await pair.ImportFromAsync($"http://ann:s%40me@{address}")).Ok();

        Assert.Equal(2, wrong.ExitCode);
        Assert.Contains("--source-password-file", wrong.Error);
        Assert.DoesNotContain("guess", wrong.Error);
        Assert.Matches("_internal\n.*users are not copied: ann.*\n.*of safe are not copied: feed", run.Error);
        Assert.Equal(
            """
            DATABASE  POLICY   SOURCE  TARGET  MISSING  SENT  EXPIRED
            safe      autogen  1       1       0        1     0
            Counts are field values. Continuous queries: 0. No value is missing.

            """,
            run.Output);
    }

    [Theory]
    [InlineData(Fault.BrokenOnce, 0, "")]
    [InlineData(Fault.LimitOnce, 0, "")]
    [InlineData(Fault.BusyOnce, 0, "the source is unavailable; retrying")]
    [InlineData(Fault.EndsEarly, 1, "the source's answer ends early")]
    [InlineData(Fault.LacksChunk, 1, "the source counts 2 values")]
    public async Task An_incomplete_answer_is_repeated_or_reported(Fault fault, int exitCode, string message)
    {
        await pair.FillAsync($"{fault}", "m,k=a v=1 1\nm,k=b v=2 2");
        await using var proxy = await FaultySource.StartAsync(pair.Source, fault);

        var run = await pair.ImportFromAsync(proxy.Urls.Single(), "--source-db", $"{fault}");

        Assert.True(run.ExitCode == exitCode, $"{run}");
        Assert.Contains(message, run.Error);
        Assert.Equal(exitCode == 0, await pair.ValuesAsync($"SELECT v FROM {fault}..m") == "1 2");
    }

    [Fact]
    public async Task A_wrong_source_is_explained()
    {
        await pair.FillAsync("known", "m v=1");

        Assert.Contains("use `trefoil ts write FILE`", (await pair.ImportFromAsync("export.txt")).Error);
        Assert.Contains("has no database 'unknown'", (await pair.ImportAsync("unknown")).Error);
        Assert.Contains("status 404", (await pair.ImportFromAsync($"http://127.0.0.1:{pair.Source.Port}/x")).Error);
        Assert.Equal(3, (await pair.ImportFromAsync($"http://127.0.0.1:{Ports.Take()}")).ExitCode);
    }
}
