using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Trefoil.Assertions.Sync;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Compatibility.EmbeddedNodes;

namespace Trefoil.Unit.Compatibility;

/// <summary>A data directory of release 0.1.0 opens whole. The archive has a README on how it was made.</summary>
public sealed class ReleaseDataTests : IDisposable
{
    /// <summary>When the archive was made. Hints expire, so they are read as of this time.</summary>
    private const long WrittenAtMs = 1798226768527;

    private static readonly NodeId AbsentMember = new(0x2e437f9e432a86fb, 0x36f227b8c49bd5c5);

    private readonly EmbeddedNodes _nodes = new();
    private readonly HttpClient _http = new();
    private readonly NodeConfig _config;

    public ReleaseDataTests()
    {
        _config = _nodes.Config("a") with
        {
            ClusterName = "fixture",
            Assertions = true,
            TimeSeries = true,
            ApiPort = Loopback.FreePort(),
            LineProtocolPort = Loopback.FreePort(),
        };
        using var archive = File.OpenRead(Repository.Data("release-0.1.0/data.tar.gz"));
        using var tar = new GZipStream(archive, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, _config.DataDir, overwriteFiles: false);
    }

    public void Dispose()
    {
        _http.Dispose();
        _nodes.Dispose();
    }

    [Fact]
    public async Task Every_key_claim_and_point_is_served()
    {
        await using var host = await _nodes.StartAsync(_config);
        await Eventually.True(
            "keys are served", async () => !(await SendAsync(_config, "GET old:string")).IsError, Deadline);

        Assert.Equal((2, 16384), (host.Cluster.Topology.Nodes.Count, host.Cluster.Topology.AssignedSlots));
        Assert.Equal("feature-level 5", await ReplyAsync("CONFIG GET feature-level"));
        await AssertKeysAsync();
        await AssertClaimsAsync();
        await AssertPointsAsync();
        AssertLogged("recovered 14 keys .* 8 from the snapshot .* torn bytes dropped 0");
        AssertLogged("assertions: .* 16 records recovered .* [1-9][0-9]* of them from the WAL, torn bytes dropped 0");
        AssertLogged("time series: .* 2 records replayed from the WAL, torn bytes dropped 0");
    }

    [Fact]
    public void Every_claim_hint_is_kept()
    {
        var hints = ReceivedRecords.Read(Hints("wal/hints"));

        Assert.Empty(hints.Errors);
        Assert.Equal(
            [
                "4e0d96f499840f90bfea9be1e72c475c25fb81f2749d1cc96e99454ac9232a4f",
                "da85f1abe8cc77ade1c6982bc824bf6875b1fdf2d61f97eaa28ed7be36be41a2",
            ],
            hints.Records.Select(record => record.Id.ToString()));
    }

    [Fact]
    public void Every_point_hint_is_kept()
    {
        var hints = Hints("wal/hints-ts").Select(hint => PointWrite.Parser.ParseFrom(hint.Span)).ToList();

        Assert.All(hints, hint => Assert.Equal("fixture", hint.Database));
        Assert.All(hints, hint => Assert.Contains("room", Encoding.ASCII.GetString(hint.Points.Span)));
        Assert.Equal(
            [1_000_000_000, 1_000_000_001, 2_000_000_000, 2_000_000_001],
            hints.Select(hint => BinaryPrimitives.ReadInt64LittleEndian(hint.Points.Span[sizeof(ulong)..])));
    }

    private async Task AssertKeysAsync()
    {
        foreach (var age in new[] { "old", "new" })
        {
            Assert.Equal("text", await ReplyAsync($"GET {age}:string"));
            Assert.Equal("42", await ReplyAsync($"GET {age}:integer"));
            Assert.Equal("soon", await ReplyAsync($"GET {age}:expiring"));
            Assert.Equal(4102444800000, (await SendAsync(_config, $"PEXPIRETIME {age}:expiring")).Integer);
            Assert.Equal("f 1 g two", await ReplyAsync($"HGETALL {age}:hash"));
            Assert.Equal("a b c", await ReplyAsync($"LRANGE {age}:list 0 -1"));
            Assert.Equal(["x", "y"], (await ReplyAsync($"SMEMBERS {age}:set")).Split(' ').Order());
            Assert.Equal("m 1.5 n 2", await ReplyAsync($"ZRANGE {age}:zset 0 -1 WITHSCORES"));
        }

        Assert.Equal(14, (await SendAsync(_config, "DBSIZE")).Integer); // without old:deleted
    }

    private async Task AssertClaimsAsync()
    {
        foreach (var subject in new[] { "old/voted", "new/voted", "hinted/one", "hinted/two" })
        {
            var winner = (await GetAsync(_config.ApiPort, $"v1/query?subject={subject}"))["answers"]![0]!["winner"]!;
            Assert.Equal($"value of {subject}", (string?)winner["assertion"]!["object"]!["value"]);
            Assert.Equal(
                subject.EndsWith("voted", StringComparison.Ordinal) ? ("Approved", 0.5) : ("Proposed", 0),
                ((string)winner["state"]!, (double)winner["votes"]!["sum"]!));
        }

        foreach (var subject in new[] { "old/retracted", "new/retracted" })
        {
            var answer = (await GetAsync(_config.ApiPort, $"v1/query?subject={subject}"))["answers"]![0]!;
            Assert.Equal((subject, 0), ((string)answer["subject"]!, (int)answer["candidates"]!));
        }

        string[] redacted =
        [
            "11413dda7c8b245583dae55b266fd05cb7f8b95411a0d767ccc24be9e0e20d63",
            "4e745ded50ac78a27b8d081d85a111606754b10f40f2d28be662503e7936a068",
        ];
        foreach (var id in redacted)
        {
            await GetAsync(_config.ApiPort, $"v1/assertions/{id}", HttpStatusCode.Gone);
        }
    }

    private async Task AssertPointsAsync()
    {
        var answer = await GetAsync(
            _config.LineProtocolPort, "query?db=fixture&epoch=ns&q=SELECT phase, f, i, s, b FROM room");
        Assert.Equal(
            [
                """[1000000000,"old",1.5,2,"x",true]""", """[1000000001,"old",2.5,null,null,null]""",
                """[2000000000,"new",1.5,2,"x",true]""", """[2000000001,"new",2.5,null,null,null]""",
            ],
            answer["results"]![0]!["series"]![0]!["values"]!.AsArray().Select(row => row!.ToJsonString()));
    }

    private void AssertLogged(string pattern) => Assert.Matches(pattern, string.Join('\n', _nodes.Lines));

    private async Task<string> ReplyAsync(string command)
    {
        var reply = await SendAsync(_config, command);
        return string.Join(' ', (reply.Items ?? [reply]).Select(item => item.Text));
    }

    /// <summary>The other member is absent, so no read can be confirmed.</summary>
    private async Task<JsonNode> GetAsync(int port, string path, HttpStatusCode status = HttpStatusCode.OK)
    {
        path += path.Contains('?', StringComparison.Ordinal) ? "&stale=true" : "?stale=true";
        var cancellation = TestContext.Current.CancellationToken;
        using var response = await _http.GetAsync(new Uri($"http://{_config.Bind}:{port}/{path}"), cancellation);
        var body = await response.Content.ReadAsStringAsync(cancellation);
        Assert.True(response.StatusCode == status, body);
        return JsonNode.Parse(body)!;
    }

    private IReadOnlyList<ReadOnlyMemory<byte>> Hints(string directory)
    {
        var opened = HintStore.Open(
            new FileDisk(_config.DataDir), directory, new HintLimits(), () => true, new Prng(1));
        using var store = Assert.IsType<HintOpenResult.Opened>(opened).Store;
        Assert.Equal([AbsentMember], store.Targets);
        return store.Next(WrittenAtMs)!.Hints;
    }
}
