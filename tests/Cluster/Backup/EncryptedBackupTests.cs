using System.Security.Cryptography;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

[Interop]
public sealed class EncryptedBackupTests
{
    [Fact]
    public async Task Every_verb_takes_the_key_and_a_running_archiver_outlives_its_change()
    {
        using var repository = new TestRepository();
        await using var source = await Site.StartAsync(1);
        await using var target = await Site.StartAsync(1);
        string[] old = ["--key-file", KeyFile(repository, "old")], next = ["--key-file", KeyFile(repository, "new")];
        using var archiver = repository.Start("archive", source, old);
        await archiver.SaysAsync("is complete");

        await repository.JsonAsync("rekey", null, [.. old, "--new-key-file", next[1]]);
        var data = await FixedData.WriteAsync(source, bulkKeys: 100);
        (await archiver.TerminateAsync()).Ok();

        AssertRefused(await repository.RunAsync("restore", target, old), "does not open");
        AssertRefused(await repository.RunAsync("create", source), "is encrypted");
        await repository.JsonAsync("restore", target, next);
        await data.CompareAsync(target);
        await repository.JsonAsync("check", null, next);
        await repository.JsonAsync("create", source, next);
        await repository.JsonAsync("prune", null, [.. next, "--keep", "1"]);
        await repository.JsonAsync("list", null, next);
        await repository.JsonAsync("verify", null, next);
        await repository.JsonAsync("drill", null, next);
    }

    private static void AssertRefused(ToolResult result, string words) =>
        Assert.True(result.ExitCode == 2 && result.Error.Contains(words, StringComparison.Ordinal), $"{result}");

    private static string KeyFile(TestRepository repository, string name)
    {
        var path = Path.Combine(repository.Folder, name);
        File.WriteAllText(path, RandomNumberGenerator.GetHexString(64) + "\n");
        return path;
    }
}
