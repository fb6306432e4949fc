using System.Text.Json;
using Trefoil.Backup.Repository;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>The runbook's way to undo a mistake, with real processes and clients that go on writing.</summary>
public sealed class UndoTests
{
    private const int Items = 2000;

    [Fact]
    public Task The_logged_commands_undo_a_flush_and_a_drop_under_writes_and_through_a_failover() =>
        UndoAsync(3, flags: []);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5, "--shards", "auto")]
    [Trait(Soak.Trait, Soak.Only)]
    public Task They_do_so_in_other_clusters(int size, params string[] flags) => UndoAsync(size, flags);

    [Fact]
    [Interop]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task They_do_so_from_an_encrypted_repository_in_S3()
    {
        await using var s3 = await S3Server.StartAsync();
        await UndoAsync(3, flags: [], s3);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task A_hundredth_of_the_points_returns_from_a_twentieth_of_the_backup()
    {
        var perMeasurement = Soak.Times(20_000, 1_000_000);
        using var repository = new TestRepository();
        await using var site = await Site.StartAsync(Soak.Times(1, 3));
        await site.QueryAsync("CREATE DATABASE d");
        for (var first = 0; first < 100 * perMeasurement; first += 20_000)
        {
            var lines = Enumerable.Range(first % perMeasurement, 20_000)
                .Select(i => $"m{first / perMeasurement},host={i % 20} v={i * 7919L % 1000} {i / 20}");
            await site.InsistAsync("/write?db=d&precision=s", string.Join('\n', lines));
        }

        var id = (await repository.JsonAsync("create", site)).GetProperty("id").GetString()!;
        await site.QueryAsync("DROP MEASUREMENT m42");

        // The merge would fail if it read any of the chunks that are deleted here.
        var manifest = Manifest.Decode(File.ReadAllBytes($"{repository.Location}/backups/{id}.json"), id);
        var chunks = manifest.Models.SelectMany(model => model.Parts).Where(part => part.Contents is not null)
            .SelectMany(part => part.Chunks.Zip(part.Contents!, part.Sizes!)).ToList();
        var isNeeded = chunks.ToLookup(chunk => chunk.Second.Any(
            range => string.CompareOrdinal(range.First, "m42") <= 0 && string.CompareOrdinal("m42", range.Last) <= 0));
        foreach (var (hash, _, _) in isNeeded[false])
        {
            File.Delete($"{repository.Location}/chunks/{hash[..2]}/{hash}");
        }

        var merged = await repository.JsonAsync(
            "restore", site, "--merge", "--backup", id, "--db", "d", "--measurement", "m42");

        var (read, all) = (isNeeded[true].Sum(chunk => chunk.Third), chunks.Sum(chunk => chunk.Third));
        TestContext.Current.TestOutputHelper!.WriteLine($"{read} of {all} bytes in {chunks.Count} chunks: {merged}");
        Assert.InRange(read, 1, all / 20);
        Assert.Contains($",{perMeasurement}]]", (await site.QueryAsync("SELECT count(v) FROM m42")).Body);
    }

    /// <summary>A repository in S3 is encrypted too.</summary>
    private static async Task UndoAsync(int size, string[] flags, S3Server? s3 = null)
    {
        using var repository = new TestRepository(s3);
        File.WriteAllText($"{repository.Folder}/a key", new string('7', 64));
        string[] key = s3 is null ? [] : ["--key-file", $"{repository.Folder}/a key"];
        await using var site = await Site.StartAsync(size, null, flags);
        await site.QueryAsync("CREATE DATABASE d");
        await WriteOldAsync(site, 0);
        using var archiver = repository.Start("archive", site, key);
        await Eventually.See(
            "the check", "0", () => repository.RunAsync("check", null, key), run => run.ExitCode == 0, Site.Deadline);
        await WriteOldAsync(site, Items / 2);
        Assert.Equal("", await site.FlushAsync());
        await site.QueryAsync("DROP MEASUREMENT m");
        var acts = await Eventually.See(
            "the log", "both mistakes", async () => Acts(await repository.JsonAsync("log", null, key)),
            found => found.Where(act => act.Undo is [_]).DistinctBy(act => act.Text).Count() == 2, Site.Deadline);
        var undoFlush = acts.First(act => act.Text == "FLUSHALL of database 0").Undo[0];
        var undoDrop = acts.Single(act => act.Text == "DROP MEASUREMENT m ON d").Undo[0];
        await site.QueryAsync("DELETE FROM other WHERE t = 'x' AND time < 5");
        string[] audited = ["DROP MEASUREMENT m ON d", "DELETE ON d FROM other WHERE t = 'x' AND time < 5"];
        await Eventually.True(
            "the audit log", () => audited.All(act => site.Running.Any(node => node.Log.Contains(act))), Site.Deadline);

        var primary = (await site.PrimariesAsync())[0];
        var survivor = site.Running.LastOrDefault(node => node != primary, primary);
        await using var blocked = site.ClientOf("", "");
        using var done = new CancellationTokenSource();
        await WriteNewAsync(site, 0);
        var writing = WriteUntilAsync(site, done.Token);
        var waiting = blocked.SendAsync("BLPOP", "queue", "60");
        var keys = await RunAsync(undoFlush, survivor, s3);
        Assert.Contains("conflicting \"key 0\"", keys, StringComparison.Ordinal);
        Assert.Equal("job", (await waiting).Items![1].Text);
        if (size >= 3)
        {
            primary.Dispose();
        }

        await RunAsync(undoDrop, survivor, s3);
        await RunAsync(undoFlush, survivor, s3);
        await done.CancelAsync();
        var written = await writing;

        var values = await Task.WhenAll(Enumerable.Range(0, Items).Select(i => KeyAsync(site, "GET", $"key {i}")));
        Assert.Equal(Enumerable.Range(0, Items).Select(i => i < written ? "new" : "old"), values);
        var sums = (await site.QueryAsync("SELECT count(v), sum(v) FROM m")).Body;
        Assert.Contains($",{Items},{written + (9 * (Items - written))}]]", sums, StringComparison.Ordinal);
    }

    private static List<(string Text, string[] Undo)> Acts(JsonElement log) =>
    [
        .. log.GetProperty("acts").EnumerateArray().Select(act => (
            act.GetProperty("act").GetString()!,
            act.GetProperty("undo").EnumerateArray().Select(line => line.GetString()!).ToArray())),
    ];

    /// <summary>Runs a line of the log in a shell.</summary>
    private static async Task<string> RunAsync(string command, SeededNode node, S3Server? s3)
    {
        var line = $"{Tool.Trefoil}{command["trefoil".Length..]} --node {node.Address}";
        return (await Tool.RunLongAsync("env", [.. s3?.Variables ?? [], "bash", "-c", line])).Ok().Output;
    }

    private static async Task<string> KeyAsync(Site site, params string[] command) =>
        (await site.Keys.SendAsync(command)).Text ?? "";

    private static async Task WriteOldAsync(Site site, int first)
    {
        var numbers = Enumerable.Range(first, Items / 2).ToList();
        await Task.WhenAll(numbers.Select(i => KeyAsync(site, "SET", $"key {i}", "old")));
        await (first == 0 ? KeyAsync(site, "RPUSH", "queue", "job") : Task.CompletedTask);
        var points = numbers.Select(i => $"m,t={i % 10} v=9 {i}");
        await site.InsistAsync("/write?db=d&precision=s", string.Join('\n', points));
    }

    /// <summary>The new value of a point is the lower one, which would lose a tie.</summary>
    private static async Task WriteNewAsync(Site site, int i)
    {
        await Eventually.Equals("a key", "OK", () => KeyAsync(site, "SET", $"key {i}", "new"), Site.Deadline);
        await site.InsistAsync("/write?db=d&precision=s", $"m,t={i % 10} v=1 {i}");
    }

    /// <summary>Returns how many keys and points are new.</summary>
    private static async Task<int> WriteUntilAsync(Site site, CancellationToken done)
    {
        var written = 1;
        while (!done.IsCancellationRequested && written < Items / 2)
        {
            await WriteNewAsync(site, written++);
        }

        return written;
    }
}
