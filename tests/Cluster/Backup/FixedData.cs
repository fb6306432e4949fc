using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Data that is written once, with a user, a setting and a function, and what the first cluster answered about it.</summary>
/// <param name="bulkKeys">How many keys of 1000 bytes it has.</param>
/// <param name="usesDatabases">It also has a key that SWAPDB brought to database 7.</param>
internal sealed class FixedData(int bulkKeys, bool usesDatabases)
{
    public const string Library = "#!lua name=shop\nredis.register_function('greet', function() return 'hello' end)";

    private static readonly string[] Lenses =
        ["recency", "all", "confidence", "vote", "authority", "consensus", "skeptic", "layered"];

    private static readonly string[] Statements =
    [
        "SHOW DATABASES", "SHOW RETENTION POLICIES", "SHOW FIELD KEYS FROM room", "SHOW SERIES FROM room",
        "SELECT * FROM room GROUP BY *", "SELECT * FROM month.recent",
    ];

    private readonly Dictionary<string, string> _answers = [];

    /// <summary>The claim that wins by recency, so that its retraction changes the answers.</summary>
    public string Winner { get; private set; } = "";

    public static async Task<FixedData> WriteAsync(Site site, int bulkKeys, bool usesDatabases = false)
    {
        var data = new FixedData(bulkKeys, usesDatabases);
        await Task.WhenAll(data.WriteKeysAsync(site), data.WriteClaimsAsync(site), WritePointsAsync(site));
        await site.ChangeAsync("ACL", "SETUSER", "ann", "on", ">ann-pw", "~type:*", "+@all", "-@dangerous");
        await site.ChangeAsync("CONFIG", "SET", "assertion-cool-down", "4711");
        await site.InsistAsync("/v1/admin/sync", "");
        foreach (var (name, ask) in data.Questions(site))
        {
            data._answers[name] = await ask();
        }

        Assert.Contains(data.Winner, data._answers["recency"], StringComparison.Ordinal);
        return data;
    }

    /// <summary>Every answer is equal byte for byte, the user can log in, and the setting holds.</summary>
    public async Task CompareAsync(Site site)
    {
        foreach (var (name, ask) in Questions(site))
        {
            await Eventually.Equals(name, _answers[name], ask, TimeSpan.FromSeconds(30));
        }

        await using var ann = site.ClientOf("ann", "ann-pw");
        Assert.Equal("text", (await ann.SendAsync("GET", "type:string")).Text);
        Assert.StartsWith("NOPERM", (await ann.SendAsync("GET", "bulk:0")).Text, StringComparison.Ordinal);
        Assert.Equal("assertion-cool-down 4711", await site.CallAsync(site.Running.First(), "CONFIG", "GET", "assertion-cool-down"));
        foreach (var primary in await site.PrimariesAsync())
        {
            await Eventually.Equals("the function", "hello", () => site.CallAsync(primary, "FCALL", "greet", "0"), Site.Deadline);
        }

        if (usesDatabases)
        {
            await using var seventh = site.ClientOf("ann", "ann-pw", database: 7);
            Assert.Equal("swapped", (await seventh.SendAsync("GET", "type:string")).Text);
        }
    }

    private IEnumerable<(string Name, Func<Task<string>> Ask)> Questions(Site site)
    {
        foreach (var lens in Lenses)
        {
            // stableThrough tells when the node last repaired with its peers, and is not part of the data.
            yield return (lens, async () => Regex.Replace(
                (await site.InsistAsync($"/v1/query?prefix=drug/&explain=true&lens={lens}")).Body, @"""stableThrough"":\d+", ""));
        }

        foreach (var statement in Statements)
        {
            yield return (statement, async () => (await site.QueryAsync(statement)).Body);
        }

        string[] reads =
        [
            "GET type:string", "HMGET type:hash a b", "PEXPIRETIME type:hash", "LRANGE type:list 0 -1",
            "SMISMEMBER type:set a b c", "ZRANGE type:zset 0 -1 WITHSCORES",
        ];
        yield return ("keys", async () => string.Join('\n', (await Task.WhenAll(reads
                .Concat(Enumerable.Range(0, bulkKeys).Select(n => $"GET bulk:{n}")).Select(read => site.Keys.SendAsync(read.Split(' ')))))
            .SelectMany(reply => reply.Items ?? [reply]).Select(reply => reply.Text ?? $"{reply.Integer}")));
    }

    private async Task WriteKeysAsync(Site site)
    {
        var random = new Prng(1);
        string[] writes =
        [
            "SET type:string text", "HSET type:hash a 1 b 2", "EXPIRE type:hash 3000000", "RPUSH type:list a b c",
            "SADD type:set a b", "ZADD type:zset 1.5 a -2 b",
            .. Enumerable.Range(0, bulkKeys).Select(
                n => $"SET bulk:{n} {string.Concat(Enumerable.Range(0, 200).Select(_ => $"{random.Below(1 << 20):x5}"))}"),
        ];
        foreach (var group in writes.Take(6).Chunk(1).Append(writes[6..]))
        {
            Assert.All(await Task.WhenAll(group.Select(write => site.Keys.SendAsync(write.Split(' ')))),
                reply => Assert.False(reply.IsError, reply.Text));
        }

        var primary = (await site.PrimariesAsync())[0];
        Assert.Equal("shop", await site.CallAsync(primary, "FUNCTION", "LOAD", Library));
        if (usesDatabases)
        {
            await using var third = site.ClientOf("", "", database: 3);
            Assert.Equal("OK", (await third.SendAsync("SET", "type:string", "swapped")).Text);
            Assert.Equal("OK", await site.CallAsync(primary, "SWAPDB", "3", "7"));
        }
    }

    private static async Task WritePointsAsync(Site site)
    {
        await site.QueryAsync("CREATE DATABASE d");
        await site.QueryAsync("CREATE RETENTION POLICY month ON d DURATION 30d REPLICATION 1");
        await site.InsistAsync("/write?db=d&rp=month&consistency=all", "recent v=1");
        await site.InsistAsync("/write?db=d&precision=s&consistency=all", string.Join('\n', Enumerable.Range(0, 500).Select(
            n => $"room,floor={n % 20} t={n}.5,people={n}i,open={n % 2 == 0},note=\"n{n}\" {n}")));
        await site.QueryAsync("DELETE FROM room WHERE time < 100s");
    }

    private async Task WriteClaimsAsync(Site site)
    {
        var ids = new List<string>();
        for (var n = 0; n < 12; n++)
        {
            ids.Add((await site.InsistAsync("/v1/assertions?ack=all", $$"""
                {"subject":"drug/d{{n % 3}}","predicate":"treats","object":{"Text":"ill{{n % 2}}"},
                 "confidence":0.{{50 + n}},"sourceClass":{{n % 5}}}
                """)).Json.GetProperty("id").GetString()!);
        }

        await site.InsistAsync("/v1/votes", $$"""{"id":"{{ids[0]}}","value":0.5}""");
        await site.InsistAsync("/v1/lifecycle", $$"""{"id":"{{ids[1]}}","state":"Approved"}""");
        await site.InsistAsync("/v1/admin/retract", $$"""{"id":"{{ids[2]}}"}""");
        await site.InsistAsync("/v1/admin/redact", $$"""{"id":"{{ids[3]}}"}""");
        Winner = ids[^1];
    }
}
