using System.Text.Json;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>What an operator does with the repository after a <see cref="Disaster"/>, and what must come of it.</summary>
internal sealed class Recovery(TestRepository repository, Disaster disaster)
{
    /// <summary>A write that was sent this long after a time is never stamped before it.</summary>
    private const int ClockSlackMs = 500;

    /// <summary>The backup with the failover has all writes acknowledged before it began. A second restore is refused.</summary>
    public async Task RestoreBackupAsync(Site target)
    {
        var backup = disaster.FailoverBackup;
        string[] options = ["--backup", backup.GetProperty("id").GetString()!];
        await repository.JsonAsync("restore", target, options);
        await disaster.Data.CompareAsync(target);
        await disaster.History.CompareAsync(target, Disaster.TimeOf(backup, "began"), Disaster.TimeOf(backup, "ended"));
        AssertFails(await repository.RunAsync("restore", target, options), "not empty");
    }

    /// <summary>A cluster that is not standalone refuses the other databases, and stays as it is.</summary>
    public async Task MeetShardedTargetAsync()
    {
        using var target = KeyBackupTests.StaticNode();
        await target.StartAsync();
        string[] options = ["--node", $"127.0.0.1:{target.Port}", "--model", "keys", "--backup", disaster.BaseBackup];
        AssertFails(await repository.RunAsync("restore", null, options), "database 7", "standalone", "Nothing was written");
        Assert.Equal("0", await RespCall.RunAsync(target.Port, "DBSIZE"));
    }

    /// <summary>Replays the failover and the slot move, but not the mistakes. The first attempt is killed.</summary>
    /// <returns>The digests.</returns>
    public async Task<string> RestoreUntilAsync(Func<Task<Site>> startTarget)
    {
        string[] options = ["--backup", disaster.BaseBackup, "--until", disaster.Until];
        while (true)
        {
            await using var target = await startTarget();
            using var first = repository.Start("restore", target, options);
            await first.SaysAsync("restoring ");
            if (Regex.Count((await first.KillAsync()).Error, "^comparing (keys|assertions|timeseries)$", RegexOptions.Multiline) == 3)
            {
                continue; // The signal came late, and the restore may be complete.
            }

            var restore = await repository.JsonAsync("restore", target, options);
            Assert.True(restore.GetProperty("resumed").GetBoolean());
            await disaster.Data.CompareAsync(target);
            await disaster.History.CompareAsync(target, disaster.UntilMs, disaster.UntilMs + ClockSlackMs);
            return Digests(restore);
        }
    }

    /// <summary>Without --until the mistakes are restored too, here one model at a time.</summary>
    public async Task RestoreLatestAsync(Site target)
    {
        await repository.JsonAsync("restore", target, "--model", "assertions");
        Assert.DoesNotContain(disaster.Data.Winner, (await target.InsistAsync("/v1/query?prefix=drug/")).Body, StringComparison.Ordinal);
        await repository.JsonAsync("restore", target, "--model", "keys");
        await repository.JsonAsync("restore", target, "--model", "timeseries");
        Assert.Equal(0, (await target.Keys.SendAsync("EXISTS", "type:string")).Integer);
        Assert.DoesNotContain("\"d\"", (await target.QueryAsync("SHOW DATABASES")).Body, StringComparison.Ordinal);
        Assert.Equal("default", await target.CallAsync(target.Running.First(), "ACL", "USERS"));
    }

    /// <summary>Starts from the newest backup, and leaves no file behind.</summary>
    /// <returns>The digests.</returns>
    public async Task<string> DrillAsync(int nodes)
    {
        var (folder, beganMs) = (Path.Combine(repository.Folder, "drill"), WriteHistory.NowMs);
        var drill = await repository.JsonAsync("drill", null, "--until", disaster.Until, "--nodes", $"{nodes}", "--dir", folder);
        Assert.Equal(disaster.FailoverBackup.GetProperty("id").GetString(), drill.GetProperty("backup").GetString());
        Assert.InRange(
            drill.GetProperty("rpo_seconds").GetDouble() * 1000, beganMs - disaster.UntilMs, WriteHistory.NowMs - disaster.UntilMs);
        Assert.InRange(
            drill.GetProperty("rto_seconds").GetDouble(), drill.GetProperty("seconds").GetDouble(), (WriteHistory.NowMs - beganMs) / 1000.0);
        Assert.Empty(Directory.GetFileSystemEntries(folder));
        return Digests(drill);
    }

    /// <summary>A flipped byte and a missing file are named. The target stays empty, and the repository is mended.</summary>
    public async Task MeetDamageAsync(Site target)
    {
        var (store, name) = (repository.Store, disaster.BaseChunk);
        var intact = (await store.ReadAsync(name, default))!;
        var flipped = intact.ToArray();
        flipped[flipped.Length / 2] ^= 1;
        await store.DeleteAsync(name, default);
        await ExpectAsync("missing");
        await store.CreateAsync(name, flipped, default);
        await ExpectAsync("damaged");
        await store.DeleteAsync(name, default);
        await store.CreateAsync(name, intact, default);

        async Task ExpectAsync(string word)
        {
            AssertFails(await repository.RunAsync("verify", null), name, word);
            AssertFails(await repository.RunAsync("restore", target, "--backup", disaster.BaseBackup), name, word);
            Assert.Equal(0, (await target.Keys.SendAsync("EXISTS", "bulk:0")).Integer);
        }
    }

    /// <summary>Keeps the newest backup, which is then still intact.</summary>
    /// <returns>How many chunks were removed.</returns>
    public async Task<int> PruneAsync()
    {
        // The lease of the killed restore would hold a prune off for two minutes.
        foreach (var lease in await repository.Store.ListAsync("locks/", default).ToListAsync())
        {
            await repository.Store.DeleteAsync(lease.Name, default);
        }

        var prune = await repository.JsonAsync("prune", null, "--keep", "1");
        Assert.Equal(2, prune.GetProperty("removed").GetArrayLength());
        Assert.Equal(1, (await repository.JsonAsync("verify", null)).GetProperty("backups").GetInt32());
        return prune.GetProperty("chunks").GetInt32();
    }

    public static void AssertFails(ToolResult result, params string[] words) => Assert.True(
        result.ExitCode == 1 && words.All(word => result.Error.Contains(word, StringComparison.Ordinal)),
        $"expected exit code 1 and '{string.Join("', '", words)}' from {result}");

    private static string Digests(JsonElement restore) => string.Join(", ", restore.GetProperty("models").EnumerateArray()
        .Select(model => $"{model.GetProperty("name")} {model.GetProperty("items")} {model.GetProperty("digest")}"));
}
