using Trefoil.Cli;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Cli;

/// <summary>Paths, sizes and addresses as people type them.</summary>
public sealed class TypedInputTests
{
    [Theory]
    [InlineData("1.5GB", 1_610_612_736L)]
    [InlineData("512Mi", 536_870_912L)]
    [InlineData("2 GiB", 2_147_483_648L)]
    [InlineData("1g", 1_000_000_000L)]
    [InlineData("1Ti", 1_099_511_627_776L)]
    [InlineData("1024", 1024L)]
    [InlineData("1.5", null)]
    [InlineData("1.2.3gb", null)]
    [InlineData("-1gb", null)]
    [InlineData("1 0", null)]
    [InlineData("99999999999999999999999999999999gb", null)]
    public void Sizes(string text, long? bytes) => Assert.Equal(bytes, MemoryText.TryParseTyped(text));

    [Theory]
    [InlineData("node1", "node1:7")]
    [InlineData("node1:9/", "node1:9")]
    [InlineData("10.0.0.1", "10.0.0.1:7")]
    [InlineData("::1", "[::1]:7")]
    [InlineData("[fe80::1]", "[fe80::1]:7")]
    [InlineData("[::1]:9", "[::1]:9")]
    [InlineData("::1:9", "[::1]:9")]
    [InlineData("node1:", null)]
    [InlineData("node1:99999", null)]
    [InlineData("6379", null)]
    [InlineData("a b", null)]
    [InlineData("", null)]
    public void Addresses(string text, string? address) => Assert.Equal(address, TypedAddress.Parse(text, 7)?.ToString());

    [Fact]
    public void Settings_take_them()
    {
        var config = ConfigLoader.Load(
            null, new Dictionary<string, string>(),
            [new("maxmemory", "1.5GB"), new("seeds", "node1,redis://node2:7000"), new("data_dir", "~/no-such-trefoil")],
            out var problems);

        Assert.Empty(problems);
        Assert.Equal("1610612736", config!["maxmemory"]);
        Assert.Equal([new("node1", 6379), new HostPort("node2", 7000)], config.Seeds);
        Assert.Equal(Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), "no-such-trefoil"), config.DataDir);
    }

    [Fact]
    public void A_disk_opens_with_a_separator_at_its_end()
    {
        var root = Directory.CreateTempSubdirectory("trefoil-test-");
        new FileDisk(root.FullName + "/").Open("file", create: true).Dispose();
        Assert.Single(root.GetFiles());
        root.Delete(recursive: true);
    }

    [Theory]
    [InlineData("help start", 0, "--data-dir")]
    [InlineData("version", 0, "trefoil 0.")]
    [InlineData("status", 2, "'cluster status'")]
    [InlineData("start --config .", 2, "'.' is a directory")]
    [InlineData("ts write --db d .", 2, "'.' is a directory")]
    [InlineData("assert import .", 2, "'.' is a directory")]
    [InlineData("start --data-dir ", 2, "the path is empty")]
    [InlineData("local status --dir ", 2, "the path is empty")]
    [InlineData("kv export --node redis://127.0.0.1/2 keys.rdb", 2, "Leave /2 out")]
    public async Task Verbs_understand_or_explain(string line, int exitCode, string said)
    {
        using var output = new StringWriter();

        Assert.Equal(exitCode, await CommandLine.RunAsync(line.Split(' '), output, output));

        Assert.Contains(said, output.ToString(), StringComparison.Ordinal);
    }
}
