using System.Formats.Tar;
using System.IO.Compression;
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
    public async Task A_cluster_that_was_killed_comes_back_at_its_level_and_can_be_upgraded(string version)
    {
        Extract(version);
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        foreach (var (index, node) in nodes.All.Index())
        {
            Directory.CreateDirectory(Path.GetDirectoryName(node.Data)!);
            Directory.Move(Path.Combine(_folder, $"node-{index + 1}"), node.Data);
        }

        await StartAsync(nodes.All);

        await Task.WhenAll(nodes.All.Select(AwaitWholeAsync));
        Assert.All(nodes.All, node => Assert.DoesNotContain("damaged", node.Log, StringComparison.Ordinal));
        Assert.Equal($"{Release.Of(version).Level}", await nodes[0].InfoAsync("cluster", "cluster_feature_level"));
        await Eventually.See(
            "upgrade", "success", () => nodes[0].ClusterAsync("upgrade"), result => result.ExitCode == 0, Deadline);
        await AwaitWholeAsync(nodes[0]);
    }

    [Theory]
    [MemberData(nameof(Release.ManagedVersions), MemberType = typeof(Release))]
    public async Task A_backup_and_its_archive_are_restored(string version)
    {
        Extract(version);
        using var nodes = new SeededNodes("start", 1, seeds: 0);
        await StartAsync(nodes.All);
        await Machines.Health.AwaitReadinessAsync(nodes[0], 200);
        var repository = Path.Combine(_folder, "backups");

        (await Tool.TrefoilAsync("backup", "verify", "--from", repository)).Ok();
        (await Tool.TrefoilAsync("backup", "restore", "--from", repository, "--node", nodes[0].Address)).Ok();

        await AwaitWholeAsync(nodes[0]);
    }

    /// <summary>Old data is in snapshots, tables and the base backup; new data only in logs and the archive.</summary>
    private static async Task AwaitWholeAsync(SeededNode node)
    {
        foreach (var (age, second) in new[] { ("old", 1), ("new", 2) })
        {
            foreach (var (command, reply) in Keys(age))
            {
                await Eventually.Equals(command, reply, () => node.CallAsync(command.Split(' ')), Deadline);
            }

            await using var connection = await node.ConnectAsync();
            Assert.Equal("OK", (await connection.SendAsync("SELECT", "3")).Text);
            Assert.Equal("three", (await connection.SendAsync("GET", $"{age}:elsewhere")).Text);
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
        }

        Assert.Equal("14", await node.CallAsync("DBSIZE"));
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
        ($"FCALL {age} 0", age),
    ];

    private static Task<(int Status, string Body)> SeeAsync(
        Func<Task<(int Status, string Body)>> ask, params string[] parts) => Eventually.See(
        "the answer", string.Join(" and ", parts), ask, answer => parts.All(answer.Body.Contains), Deadline);

    private void Extract(string version)
    {
        using var archive = File.OpenRead(Release.PathOf($"data-{version}.tar.gz"));
        using var tar = new GZipStream(archive, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, _folder, overwriteFiles: false);
    }
}
