using Trefoil.KeyValue.Server.Admin;
using Trefoil.Node.Configuration;
using Trefoil.Sharding;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Compatibility.EmbeddedNodes;

namespace Trefoil.Unit.Node;

/// <summary>Start-up configuration and CONFIG are two views of one table.</summary>
public sealed class SettingsTableTests : IDisposable
{
    private static readonly Dictionary<string, string> Texts = new()
    {
        ["primary_zone"] = "east",
        ["client_output_buffer_limit"] = "normal 1 2 3 slave 268435456 67108864 60 pubsub 4 5 6",
        ["maxmemory_policy"] = "allkeys-lfu",
        ["appendfsync"] = "always",
        ["save"] = "7 8",
        ["replication_mode"] = "synchronous",
        ["replication_ack"] = "durable",
        ["cluster_preferred_endpoint_type"] = "hostname",
        ["cluster_announce_ip"] = "192.0.2.1",
        ["cluster_announce_hostname"] = "Node.example",
        ["latency_tracking_info_percentiles"] = "12.5 90",
        ["timeseries_replication_mode"] = "synchronous",
        ["timeseries_strategy"] = "ByMeasurement",
        ["placement"] = "auto",
        ["key_min_copies"] = "1",
        ["feature_level"] = "5",
        ["shards"] = "1",
        ["max_clients"] = "77",
        ["maxmemory"] = "1099511627776", // Above the machine's memory, so the heap limit of this process stays.
        ["maxmemory_eviction_tenacity"] = "50",
        ["requirepass"] = "",
        ["notify_keyspace_events"] = "AKE",
        ["primaryauth"] = "other",
        ["acl_pubsub_default"] = "allchannels",
    };

    private readonly EmbeddedNodes _nodes = new();

    [Fact]
    public void Every_parameter_with_an_effect_is_a_key_and_every_name_is_declared_once()
    {
        Assert.DoesNotContain(ConfigTable.All, row =>
            row.Kind == ParameterKind.Effective && ConfigKeys.Find(row.Key) is null);
        Assert.Distinct(ConfigKeys.All.Select(key => key.Name));
        Assert.Distinct(ConfigTable.All.Concat(ConfigKeys.ReadOnlyParameters(new NodeConfig())).Select(row => row.Name));
    }

    [Fact]
    public void The_declared_defaults_are_those_of_an_engine_without_a_node()
    {
        using var session = new RespSession();

        // These defaults are what a founder stores. A topology without them has the meaning of the first release.
        string[] founding = [FeatureLevel.Key, "replication_mode", "replication_ack"];
        Assert.All(
            ConfigTable.All.Where(row => !row.IsImmutable && !founding.Contains(row.Key)),
            row => Assert.Equal((row.Name, row.Default), (row.Name, row.Get(session.Server))));
    }

    /// <summary>Two of the changed values exclude each other, so each run leaves one out.</summary>
    [Theory]
    [InlineData("shards")]
    [InlineData("feature_level")]
    public async Task Every_parameter_given_at_start_is_in_force(string except)
    {
        var given = ConfigKeys.All.Where(key => key.Parameter is { IsImmutable: false } && key.Name != except)
            .ToDictionary(key => key, Changed);
        var flags = given.Select(pair => KeyValuePair.Create(pair.Key.Name, pair.Value)).ToList();
        var config = ConfigLoader.LoadOver(
            _nodes.Config("node"), null, new Dictionary<string, string>(), flags, out var problems, ConfigKeys.All);
        Assert.Empty(problems);

        await using var host = await _nodes.StartAsync(config!);

        foreach (var (key, value) in given)
        {
            await Eventually.True(
                $"{key.Name} is {value}", async () => await GetAsync(config!, key.ParameterName) == value, Deadline);
        }

        Assert.Equal(given[ConfigKeys.Find("slot_migration_rate")!], host.Cluster.Topology.SettingOf("migration_rate"));
    }

    [Fact]
    public async Task Keys_are_loaded_with_the_configured_and_the_rewritten_limits_of_encodings()
    {
        var config = ConfigLoader.LoadOver(
            _nodes.Config("node"), null, new Dictionary<string, string>(), [new("set_max_intset_entries", "1")], out _,
            ConfigKeys.All)!;
        await using (await _nodes.StartAsync(config))
        {
            await SendAsync(config, "CLUSTER ADDSLOTSRANGE 0 16383");
            await Eventually.True("a write", async () => (await SendAsync(config, "SADD s 1 2")).Kind == ':', Deadline);
            foreach (var command in new[] { "CONFIG SET list-max-ziplist-size 1", "CONFIG REWRITE", "RPUSH l a b" })
            {
                Assert.NotEqual('-', (await SendAsync(config, command)).Kind);
            }
        }

        await using var again = await _nodes.StartAsync(config);

        await Eventually.True("the set", async () => (await SendAsync(config, "OBJECT ENCODING s")).Text == "hashtable", Deadline);
        Assert.Equal("quicklist", (await SendAsync(config, "OBJECT ENCODING l")).Text);
    }

    [Fact]
    public async Task Config_shows_the_settings_of_the_node_but_not_its_secret_and_cannot_change_them()
    {
        var config = _nodes.Config("node") with
        {
            Secret = "s3cret",
            Zone = "west",
            Password = "s3cret",
            Security = new() { AcceptedSecrets = "s3cret" },
            Otlp = new() { Headers = "key=s3cret" },
        };
        await using var host = await _nodes.StartAsync(config);

        var all = (await SendAsync(config, "CONFIG GET *")).Items!.Select(item => item.Text!).ToList();
        var shown = all.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
        Assert.Equal(
            ["secret", "accepted-secrets", "otlp-headers"], ConfigKeys.All.Select(key => key.ParameterName).Except(shown.Keys));
        Assert.DoesNotContain(all, text => text.Contains("s3cret", StringComparison.Ordinal));
        Assert.Equal(
            ("west", $"{config.RpcPort}", "33554432", "no"),
            (shown["zone"], shown["rpc-port"], shown["max-body-size"], shown["timeseries"]));
        Assert.EndsWith("Restart the node with the setting zone",
            (await SendAsync(config, "CONFIG SET Zone east")).Text);
    }

    [Fact]
    public void Parameters_have_their_TOML_types_and_a_printed_configuration_has_no_secrets()
    {
        var path = Path.Combine(_nodes.Config("file").DataDir, "trefoil.toml");
        File.WriteAllText(path, """
            timeout = 5
            latency_tracking = false
            repl_backlog_size = "2mb"
            maxmemory = 1000
            maxmemory_policy = "ALLKEYS-LRU"
            secret = "s3cret"
            """);
        var environment = new Dictionary<string, string> { ["TREFOIL_REQUIREPASS"] = "s3cret" };

        var config = ConfigLoader.Load(path, environment, [], out _)! with { Password = "s3cret" };

        Assert.Equal(
            ("5", "no", "2097152", "1000", "allkeys-lru", "s3cret"),
            (config["timeout"], config["latency-tracking"], config["repl-backlog-size"], config.MaxMemory,
                config.MaxMemoryPolicy, config["requirepass"]));
        Assert.Contains("requirepass = (redacted)", config.ToString());
        Assert.DoesNotContain("s3cret", config.ToString());
    }

    [Theory]
    [InlineData("requirepass = s3cret")]
    [InlineData("requirepass = \"s3cret")]
    [InlineData("requirepass = \"a\" s3cret")]
    [InlineData("requirepass = [\"s3cret\"]")]
    public void An_error_in_the_file_does_not_quote_the_password(string line)
    {
        var path = Path.Combine(_nodes.Config("file").DataDir, "trefoil.toml");
        File.WriteAllText(path, line);

        Assert.Null(ConfigLoader.Load(path, new Dictionary<string, string>(), [], out var problems));
        Assert.DoesNotContain("s3cret", Assert.Single(problems));
    }

    [Fact]
    public async Task A_bad_value_from_an_embedding_program_refuses_the_start()
    {
        Assert.Equal(
            "maxmemory must be a size of at least 0, not 'much'",
            await _nodes.RefusalAsync(_nodes.Config("a") with { MaxMemory = "much" }));
        Assert.StartsWith("save must be pairs of", await _nodes.RefusalAsync(_nodes.Config("b") with { Save = "1" }));
    }

    public void Dispose() => _nodes.Dispose();

    private static string Changed(ConfigKey key) => Texts.GetValueOrDefault(key.Name) ?? (key.IsBoolean
        ? SettingType.Format(key.ValueIn(new NodeConfig { Placement = "auto" }) == "no")
        : SettingType.Format(SettingType.ToNumber(key.Parameter!.Default) + (key.Name == "timeout" ? 600 : 1)));

    private static async Task<string?> GetAsync(NodeConfig node, string name) =>
        (await SendAsync(node, $"CONFIG GET {name}")).Items![1].Text;
}
