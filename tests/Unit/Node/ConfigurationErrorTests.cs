using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Sharding;
using Trefoil.Unit.Sharding;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>Errors in a node's configuration and in a cluster file name the key, its place and the cause.</summary>
public sealed class ConfigurationErrorTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("cluster_name = \"Küche\"", "16: cluster_name must be 1 to 64 visible ASCII characters, but has 'ü' (U+00FC)")]
    [InlineData("announce_host = \"a b\"", "17: announce_host must be 1 to 255 visible ASCII characters, but has a space")]
    [InlineData("bind = \"localhost\"", "8: bind must be an IP address")]
    [InlineData("lease_ms = 300", "12: lease_ms (300) must be at least")]
    [InlineData("election_timeout_ms = 9000", "23: lease_ms (1500) must be at least three times election_timeout_ms")]
    [InlineData("sharded = true", "11: sharded = true needs")]
    [InlineData("tls_mode = \"accept\"", "12: tls_mode needs certs_dir")]
    [InlineData("lease_ms = 9000\ncluster_file = \"c\"", "12: remove lease_ms: a node with cluster_file")]
    [InlineData("announce_rpc_port = 1\ncluster_file = \"c\"", "21: announce_rpc_port cannot be combined")]
    [InlineData("cluster_file = \"/no/such/file\"", "16: cluster_file '/no/such/file' cannot be read")]
    public async Task A_start_is_refused_with_the_place_of_the_key(string line, string problem) =>
        Assert.StartsWith($"{_path}: line 2, column {problem}", await RefusalAsync($"log_level = \"info\"\n{line}", [], []), StringComparison.Ordinal);

    [Fact]
    public async Task The_place_is_the_variable_or_flag_that_won()
    {
        Dictionary<string, string> variables = new() { ["TREFOIL_ZONE"] = new('z', 254) };

        Assert.Equal("environment variable TREFOIL_ZONE: zone must have at most 253 bytes", await RefusalAsync("zone = \"a\"", variables, []));
        Assert.StartsWith("command line --zone: ", await RefusalAsync("", variables, [new("zone", new('y', 254))]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cluster_name =\u00A0\"a\"", "column 15: TOML does not allow a no-break space (U+00A0): use a plain space")]
    [InlineData("cluster_name\u00A0= \"a\"", "column 13: TOML does not allow a no-break space")]
    [InlineData("\u00A0cluster_name = \"a\"", "column 1: TOML does not allow a no-break space")]
    [InlineData("cluster_name = \"a\"\u2009", "column 19: TOML does not allow a Unicode space (U+2009)")]
    [InlineData("cluster_name = \u201Ca\u201D", "column 16: TOML does not allow a typographic quote (U+201C)")]
    [InlineData("cluster_name = \"a\u201D", "a typographic quote (U+201D)")]
    [InlineData("replication_mode = \"quorum\u00A0\"", "(found a no-break space (U+00A0)")]
    [InlineData("\"cluster\u2011name\" = \"a\"", "(found a typographic dash (U+2011)")]
    public async Task Both_files_name_look_alike_characters(string line, string problem)
    {
        var file = Assert.IsType<ClusterFileResult.Failed>(ClusterFile.Read(line + "\n", "c"));

        Assert.Contains(problem, await RefusalAsync(line + "\n", [], []), StringComparison.Ordinal);
        Assert.Contains(file.Errors, error => error.Contains(problem, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Küche", "but has 'ü' (U+00FC)")]
    [InlineData("my cluster", "but has a space")]
    [InlineData("a\u200Bb", "but has an invisible character (U+200B): remove it")]
    public async Task A_name_that_a_node_refuses_is_a_warning_in_a_cluster_file(string name, string problem)
    {
        var read = ClusterFile.Read(ClusterFileTests.Sample.Replace("rusts-prod", name, StringComparison.Ordinal), "c");

        var file = Assert.IsType<ClusterFileResult.Loaded>(read).File;
        Assert.Equal(name, file.ClusterName);
        Assert.Contains(problem, file.Warnings[0], StringComparison.Ordinal);
        Assert.Contains(problem, await RefusalAsync($"cluster_name = \"{name}\"", [], []), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_name_need_not_be_ascii_but_must_fit()
    {
        // The zone is checked after the host name.
        var zone = $"\nzone = \"{new string('z', 254)}\"";

        Assert.EndsWith("zone must have at most 253 bytes", await RefusalAsync($"announce_hostname = \"küche\"{zone}", [], []));
        Assert.EndsWith(
            "announce_hostname must have at most 255 bytes",
            await RefusalAsync($"announce_hostname = \"{new string('ü', 128)}\"{zone}", [], []));
    }

    [Fact]
    public async Task Lines_of_both_files_may_end_in_a_carriage_return()
    {
        Assert.Contains("line 2, column 8: bind must", await RefusalAsync("# a\rbind = \"localhost\"\r", [], []));

        await File.WriteAllTextAsync(_path, ClusterFileTests.Sample.ReplaceLineEndings("\r"), TestContext.Current.CancellationToken);
        Assert.IsType<ClusterFileResult.Loaded>(ClusterFile.Load(_path));
    }

    [Fact]
    public void Every_enumerated_value_is_taken_in_any_case()
    {
        var choices = ConfigKeys.All.SelectMany(key => key.Name == "timeseries_strategy" ? ["ByMeasurement", "ByTime:1h"]
            : key.Name == "shards" ? ["auto", "3"]
            : key.Form.Contains('|', StringComparison.Ordinal) ? key.Form.Split('|') : [], (key, value) => (key, value)).ToList();

        Assert.Contains(choices, choice => choice is ({ Name: "appendfsync" }, "always"));
        Assert.All(choices, choice => Assert.Equal(
            choice.key.ValueIn(choice.key.Set(new NodeConfig(), choice.value, out _)!),
            choice.key.Set(new NodeConfig(), choice.value.ToUpperInvariant(), out var problem) is { } set ? choice.key.ValueIn(set) : problem));
    }

    private async Task<string> RefusalAsync(string text, Dictionary<string, string> variables, KeyValuePair<string, string>[] flags)
    {
        await File.WriteAllTextAsync(_path, text, TestContext.Current.CancellationToken);
        if (ConfigLoader.Load(_path, variables, flags, out var problems) is not { } config)
        {
            return Assert.Single(problems);
        }

        // A file cannot be a data directory, so no start can get as far as a socket.
        var (_, failure) = await NodeHost.StartAsync(
            config with { DataDir = _path }, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);
        return failure!.Message;
    }
}
