using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

/// <summary>What cannot be answered rightly gets an error with a remedy, and changes nothing.</summary>
public sealed class RefusedStatementTests
{
    [Theory]
    [InlineData("SHOW SHARDS", "trefoil ts shards")]
    [InlineData("SHOW SHARD GROUPS", "trefoil ts shards")]
    [InlineData("SHOW SERIES WHERE v > 1", "invalid tag comparison in SHOW: v > 1")]
    [InlineData("SHOW TAG KEYS WHERE h > 'a' AND time > 0", "invalid tag comparison in SHOW: h > 'a'")]
    [InlineData("SHOW MEASUREMENTS WHERE h = \"a\"", "single quotes")]
    [InlineData("SHOW SERIES CARDINALITY WHERE s !~ /x/", "s is a field")]
    [InlineData("SHOW TAG VALUES WITH KEY = h WHERE _tagKey != 'h'", "use WITH KEY")]
    [InlineData("SHOW MEASUREMENTS ON *", "write ON *.*")]
    [InlineData("SHOW MEASUREMENTS ON *.autogen", "write ON *.*")]
    [InlineData("DELETE WHERE s != 'x'", "s is no tag")]
    [InlineData("DROP SERIES WHERE _name != 'm'", "name the measurements in FROM")]
    [InlineData("DELETE FROM db.autogen.m", "database not supported")]
    [InlineData("DELETE FROM none.m", "retention policy not found: none")]
    [InlineData("from(bucket: \"db\") |> range(start: -1h)", "Flux is not supported")]
    public async Task A_statement_is_refused(string statement, string error)
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync("m,h=a v=1,s=\"x\" 1");

        Assert.Contains(error, await store.QueryAsync(statement));
        Assert.Contains("[[1,1]]", await store.QueryAsync("SELECT v FROM m"));
    }

    [Theory]
    [InlineData("SHOW SERIES WHERE h = 'a'", "[[\"m,h=a\"]]")]
    [InlineData("SHOW SERIES WHERE _name = 'own'", "[[\"o,_name=own\"]]")]
    [InlineData("SHOW SERIES WHERE 1 = 2", "[{\"statement_id\":0}]")]
    [InlineData("SHOW MEASUREMENTS WHERE v > 1 AND (time = 1 OR time = 3)", "[[\"o\"]]")]
    [InlineData("DELETE WHERE h != 'b'", "h is no tag of n")]
    [InlineData("DELETE WHERE h::tag = 'a'; SHOW MEASUREMENTS", "[[\"n\"],[\"o\"]]")]
    public async Task Tags_are_told_from_fields_and_other_terms(string statement, string answer)
    {
        await using var store = await ServedStore.StartAsync();
        await store.WriteAsync("m,h=a v=1 1\nn h=\"b\" 1\no,_name=own v=2 1");

        Assert.Contains(answer, await store.QueryAsync(statement));
    }

    [Theory]
    [InlineData("POST", "/api/v2/query?org=o", "\"message\":\"Flux is not supported")]
    [InlineData("GET", "/api/v3/query_sql?q=SELECT+1", "SQL is not supported")]
    [InlineData("POST", "/api/v1/query_range", "PromQL is not supported")]
    [InlineData("GET", "/api/v1/label/__name__/values", "\"status\":\"error\"")]
    public async Task Another_language_is_told_what_to_use(string method, string target, string error)
    {
        await using var store = await ServedStore.StartAsync();

        var answer = await store.SendAsync(new HttpMethod(method), target);

        Assert.Matches("^400 .*In Grafana, use .* InfluxQL", answer);
        Assert.Contains(error, answer);
    }

    [Fact]
    public async Task The_statements_that_test_a_connection_succeed()
    {
        await using var store = await ServedStore.StartAsync();

        Assert.DoesNotContain("error", await store.QueryAsync("SHOW DIAGNOSTICS; SHOW STATS"));
    }

    [Theory]
    [InlineData("CREATE RETENTION POLICY p ON db DURATION INF REPLICATION")]
    [InlineData("ALTER RETENTION POLICY autogen ON db REPLICATION")]
    [InlineData("CREATE DATABASE other WITH REPLICATION")]
    public async Task Asking_for_more_copies_than_there_are_gets_a_warning(string statement)
    {
        await using var store = await ServedStore.StartAsync();
        await using var other = await ServedStore.StartAsync();

        Assert.Matches("warning.*REPLICATION 3 has no effect.*which is 1", await store.QueryAsync($"{statement} 3"));
        Assert.DoesNotMatch("warning|error", await other.QueryAsync($"{statement} 1"));
    }
}
