using System.IO.Compression;
using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary><c>trefoil ts write</c> of an InfluxDB export.</summary>
public sealed class ExportFileTests(PointNode served) : IClassFixture<PointNode>
{
    private readonly string _url = $"http://127.0.0.1:{served.Client.Port}";

    [Fact]
    public async Task Integers_are_widened_where_floats_follow_much_later()
    {
        var between = string.Concat(Enumerable.Repeat("other v=1i 1690000000000000000\n", 50_000));
        var file = Path.GetTempFileName();
        await using (var gzip = new GZipStream(File.Create(file), CompressionLevel.Fastest))
        {
            var text = $"# DML\n# CONTEXT-DATABASE:wide\npower v=1i 1\n{between}power v=2.5 2\npower v=3.5 3\n";
            await gzip.WriteAsync(Encoding.UTF8.GetBytes(text), TestContext.Current.CancellationToken);
        }

        var run = await Tool.TrefoilAsync("ts", "write", file, "--url", _url);
        File.Delete(file);

        Assert.Contains("v is stored as float; its integer values are widened", run.Ok().Error);
        Assert.Equal("[1,1] [2,2.5] [3,3.5]", await RowsAsync("SELECT * FROM wide..power"));
    }

    [Fact]
    public async Task Values_that_cannot_be_widened_keep_their_type_under_a_free_name()
    {
        await served.Client.QueryAsync("CREATE DATABASE kept");
        await served.Client.MustWriteAsync("kept", "m n=1i 0");
        const string Export = """
            # CONTEXT-DATABASE:kept
            m v=-9007199254740992i,n=2u 1
            m v=9007199254740993i,n=18446744073709551615u 2
            m v_string="a=\"",v="x
            y",n=2 3
            m v=0.5,a\=\ b=1u 4
            m v=7u,a\=\ b=true 5
            """;

        var run = await WriteAsync(Export);
        await WriteAsync(Export);

        Assert.Contains("its string values are kept as v_string_\n", run.Error);
        Assert.Equal("[1,-9007199254740992] [4,0.5] [5,7]", await RowsAsync("SELECT v FROM kept..m"));
        Assert.Equal("[0,1] [1,2]", await RowsAsync("SELECT n FROM kept..m"));
        Assert.Equal(
            """[2,null,null,18446744073709551615,9007199254740993,null,null] [3,null,2,null,null,"a=\"","x\ny"] """
            + "[5,true,null,null,null,null,null]",
            await RowsAsync("SELECT /_/ FROM kept..m"));
    }

    [Fact]
    public async Task An_existing_policy_and_default_stay()
    {
        await served.Client.QueryAsync("CREATE DATABASE h WITH DURATION 90d NAME raw");

        var run = await WriteAsync(TwoPolicies("h"));

        Assert.Contains("keeps its duration of 90d", run.Error);
        Assert.DoesNotContain("has no points", run.Error);
        Assert.Contains("""["raw","2160h0m0s","24h0m0s",1,true]""", await RowsAsync("SHOW RETENTION POLICIES ON h"));
        Assert.Equal("[0,1]", await RowsAsync("SELECT count(v) FROM h..power"));
    }

    [Fact]
    public async Task An_empty_default_policy_gets_a_warning_whose_remedy_works()
    {
        const string Remedy = "ALTER RETENTION POLICY raw ON fresh DEFAULT";

        var run = await WriteAsync(TwoPolicies("fresh"));

        Assert.Matches($"warning: the default policy of fresh has no points.*{Remedy}\n", run.Error);
        await served.Client.QueryAsync(Remedy);
        Assert.Equal("[0,1]", await RowsAsync("SELECT count(v) FROM fresh..power"));
    }

    private static string TwoPolicies(string database) => $"""
        # DDL
        CREATE DATABASE {database} WITH NAME autogen
        CREATE RETENTION POLICY raw ON {database} DURATION 0s REPLICATION 1
        # DML
        # CONTEXT-DATABASE:{database}
        # CONTEXT-RETENTION-POLICY:raw
        power v=1
        """;

    private async Task<ToolResult> WriteAsync(string export) =>
        (await Tool.RunWithInputAsync(export, Tool.Trefoil, "ts", "write", "-", "--url", _url)).Ok();

    private async Task<string> RowsAsync(string query) => string.Join(' ', await served.Client.RowsAsync(query, ""));
}
