using System.Text;
using Trefoil.Cli;
using Trefoil.KeyValue.Transport;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Wire.Rdb;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.Cli.Keys;

/// <summary><c>trefoil kv import FILE</c> into a server in this process.</summary>
public sealed class ImportFileTests : IAsyncLifetime
{
    private readonly string _scratch = Path.GetTempFileName();
    private LoopbackServer _server = null!;
    private LoopbackClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await LoopbackServer.StartAsync(RespTransport.Auto, RespSession.Whole().Upgraded());
        _server.Cluster.Move(0, "127.0.0.1", _server.Endpoint.Port);
        _client = await _server.ConnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
        File.Delete(_scratch);
    }

    [Theory]
    [InlineData("redis-8.8")]
    [InlineData("valkey-9.1")]
    public async Task Every_type_arrives_with_its_expiries_and_database(string sample)
    {
        await BecomeStandaloneAsync();

        var (code, said) = await ImportAsync(RdbSamples.PathOf(sample));

        Assert.Equal((0, "keys: 9 stored, 0 expired, 0 refused, 0 existing; libraries of functions: 1"), (code, said));
        Assert.Equal(":4102444800000", await _client.CallAsync("PEXPIRETIME", "string"));
        Assert.Equal(
            "*[:4102444800000,:-1]", await _client.CallAsync("HPEXPIRETIME", "fields", "FIELDS", "2", "a", "b"));
        Assert.Equal("*[:1,$1-1,$1-1,*[*[$c,$1]]]", await _client.CallAsync("XPENDING", "stream", "g"));
        Assert.Equal(":42", await _client.CallAsync("FCALL", "answer", "0"));
        await _client.CallAsync("SELECT", "3");
        Assert.Equal("$3", await _client.CallAsync("GET", "other"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2 << 20)]
    public async Task Hashes_of_Redis_8_10_get_the_names_of_their_template(int textBytes)
    {
        File.WriteAllBytes(_scratch, TemplateSamples.File(textBytes: textBytes));

        var (code, said) = await ImportAsync(_scratch);

        Assert.Equal((0, "keys: 3 stored, 0 expired, 0 refused, 0 existing; libraries of functions: 0"), (code, said));
        Assert.Equal("*[$17,$one,$name,$ann]", await _client.CallAsync("HGETALL", "packed"));
        Assert.Equal(":4102444800000", await _client.CallAsync("PEXPIRETIME", "packed"));
        Assert.Equal("$2", await _client.CallAsync("HGET", "plain", "17"));
        Assert.Equal($":{textBytes}", await _client.CallAsync("HSTRLEN", "plain", "name"));
    }

    [Theory]
    [InlineData("aof-base")]
    [InlineData("aof-preamble")]
    public async Task The_base_of_an_append_only_file_is_refused_because_it_lacks_the_later_writes(string field)
    {
        Save(rdb => rdb.Aux(field, 0));
        Assert.Equal(0, (await ImportAsync(_scratch)).Code);
        Save(rdb => rdb.Aux(field, 1));

        var (code, said) = await ImportAsync(_scratch);

        Assert.Equal(1, code);
        Assert.Contains("lacks the later writes. Start Redis or Valkey on its directory", said);
    }

    [Fact]
    public async Task A_sharded_cluster_takes_one_database_only_when_it_is_named()
    {
        var refused = await ImportAsync(RdbSamples.PathOf("redis-8.8"));
        Assert.Equal((1, ":0"), (refused.Code, await _client.CallAsync("DBSIZE")));
        Assert.Contains("keys in database 3, but a sharded cluster has only database 0", refused.Said);

        Assert.Equal(0, (await ImportAsync(RdbSamples.PathOf("redis-8.8"), "--source-db", "3")).Code);
        Assert.Equal("*[$other]", await _client.CallAsync("KEYS", "*"));
    }

    [Fact]
    public async Task Keys_of_other_types_stop_it_before_any_write_unless_they_are_skipped()
    {
        var (code, said) = await ImportAsync(RdbSamples.PathOf("redis-8.8-foreign"));
        Assert.Equal((1, ":0"), (code, await _client.CallAsync("DBSIZE")));
        Assert.Contains("refused \"vectors\" in database 0: Trefoil has no module type vectorset", said);
        Assert.Contains("refused \"ring\" in database 0: Trefoil has no array", said);

        (code, said) = await ImportAsync(RdbSamples.PathOf("redis-8.8-foreign"), "--skip-unsupported");
        Assert.Equal((0, "*[$1,$2]"),
            (code, $"*[{await _client.CallAsync("GET", "before")},{await _client.CallAsync("GET", "after")}]"));
        Assert.Contains("2 stored, 0 expired, 3 refused", said);
    }

    [Fact]
    public async Task Existing_keys_are_kept_unless_they_are_to_be_replaced()
    {
        await _client.CallAsync("SET", "small", "mine");
        await _client.CallAsync("SET", "large", "mine");
        Save(rdb =>
        {
            Key(rdb, "small", "theirs");
            Key(rdb, "large", new string('x', 3 << 20));
            rdb.ExpireTimeMs(1);
            Key(rdb, "gone", "theirs");
        });

        var (dry, kept) = (await ImportAsync(_scratch, "--dry-run"), await ImportAsync(_scratch));
        Assert.Matches(@"0 +string +3\nkeys: 0 to store, 1 expired, 0 refused, 2 existing", dry.Said);
        Assert.Equal((1, 1, "$mine"), (dry.Code, kept.Code, await _client.CallAsync("GET", "large")));
        Assert.Contains("0 stored, 1 expired, 0 refused, 2 existing", kept.Said);

        Assert.Equal(0, (await ImportAsync(_scratch, "--replace")).Code);
        Assert.Equal(($":{3 << 20}", ":-1"),
            (await _client.CallAsync("STRLEN", "large"), await _client.CallAsync("TTL", "large")));
        Assert.Equal(("$theirs", ":2"), (await _client.CallAsync("GET", "small"), await _client.CallAsync("DBSIZE")));
    }

    [Fact]
    public async Task A_dry_run_writes_nothing()
    {
        var (code, said) = await ImportAsync(
            RdbSamples.PathOf("valkey-9.1"), "--dry-run", "--source-db", "0", "-o", "json");

        Assert.Equal(
            (0, ":0", "*[]"), (code, await _client.CallAsync("DBSIZE"), await _client.CallAsync("FUNCTION", "LIST")));
        Assert.Contains("\"stored\": 8,", said);
    }

    [Theory]
    [InlineData(16)]
    [InlineData(17)]
    [InlineData(81)]
    public async Task A_newer_version_is_refused_only_at_a_type_or_opcode_that_is_unknown(int version)
    {
        foreach (var unknown in new byte[] { 99, 241 })
        {
            Save(version, rdb =>
            {
                Key(rdb, "small", "1");
                rdb.Byte(unknown);
                rdb.String("new"u8);
            });
            var (code, said) = await ImportAsync(_scratch, "--skip-unsupported");
            Assert.Equal((1, ":0"), (code, await _client.CallAsync("DBSIZE")));
            Assert.Matches($"has RDB version {version} .* unknown type {unknown} .* Nothing was written", said);
        }

        Save(version, rdb =>
        {
            Key(rdb, "small", "1");
            Key(rdb, "large", new string('x', 2 << 20));
        });

        Assert.Equal(0, (await ImportAsync(_scratch)).Code);
        Assert.Equal("$1", await _client.CallAsync("GET", "small"));
        Assert.Equal($":{2 << 20}", await _client.CallAsync("STRLEN", "large"));
    }

    [Theory]
    [InlineData(0, "is not an RDB file")]
    [InlineData(-1, "is damaged or incomplete: its checksum is wrong. Nothing was written.")]
    public async Task A_file_that_cannot_be_read_says_why_and_writes_nothing(int changed, string reason)
    {
        var bytes = RdbSamples.Read("redis-8.8");
        bytes[changed < 0 ? ^1 : changed] += 2;
        await File.WriteAllBytesAsync(_scratch, bytes, TestContext.Current.CancellationToken);

        var (code, said) = await ImportAsync(_scratch, "--source-db", "0");

        Assert.Equal((1, ":0"), (code, await _client.CallAsync("DBSIZE")));
        Assert.Contains(reason, said);
    }

    [Theory]
    [InlineData("redis://ann:secret@127.0.0.1:x")]
    [InlineData("redis:/ann:secret@127.0.0.1:1")]
    [InlineData("a.rdb redis://ann:secret@127.0.0.1:1")]
    [InlineData("redis://:secret@127.0.0.1:1/1 --source-db 2")]
    [InlineData("redis://:secret@127.0.0.1:1 --follow --replace")]
    [InlineData("a.rdb --follow")]
    public async Task Bad_usage_exits_2_and_shows_no_password(string arguments)
    {
        var (code, said) = await ImportAsync(arguments.Split(' '));

        Assert.Equal(2, code);
        Assert.DoesNotContain("secret", said);
    }

    [Fact]
    public async Task Only_the_first_word_is_a_verb_and_options_before_it_count()
    {
        Save(rdb => Key(rdb, "import", "1"));
        var node = $"127.0.0.1:{_server.Port}";

        Assert.Equal(0, (await RunAsync("kv", "--node", node, "import", _scratch)).Code);
        var root = CommandLine.Root();
        var words = Trefoil.Cli.Keys.KvCommand.SettleVerb(
            root.Subcommands.Single(verb => verb.Name == "kv"), ["kv", "--node", node, "get", "import"]);

        Assert.Equal("$1", await _client.CallAsync("GET", "import"));
        Assert.Equal(["get", "import"], root.Parse(words).GetValue<string[]>("command")!);
    }

    [Fact]
    public async Task A_file_in_gzip_is_unpacked_and_a_cut_one_is_refused()
    {
        Save(rdb => Key(rdb, "packed", "1"));
        var packed = Input.FileRun.Gzip(File.ReadAllBytes(_scratch));

        File.WriteAllBytes(_scratch, packed[..^4]);
        Assert.Contains("The gzip data is truncated", (await ImportAsync(_scratch)).Said, StringComparison.Ordinal);
        File.WriteAllBytes(_scratch, packed);
        Assert.Equal(0, (await ImportAsync(_scratch)).Code);
        Assert.Equal("$1", await _client.CallAsync("GET", "packed"));
    }

    private static void Key(RdbWriter rdb, string key, string value)
    {
        rdb.Byte(RdbType.String);
        rdb.String(Encoding.ASCII.GetBytes(key));
        rdb.String(Encoding.ASCII.GetBytes(value));
    }

    private static async Task<(int Code, string Said)> RunAsync(params string[] arguments)
    {
        using var said = new StringWriter { NewLine = "\n" };
        var code = await CommandLine.RunAsync(arguments, said, said);
        return (code, string.Join('\n', said.ToString().Trim().Split('\n').Where(line => !line.Contains(" %"))));
    }

    private Task<(int Code, string Said)> ImportAsync(params string[] arguments) =>
        RunAsync(["kv", "import", .. arguments, "--node", $"127.0.0.1:{_server.Port}"]);

    private async Task BecomeStandaloneAsync()
    {
        _client.Dispose();
        _server.Cluster.SetStandalone(true);
        _client = await _server.ConnectAsync();
    }

    private void Save(Action<RdbWriter> keys) => Save(RdbVersion.Plain, keys);

    private void Save(int version, Action<RdbWriter> keys)
    {
        using var rdb = new RdbWriter();
        rdb.Header(version);
        keys(rdb);
        rdb.End(0);
        File.WriteAllBytes(_scratch, rdb.Written);
    }
}
