using System.Text.Json;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Verbs;

/// <summary>kv, bench, completion and the shared options, against real nodes.</summary>
public sealed class ClientVerbTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private LocalCluster Cluster => Clusters.Sharded;

    private string[] Node => ["--node", Address(1)];

    [Fact]
    public async Task Kv_runs_one_command_or_those_on_stdin()
    {
        var lines = await KvAsync("""
            rpush {a}list "x y" 'it\'s' "\x41"
            multi
            incr {b}n
            incr {b}n
            exec
            multi
            incr {b}n
            incr {a}n
            exec
            get {b}n
            """);
        Assert.Equal((1, "3\nOK\nQUEUED\nQUEUED\n1\n2\nOK\nQUEUED\n2\n"), (lines.ExitCode, lines.Output));
        Assert.Contains(
            "EXECABORT Transaction discarded: its keys are on different nodes", lines.Error, StringComparison.Ordinal);

        Assert.Equal("x y\nit's\nA\n", (await KvAsync("", "lrange", "{a}list", "0", "-1")).Ok().Output);
        (await KvAsync("", "hset", "{a}hash", "@kv", "kv", "/h", "-x", "--", "--node", "-o")).Ok();
        var hash = JsonElement.Parse((await KvAsync("", "hgetall", "{a}hash", "-o", "json")).Ok().Output);
        Assert.Equal(("kv", "-o"), (hash.GetProperty("@kv").GetString(), hash.GetProperty("--node").GetString()));

        Assert.Equal("2\n2\n", (await KvAsync("\ufeffget {b}n\rget {b}n\r")).Ok().Output);
        var wrong = await KvAsync("", "incr", "{a}list");
        Assert.Equal((1, "", "WRONGTYPE"), (wrong.ExitCode, wrong.Output, wrong.Error.Split(' ')[0]));
    }

    [Fact]
    [Interop]
    public async Task The_repl_completes_follows_redirects_and_survives_ctrl_c()
    {
        var history = Path.Combine(Scratch, "history");
        var (first, second) = ($"{Address(1)}> ", $"{Address(2)}> ");
        using var terminal =
            new PseudoTerminal($"TREFOILCLI_HISTFILE='{history}' '{Tool.Trefoil}' kv --node {Address(1)}");
        await terminal.TypeAsync("", first);
        await terminal.TypeAsync("set k v ex ", "seconds [NX|XX|IFEQ comparison-value] [GET]");
        await terminal.TypeAsync("\u0015appe\t", "append ", "key value");
        await terminal.TypeAsync("a \"\\x1b\"\r", "(integer) 1", second);
        await terminal.TypeAsync("get a\r", "\"\\x1b\"\r\n", second);
        await terminal.TypeAsync("auth nobody secret\r", "(error) WRONGPASS", second);
        await terminal.TypeAsync("help client setn\t\r", "CLIENT SETNAME connection-name", second);
        await terminal.TypeAsync("subscribe news\r", "Ctrl-C stops");
        await Cluster.CallAsync(2, "publish", "news", "hello");
        await terminal.TypeAsync("", "3) \"hello\"");
        await terminal.TypeAsync("\x03", second);
        await terminal.TypeAsync("blpop {a}never 0\r", "blpop {a}never 0\r\n");
        await terminal.TypeAsync("\x03", "interrupted", second);
        await terminal.TypeAsync("\u0012appe\r", "(integer) 2", second);
        await terminal.TypeAsync("\e[A\r", "(integer) 3", second);
        await terminal.TypeAsync("\x04");

        Assert.Equal(0, await terminal.ExitCodeAsync());
        var kept = await File.ReadAllLinesAsync(history, TestContext.Current.CancellationToken);
        Assert.Equal(["append", "get", "help", "subscribe", "blpop", "append"], kept.Select(line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task Bench_deletes_its_data_and_writes_claims_only_if_told_to()
    {
        await Task.WhenAll(Cluster.Indexes.Select(node => ReadyAsync("--node", Address(node))));
        string[] bench =
            ["bench", .. Node, "--requests", "20", "--clients", "2", "--keyspace", "10", "--reads", "25", "-o", "json"];

        var bare = JsonElement.Parse((await Tool.TrefoilAsync(bench)).Ok().Output);
        Assert.Equal(["keys write 15", "keys read 5", "timeseries write 1500", "timeseries read 5"], Rows(bare));
        Assert.Equal(2, bare.GetProperty("results")[0].GetProperty("nodes").GetInt32());
        Assert.Equal("assertions", bare.GetProperty("skipped")[0].GetProperty("model").GetString());
        Assert.Empty(bare.GetProperty("left_behind").EnumerateArray());
        Assert.DoesNotContain(
            "bench", await BenchKeysAsync() + await JsonAsync(["ts", "databases", .. Node]), StringComparison.Ordinal);
        Assert.Empty((await JsonAsync(["assert", "query", "--prefix", "trefoil-bench", .. Node])).GetProperty("answers")
            .EnumerateArray());

        var claims = JsonElement.Parse((await RunAsync([.. bench, "assertions", "--yes", "--batch", "2"])).Ok().Output);
        Assert.Equal(["assertions write 30", "assertions read 5"], Rows(claims));
        var advice = claims.GetProperty("left_behind")[0].GetString()!;
        Assert.StartsWith("Up to 40 claims stay", advice, StringComparison.Ordinal);
        var erased = await RunAsync([.. advice.Split('\'')[1].Split(' ')[1..], .. Node]);
        Assert.StartsWith("40 claims erased", erased.Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_interrupted_bench_reports_and_cleans_up()
    {
        using var bench = Tool.Start(Tool.Trefoil,
            ["bench", "keys", .. Node, "--duration", "90", "--rate", "50", "--keyspace", "5", "-o", "json"]);
        var output = bench.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await Eventually.See("bench", "its keys", BenchKeysAsync, keys =>
            keys.Contains("bench", StringComparison.Ordinal), Deadline);

        await Tool.SignalAsync(bench.Id, "-TERM"); // A test runner in the background passes SIGINT on as ignored.

        Assert.True(JsonElement.Parse(await output).GetProperty("interrupted").GetBoolean());
        Assert.DoesNotContain("bench", await BenchKeysAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Http_verbs_find_their_port_over_tls_and_print_json()
    {
        var root = Scratch;
        string Write(string name, string text)
        {
            File.WriteAllText(Path.Combine(root, name), text);
            return Path.Combine(root, name);
        }

        (await RunAsync("cert", "init", "127.0.0.1", "--dir", Path.Combine(root, "certs"))).Ok();
        using var secure = new SeededNodes(
            "start", 1, 1, "--requirepass", "sesame", "--certs-dir", Path.Combine(root, "certs", "127.0.0.1"));
        await SeededNodes.StartAsync(secure.All);
        string[] to = ["--node", secure[0].Address, "--certs-dir", Path.Combine(root, "certs"), "--password-file",
            Write("password", "sesame")];
        await ReadyAsync(to);
        async Task<string> FieldAsync(string field, params string[] verb) =>
            $"{(await JsonAsync([.. verb, .. to])).GetProperty(field)}";

        var id = await FieldAsync(
            "id", "assert", "put", "--subject", "s", "--predicate", "p", "--value", "v", "--confidence", "1");
        Assert.Contains(id, await FieldAsync("assertion", "assert", "get", id), StringComparison.Ordinal);
        Assert.Equal(id, await FieldAsync("id", "assert", "watch", "--since", "0", "--limit", "1"));
        Assert.Equal("s", await FieldAsync("subject", "assert", "export"));
        Assert.Matches(
            $"^SUBJECT .*\ns +p +\"v\" +1 +{id}\n$", (await RunAsync(["assert", "export", "-o", "table", .. to])).Output);
        var claims = Write("claims", """{"subject":"s","predicate":"q","object":{"Text":"w"},"confidence":1}""");
        Assert.Equal("1", await FieldAsync("stored", "assert", "import", claims));
        Assert.Equal(
            2, JsonElement.Parse(await FieldAsync("answers", "assert", "query", "--subject", "s")).GetArrayLength());
        Assert.Contains(
            "decisions", await FieldAsync("answers", "assert", "explain", "--subject", "s"), StringComparison.Ordinal);
        Assert.Equal("True", await FieldAsync("changed", "assert", "vote", id, "--value", "1"));
        Assert.Equal("True", await FieldAsync("changed", "assert", "review", id, "--state", "Approved"));
        Assert.Equal("8", await FieldAsync("bytes", "ts", "write", Write("points", "m v=7 1\n")));
        Assert.Contains(",7]", await FieldAsync("results", "ts", "query", "SELECT v FROM m"), StringComparison.Ordinal);
        Assert.Contains("trefoil", await FieldAsync("databases", "ts", "databases"), StringComparison.Ordinal);
        Assert.Equal(6, JsonElement.Parse(await FieldAsync(
            "results", "bench", "--yes", "--requests", "2", "--clients", "1", "--keyspace", "2")).GetArrayLength());
        Assert.Equal("PONG\n", (await Tool.TrefoilAsync(["kv", "ping", .. to])).Ok().Output);
    }

    [Fact]
    public async Task Local_status_prints_json()
    {
        var second = (await JsonAsync("local", "status", "--dir", Cluster.Directory)).GetProperty("nodes")[1];

        Assert.Equal(
            (Address(2), 8192), (second.GetProperty("resp").GetString(), second.GetProperty("slots").GetInt32()));
    }

    [Fact]
    public async Task Bash_completes_with_the_script()
    {
        const string Script = """
            eval "$("$0" completion bash)"
            COMP_WORDS=("$0" cluster resh) COMP_CWORD=2
            $(complete -p trefoil | grep -o '_trefoil') "$0" resh cluster
            echo "${COMPREPLY[@]}"
            """;

        Assert.Equal("reshard\n", (await Tool.RunAsync("bash", "-c", Script, Tool.Trefoil)).Ok().Output);
    }

    private static IEnumerable<string> Rows(JsonElement report) => report.GetProperty("results").EnumerateArray()
        .Select(row => $"{row.GetProperty("model")} {row.GetProperty("operation")} {row.GetProperty("items")}");

    private static Task<ToolResult> RunAsync(params string[] arguments) => Tool.QuickVerbAsync(arguments);

    private static async Task<JsonElement> JsonAsync(params string[] arguments) =>
        JsonElement.Parse((await RunAsync([.. arguments, "-o", "json"])).Ok().Output);

    private static async Task ReadyAsync(params string[] to)
    {
        string[][] verbs = [["assert", "query", "--prefix", "trefoil-bench"], ["ts", "databases"], ["cluster", "check"]];
        foreach (var verb in verbs)
        {
            await Eventually.See(verb[0], "an answer", () => RunAsync([.. verb, .. to]), result =>
                result.ExitCode == 0, Deadline);
        }
    }

    private Task<ToolResult> KvAsync(string input, params string[] arguments) =>
        Tool.RunWithInputAsync(input, Tool.Trefoil, ["kv", .. Node, .. arguments]);

    private async Task<string> BenchKeysAsync() =>
        await Cluster.CallAsync(1, "keys", "trefoil-*") + await Cluster.CallAsync(2, "keys", "trefoil-*");

    private string Address(int node) => $"127.0.0.1:{Cluster.Resp(node)}";
}
