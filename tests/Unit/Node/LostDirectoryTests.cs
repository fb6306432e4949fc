using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Client;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Node.Static;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>A node of a static cluster starts with an empty data directory.</summary>
public sealed class LostDirectoryTests : IDisposable
{
    private const string Remedy = "delete the file 'data-lost'";

    private static readonly NodeId One = new(1, 1), Two = new(2, 2);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-lost-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Prng _random = new(1);

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    [Slow]
    public async Task What_only_that_node_had_gives_errors_until_the_operator_accepts_the_loss()
    {
        int[] lines = [Loopback.FreePort(), Loopback.FreePort()], api = [Loopback.FreePort(), Loopback.FreePort()];
        int[] resp = [Loopback.FreePort(), Loopback.FreePort()];
        var nodes = lines.Select((port, i) => $"""
            [[nodes]]
            id = "n{i}"
            address = "127.0.0.1:{port}"
            shards = [{i}]
            resp_port = {resp[i]}
            api_port = {api[i]}
            rpc_port = {Loopback.FreePort()}

            """);
        await File.WriteAllTextAsync(PathOf("cluster.toml"), $"shard_count = 2\nreplication_factor = 1\n{string.Concat(nodes)}", Ended);
        await using var staying = await StartAsync("n0");
        await using (await StartAsync("n1"))
        {
            await SendAsync(lines[0], "query?q=CREATE+DATABASE+d", "");
            var points = string.Concat(Enumerable.Range(0, 300).Select(n => $"m,s={n} v=1 {n}\n"));
            Assert.Equal("204 ", await SendAsync(lines[0], "write?db=d", points));
        }

        Directory.Delete(PathOf("n1"), recursive: true);
        await (await StartAsync("n1")).DisposeAsync();
        await using var wiped = await StartAsync("n1");

        Assert.Contains(Remedy, await CountAsync(0));
        Assert.Contains("shard 1 has no other known copy", await CountAsync(1));
        Assert.Contains(Remedy, await SendAsync(api[1], "v1/query?prefix=c"));
        Assert.Contains(Remedy, await GetKeyAsync(resp[1]));

        File.Delete(PathOf("n1/data-lost"));
        await Eventually.True("the rest is counted", async () => (await CountAsync(0)).Contains("\"count\""), Deadline);
        Assert.StartsWith("200 ", await SendAsync(api[1], "v1/query?prefix=c"));
        Assert.Null(await GetKeyAsync(resp[1]));

        Task<string> CountAsync(int node) => SendAsync(lines[node], "query?db=d&q=SELECT+count(v)+FROM+m");
    }

    [Fact]
    public void The_old_directory_can_be_put_back_until_the_loss_is_accepted()
    {
        var (peer, old, empty) = (Open(One, Two, new()), Open(Two, One, new()), new MemoryDisk());
        var replacement = Open(Two, One, empty);
        Assert.False(IsLostAfterMeeting(old, peer));
        Assert.True(IsLostAfterMeeting(replacement, peer));
        Assert.False(IsLostAfterMeeting(old, peer));

        empty.Delete(KnownDirectories.LossFile);

        Assert.False(IsLostAfterMeeting(Open(Two, One, empty), peer));
        Assert.True(IsLostAfterMeeting(old, peer));
    }

    [Fact]
    public void A_node_that_has_left_the_file_returns_as_a_new_one()
    {
        var disk = new MemoryDisk();
        IsLostAfterMeeting(Open(Two, One, new()), Open(One, Two, disk));

        Open(One, new NodeId(3, 3), disk);

        Assert.False(IsLostAfterMeeting(Open(Two, One, new()), Open(One, Two, disk)));
    }

    private static bool IsLostAfterMeeting(KnownDirectories two, KnownDirectories one)
    {
        two.Take(one.IntroductionTo(Two));
        one.Take(two.IntroductionTo(One));
        return two.IsLossOpen;
    }

    /// <summary>The key's slot belongs to the second node.</summary>
    private static async Task<string?> GetKeyAsync(int port)
    {
        var (connection, _) = await RespConnection.ConnectAsync(new("127.0.0.1", port), Deadline, TimeProvider.System, Ended);
        await using var open = connection!;
        return (await open.SendAsync("GET", "a")).Text;
    }

    private KnownDirectories Open(NodeId self, NodeId peer, MemoryDisk disk) =>
        KnownDirectories.Open(disk, self, [peer], _random, out _)!;

    private string PathOf(string name) => Path.Combine(_directory, name);

    private async Task<NodeHost> StartAsync(string id)
    {
        var config = new NodeConfig
        {
            DataDir = PathOf(id),
            ClusterFile = PathOf("cluster.toml"),
            NodeId = id,
            Assertions = true,
            TimeSeries = true,
        };
        var (host, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, Ended);
        Assert.True(host is not null, failure?.Message);
        return host;
    }

    private async Task<string> SendAsync(int port, string target, string? body = null)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, $"http://127.0.0.1:{port}/{target}");
        request.Content = body is null ? null : new StringContent(body);
        using var answer = await _http.SendAsync(request, Ended);
        return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(Ended)}";
    }
}
