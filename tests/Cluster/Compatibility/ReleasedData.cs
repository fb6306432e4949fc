using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>An unpacked recording of build/record-release.sh, and the data that it holds.</summary>
/// <remarks>Old data is in snapshots, tables and base backups; new data only in logs and archives.</remarks>
internal sealed class ReleasedData : IDisposable
{
    private const string Expiry = "4102444800000";

    private static readonly string[] Ages = ["old", "new"];

    private readonly string _folder = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    /// <param name="name">The kind of cluster and the version, such as <c>lone-0.5.0</c>.</param>
    public ReleasedData(string name)
    {
        (Kind, Level) = (name.Split('-')[0], Release.Of(name.Split('-')[1]).Level);
        Release.Extract(name, _folder);
    }

    public string Kind { get; }

    public int Level { get; }

    private bool IsStandalone => Kind is "data" or "lone";

    private bool HasMovedKeys => IsStandalone && Level >= 5;

    public string PathOf(string name) => Path.Combine(_folder, name);

    /// <summary>Gives the nodes the recorded directories <c>NAME-1</c>, <c>NAME-2</c> and so on.</summary>
    public void MoveTo(SeededNodes nodes, string name = "node")
    {
        foreach (var (index, node) in nodes.All.Index())
        {
            Directory.CreateDirectory(Path.GetDirectoryName(node.Data)!);
            Directory.Move(PathOf($"{name}-{index + 1}"), node.Data);
            File.WriteAllBytes(Path.Combine(node.Data, "LOCK"), []); // A recording omits it, as it names a process.
        }
    }

    public async Task AwaitWholeAsync(SeededNode node)
    {
        await AwaitKeysAsync(node);
        await AwaitClaimsAsync(node);
        await AwaitPointsAsync(node);
        if (Kind != "static") // Its users are configuration, and in no backup.
        {
            await AssertUsersAsync(node);
        }
    }

    public static async Task AssertUsersAsync(SeededNode node)
    {
        foreach (var age in Ages)
        {
            await using var connection = await node.ConnectAsync();
            Assert.Equal("OK", (await connection.SendAsync("AUTH", age, "secret-of-the-fixture")).Text);
            Assert.StartsWith("NOPERM", (await connection.SendAsync("GET", "other")).Text, StringComparison.Ordinal);
        }
    }

    public async Task AwaitKeysAsync(SeededNode node)
    {
        foreach (var age in Ages)
        {
            foreach (var (command, reply) in Keys(age))
            {
                await Eventually.Equals(command, reply, () => node.CallAsync(command.Split(' ')), Deadline);
            }

            if (IsStandalone)
            {
                await using var connection = await node.ConnectAsync();
                Assert.Equal("OK", (await connection.SendAsync("SELECT", "3")).Text);
                Assert.Equal("three", (await connection.SendAsync("GET", $"{age}:elsewhere")).Text);
            }
        }

        Assert.Equal(14 + (Level >= 4 ? 2 : 0) + (HasMovedKeys ? 2 : 0), await CountKeysAsync(node));
    }

    public async Task AwaitClaimsAsync(SeededNode node)
    {
        foreach (var age in Ages)
        {
            await AskAsync(
                $"{age}/photo&lens=reliability", $"\"model\":{{\"prefix\":\"{age}\",\"version\":1}}",
                "\"value\":\"cat\"", "\"candidates\":3");
            if (Level >= 4)
            {
                await AskAsync($"diary/{age}&lens=skeptic", "Berlin", "\"candidates\":1");
                await AskAsync($"diary/{age}&lens=all&history=on", "Rome", "Paris", "Berlin");
                await AskAsync($"diary/{age}&lens=reliability", $"\"model\":{{\"prefix\":\"diary/{age}\"");
                await AskAsync($"erased/{age}&lens=all&history=on", "\"answers\":[]");
            }
        }

        if (Level >= 5)
        {
            await SeeAsync(
                () => NodeCalls.GetAsync($"{node.Api}/v1/contested?latent=true"), "latent/old", "latent/new");
        }

        Task AskAsync(string question, params string[] parts) =>
            SeeAsync(() => NodeCalls.GetAsync($"{node.Api}/v1/query?subject={question}"), parts);
    }

    public async Task AwaitPointsAsync(SeededNode node)
    {
        foreach (var (index, age) in Ages.Index())
        {
            await AskAsync(
                $"SELECT f, i, s, b FROM room WHERE age = '{age}'",
                $"""[["1970-01-01T00:00:0{index + 1}Z",1.5,2,"x",true]]""");
            await AskAsync("SHOW CONTINUOUS QUERIES", $"CREATE CONTINUOUS QUERY {age} ON d");
        }

        if (Level >= 4)
        {
            await AskAsync("SELECT count(v), sum(v) FROM pods", "Z\",1004,1007]]");
            await AskAsync("SELECT sum(v) FROM pods WHERE pod = 'cold'", "Z\",1]]");
            await AskAsync("SELECT sum(v) FROM pods WHERE pod = 'revived'", "Z\",4]]");
        }

        if (Level >= 5)
        {
            await AskAsync("SELECT count(v), sum(v) FROM history.days", "Z\",400,40200]]");
            await AskAsync("SELECT count(v), sum(v) FROM history.days WHERE time > 150d", "Z\",100,17550]]");
        }

        if (Kind == "static")
        {
            await AskAsync("SELECT sum(v) FROM mixed", "Z\",3.5]]");
        }

        Task AskAsync(string statement, string part) => SeeAsync(() => node.QueryAsync(statement), part);
    }

    public static Task SeeAsync(Func<Task<(int Status, string Body)>> ask, params string[] parts) => Eventually.See(
        "the answer", string.Join(" and ", parts), ask, answer => parts.All(answer.Body.Contains), Deadline);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The keys of database 0, in all shards.</summary>
    private static async Task<int> CountKeysAsync(SeededNode node)
    {
        var topology = await node.TopologyAsync();
        var primaries = topology.Nodes.Where(member => topology.SlotCountOf(member.Id) > 0);
        var sizes = await Task.WhenAll(primaries.Select(each => RespCall.RunAsync(each.Endpoints.RespPort, "DBSIZE")));
        return sizes.Sum(int.Parse);
    }

    private IEnumerable<(string Command, string Reply)> Keys(string age)
    {
        yield return ($"GET {age}:string", "text");
        yield return ($"PEXPIRETIME {age}:string", Expiry);
        yield return ($"HGETALL {age}:hash", "f 1 g two");
        yield return ($"EVAL return(redis.call('HPEXPIRETIME',KEYS[1],'FIELDS',1,'g')[1]) 1 {age}:hash", Expiry);
        yield return ($"LRANGE {age}:list 0 -1", "a b c");
        yield return ($"SORT_RO {age}:set ALPHA", "x y");
        yield return ($"ZRANGE {age}:zset 0 -1 WITHSCORES", "m 1.5 n 2");
        yield return ($"PFCOUNT {age}:hll", "3");
        yield return ($"EVAL return(redis.call('XRANGE',KEYS[1],'-','+')[1][2]) 1 {age}:stream", "f v");
        yield return ($"EVAL return(redis.call('XPENDING',KEYS[1],'group')[4][1]) 1 {age}:stream", "reader 1");
        yield return ($"FCALL {age} 1 {age}:string", age);
        if (Level >= 4)
        {
            yield return ($"GET {age}:count", "93"); // Its records have receipts.
        }

        if (HasMovedKeys)
        {
            yield return ($"LLEN {age}:moved", "100");
            yield return ($"LINDEX {age}:moved -1", $"{new string('x', 999)}100");
        }
    }
}
