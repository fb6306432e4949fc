using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>The data directories and the backup that a release wrote for build/record-release.sh open whole.</summary>
public sealed class ReleasedDataTests : IDisposable
{
    private const string Expiry = "4102444800000";

    private readonly string _folder = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Release.ManagedVersions), MemberType = typeof(Release))]
    public Task A_cluster_that_was_killed_comes_back_at_its_level_and_can_be_upgraded(string version) =>
        ComeBackAsync(version, isSharded: false);

    [Theory]
    [MemberData(nameof(Release.VersionsFromLevel3), MemberType = typeof(Release))]
    public Task A_cluster_with_a_shard_on_every_node_comes_back(string version) =>
        ComeBackAsync(version, isSharded: true);

    [Theory]
    [MemberData(nameof(Release.ManagedVersions), MemberType = typeof(Release))]
    public Task A_backup_and_its_archive_are_restored(string version) => RestoreAsync(version, isSharded: false);

    [Theory]
    [MemberData(nameof(Release.VersionsFromLevel3), MemberType = typeof(Release))]
    public Task A_backup_of_several_shards_is_restored(string version) => RestoreAsync(version, isSharded: true);

    private void Extract(string version, bool isSharded) =>
        Release.Extract(isSharded ? $"shards-{version}" : $"data-{version}", _folder);

    private async Task ComeBackAsync(string version, bool isSharded)
    {
        Extract(version, isSharded);

        // A cluster keeps the lease that it was founded with, so another setting makes this one patient.
        string[] flags = ["--lease-ms", "1500", "--cluster-node-timeout", PatientTimings.LeaseMs];
        using var nodes = new SeededNodes("start", 3, seeds: 3, isSharded ? [.. flags, "--shards", "auto"] : flags);
        foreach (var (index, node) in nodes.All.Index())
        {
            Directory.CreateDirectory(Path.GetDirectoryName(node.Data)!);
            Directory.Move(Path.Combine(_folder, $"node-{index + 1}"), node.Data);
        }

        await StartAsync(nodes.All);

        await nodes.SettledAsync();
        await Task.WhenAll(nodes.All.Select(node => AwaitWholeAsync(node, version, isSharded)));
        var sizes = await Task.WhenAll(nodes.All.Select(CountKeysAsync));
        Assert.All(sizes, size => Assert.Equal(KeyCountOf(version), size));
        Assert.All(nodes.All, node => Assert.DoesNotContain("damaged", node.Log, StringComparison.Ordinal));
        Assert.Equal($"{Release.Of(version).Level}", await nodes[0].InfoAsync("cluster", "cluster_feature_level"));
        await Eventually.See(
            "upgrade", "success", () => nodes[0].ClusterAsync("upgrade"), result => result.ExitCode == 0, Deadline);
        await AwaitWholeAsync(nodes[0], version, isSharded);
        Assert.Equal(KeyCountOf(version), await CountKeysAsync(nodes[0]));
        await SeeAsync(() => NodeCalls.GetAsync($"{nodes[0].Api}/v1/contested"), "old/photo", "new/photo");
    }

    private async Task RestoreAsync(string version, bool isSharded)
    {
        Extract(version, isSharded);
        using var nodes = new SeededNodes("start", 1, seeds: 0);
        await StartAsync(nodes.All);
        await nodes.SettledAsync();
        var repository = Path.Combine(_folder, "backups");

        (await Tool.TrefoilAsync("backup", "verify", "--from", repository)).Ok();
        (await Tool.TrefoilAsync("backup", "restore", "--from", repository, "--node", nodes[0].Address)).Ok();

        await AwaitWholeAsync(nodes[0], version, isSharded);
        Assert.Equal(KeyCountOf(version), await CountKeysAsync(nodes[0]));
    }

    /// <summary>Old data is in snapshots, tables and the base backup; new data only in logs and the archive.</summary>
    private static async Task AwaitWholeAsync(SeededNode node, string version, bool isSharded)
    {
        foreach (var (age, second) in new[] { ("old", 1), ("new", 2) })
        {
            foreach (var (command, reply) in Keys(age))
            {
                await Eventually.Equals(command, reply, () => node.CallAsync(command.Split(' ')), Deadline);
            }

            await using var connection = await node.ConnectAsync();
            if (!isSharded)
            {
                Assert.Equal("OK", (await connection.SendAsync("SELECT", "3")).Text);
                Assert.Equal("three", (await connection.SendAsync("GET", $"{age}:elsewhere")).Text);
            }

            Assert.Equal("OK", (await connection.SendAsync("AUTH", age, "secret-of-the-fixture")).Text);
            Assert.StartsWith("NOPERM", (await connection.SendAsync("GET", "other")).Text, StringComparison.Ordinal);

            await SeeAsync(
                () => NodeCalls.GetAsync($"{node.Api}/v1/query?subject={age}/photo&lens=reliability"),
                $$"""
                "model":{"prefix":"{{age}}","version":1}
                """, "\"value\":\"cat\"", "\"candidates\":3");
            await SeeAsync(
                () => node.QueryAsync($"SELECT f, i, s, b FROM room WHERE age = '{age}'"),
                $"""[["1970-01-01T00:00:0{second}Z",1.5,2,"x",true]]""");
            await SeeAsync(() => node.QueryAsync("SHOW CONTINUOUS QUERIES"), $"CREATE CONTINUOUS QUERY {age} ON d");
            if (Release.Of(version).Level >= 4)
            {
                await AwaitLevel4Async(node, age);
            }
        }
    }

    /// <summary>Keys whose records have receipts, updated and erased claims, and cold series.</summary>
    private static async Task AwaitLevel4Async(SeededNode node, string age)
    {
        await Eventually.Equals("the relayed writes", "93", () => node.CallAsync("GET", $"{age}:count"), Deadline);

        await SeeAsync(() => ClaimsAsync("diary", "lens=skeptic"), "Berlin", "\"candidates\":1");
        await SeeAsync(() => ClaimsAsync("diary", "lens=all&history=on"), "Rome", "Paris", "Berlin");
        await SeeAsync(() => ClaimsAsync("diary", "lens=reliability"), $"\"model\":{{\"prefix\":\"diary/{age}\"");
        await SeeAsync(() => ClaimsAsync("erased", "lens=all&history=on"), "\"answers\":[]");

        await SeeAsync(() => node.QueryAsync("SELECT count(v), sum(v) FROM pods"), "Z\",1004,1007]]");
        await SeeAsync(() => node.QueryAsync("SELECT sum(v) FROM pods WHERE pod = 'cold'"), "Z\",1]]");
        await SeeAsync(() => node.QueryAsync("SELECT sum(v) FROM pods WHERE pod = 'revived'"), "Z\",4]]");

        Task<(int Status, string Body)> ClaimsAsync(string prefix, string options) =>
            NodeCalls.GetAsync($"{node.Api}/v1/query?subject={prefix}/{age}&{options}");
    }

    private static int KeyCountOf(string version) => Release.Of(version).Level >= 4 ? 16 : 14;

    /// <summary>The keys of database 0, in all shards.</summary>
    private static async Task<int> CountKeysAsync(SeededNode node)
    {
        var topology = await node.TopologyAsync();
        var primaries = topology.Nodes.Where(member => topology.SlotCountOf(member.Id) > 0);
        var sizes = await Task.WhenAll(primaries.Select(each => RespCall.RunAsync(each.Endpoints.RespPort, "DBSIZE")));
        return sizes.Sum(int.Parse);
    }

    private static (string Command, string Reply)[] Keys(string age) =>
    [
        ($"GET {age}:string", "text"),
        ($"PEXPIRETIME {age}:string", Expiry),
        ($"HGETALL {age}:hash", "f 1 g two"),
        ($"EVAL return(redis.call('HPEXPIRETIME',KEYS[1],'FIELDS',1,'g')[1]) 1 {age}:hash", Expiry),
        ($"LRANGE {age}:list 0 -1", "a b c"),
        ($"SORT_RO {age}:set ALPHA", "x y"),
        ($"ZRANGE {age}:zset 0 -1 WITHSCORES", "m 1.5 n 2"),
        ($"PFCOUNT {age}:hll", "3"),
        ($"EVAL return(redis.call('XRANGE',KEYS[1],'-','+')[1][2]) 1 {age}:stream", "f v"),
        ($"EVAL return(redis.call('XPENDING',KEYS[1],'group')[4][1]) 1 {age}:stream", "reader 1"),
        ($"FCALL {age} 1 {age}:string", age),
    ];

    private static Task<(int Status, string Body)> SeeAsync(
        Func<Task<(int Status, string Body)>> ask, params string[] parts) => Eventually.See(
        "the answer", string.Join(" and ", parts), ask, answer => parts.All(answer.Body.Contains), Deadline);
}
