using Trefoil.ControlPlane;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>A CONFIG SET that answers OK takes effect, or the log says that it does not.</summary>
public sealed class SettingEffectTests
{
    [Theory]
    [InlineData("ip", "10.0.0.2", "$8\r\n10.0.0.2\r\n", "*2\r\n$8\r\nhostname\r\n$3\r\ntwo\r\n")]
    [InlineData("hostname", "two", "$3\r\ntwo\r\n", "*2\r\n$2\r\nip\r\n$8\r\n10.0.0.2\r\n")]
    [InlineData("unknown-endpoint", "", "$-1\r\n",
        "*4\r\n$2\r\nip\r\n$8\r\n10.0.0.2\r\n$8\r\nhostname\r\n$3\r\ntwo\r\n")]
    public void Redirects_and_slot_maps_show_the_preferred_endpoint(string type, string host, string slot, string more)
    {
        var (first, second) = (TwoPrimaries(0), TwoPrimaries(1));
        using var here = new RespSession(first);
        using var there = new RespSession(second);
        Assert.Equal("+OK\r\n", there.Call("CONFIG SET cluster-announce-hostname two"));
        first.Become(second);

        Assert.Equal("+OK\r\n", here.Call($"CONFIG SET cluster-preferred-endpoint-type {type}"));

        Assert.Equal($"-MOVED 15495 {host}:7001\r\n", here.Call("GET a"));
        Assert.EndsWith($"{slot}:7001\r\n$40\r\n{first.RespId(1)}\r\n{more}", here.Call("CLUSTER SLOTS"));
        Assert.Contains(
            $"endpoint\r\n${host.Length}\r\n{host}\r\n$8\r\nhostname\r\n$3\r\ntwo", here.Call("CLUSTER SHARDS"));
        Assert.Contains(" 10.0.0.2:7001@17001,two ", here.Call("CLUSTER NODES"));
        here.Call("CLUSTER", "SETSLOT", "3300", "MIGRATING", first.RespId(1));
        Assert.Equal($"-ASK 3300 {host}:7001\r\n", here.Call("GET b"));
    }

    [Fact]
    public void An_announced_address_is_published_again_in_another_cluster_and_withdrawn_after_a_restart()
    {
        var (lone, cluster) = (new ScriptedCluster(), TwoPrimaries(0));
        using var session = new RespSession(lone);
        session.Call("CONFIG SET cluster-announce-ip 192.0.2.1");

        lone.Become(cluster);
        session.Server.Tick();

        Assert.Contains(lone.Topology.Settings, setting => setting.Value == "192.0.2.1");
        Assert.Contains(" 192.0.2.1:7000@", session.Call("CLUSTER NODES"));
        using var restarted = new RespSession(lone);
        restarted.Server.Tick();
        Assert.DoesNotContain(lone.Topology.Settings, setting => setting.Value == "192.0.2.1");
    }

    [Theory]
    [InlineData("SETRANGE a 2000000 x")]
    [InlineData("SETBIT a 16000000 1")]
    public void Proto_max_bulk_len_bounds_the_strings_that_commands_make(string command)
    {
        using var session = new RespSession();
        session.Call("CONFIG SET proto-max-bulk-len 1mb");

        Assert.StartsWith("-ERR ", session.Call(command));
    }

    [Theory]
    [InlineData("notify-keyspace-events", "Q9", "Invalid event class character")]
    [InlineData("cluster-announce-hostname", "a b", "Hostnames may only contain")]
    [InlineData("cluster-announce-ip", "a b", "must be an IP address or a host name")]
    public void A_bad_value_is_refused_but_does_not_stop_a_node_that_stored_it(string name, string value, string error)
    {
        using var session = new RespSession();
        var disk = new MemoryDisk();
        new RewrittenSettings(disk).Write([new(name, value)]);

        Assert.Contains(error, session.Call("CONFIG", "SET", name, value));
        Assert.Null(RewrittenSettings.Attach(session.Server, disk));
    }

    [Fact]
    public void A_read_only_parameter_can_be_set_only_to_what_it_is()
    {
        using var session = new RespSession();

        Assert.All(ConfigTable.All.Where(row => row.Kind == ParameterKind.ReadOnly), row =>
        {
            Assert.NotNull(row.Reason);
            Assert.Equal("+OK\r\n", session.Call("CONFIG", "SET", row.Name, row.Get(session.Server)));
            Assert.EndsWith($"immutable config. {row.Reason}\r\n", session.Call("CONFIG", "SET", row.Name, "other"));
        });
        Assert.Empty(session.Server.Settings.Changed);
    }

    [Fact]
    public void Exactly_the_hints_log_that_they_have_no_effect_and_only_once()
    {
        using var session = new RespSession();
        var warnings = new List<string>();
        session.Server.Warn = warnings.Add;

        foreach (var parameter in ConfigTable.All.Concat(ConfigTable.All))
        {
            session.Server.Configure(parameter.Name, parameter.Get(session.Server));
        }

        var hints = ConfigTable.All.Where(row => row.Kind == ParameterKind.Hint && row.Name != row.Alias).ToList();
        Assert.Equal(hints.Select(row => ConfigParameter.HasNoEffect(row.Name, row.Reason!)), warnings);
        Assert.DoesNotContain(hints, row =>
            row.ConcernsSecurity || row.Name.StartsWith("tls-", StringComparison.Ordinal));
    }

    [Fact]
    public void Redirects_and_slot_maps_show_the_announced_port()
    {
        var (first, second) = (TwoPrimaries(0), TwoPrimaries(1));
        using var here = new RespSession(first);
        using var there = new RespSession(second);
        Assert.Equal("+OK\r\n", there.Call("CONFIG SET cluster-announce-port 9001"));
        first.Become(second);

        Assert.Equal("-MOVED 15495 10.0.0.2:9001\r\n", here.Call("GET a"));
        Assert.Contains(":9001\r\n", here.Call("CLUSTER SLOTS"));
        Assert.Contains("port\r\n:9001\r\n", here.Call("CLUSTER SHARDS"));
        Assert.Contains(" 10.0.0.2:9001@", here.Call("CLUSTER NODES"));
    }

    [Fact]
    public void Masterauth_is_the_password_for_other_nodes_and_stays_out_of_the_slow_log()
    {
        using var session = new RespSession();
        session.Call("CONFIG SET slowlog-log-slower-than 0");

        session.Call("CONFIG SET masterauth s3cret");
        session.Call("CONFIG SET primaryauth s3cret");

        Assert.Equal(("", "s3cret"), (session.Server.Settings.Password, session.Server.Settings.PeerPassword));
        Assert.DoesNotContain("s3cret", session.Call("SLOWLOG GET"));
    }

    [Fact]
    public void A_node_timeout_is_published_even_below_the_lease_and_the_default_is_the_lease()
    {
        using var session = new RespSession();
        var warnings = new List<string>();
        session.Server.Warn = warnings.Add;
        Assert.EndsWith($"\r\n{ClusterLease.DefaultMs}\r\n", session.Call("CONFIG GET cluster-node-timeout"));

        session.Call("CONFIG SET cluster-node-timeout 30000");
        Assert.Equal(
            30000, NodeSettings.NumberOf(session.Cluster.Topology, NodeSettings.NodeTimeout, session.Cluster.Self));
        session.Call("CONFIG SET cluster-node-timeout 100");

        Assert.Equal(
            100, NodeSettings.NumberOf(session.Cluster.Topology, NodeSettings.NodeTimeout, session.Cluster.Self));
        Assert.Empty(warnings);
    }

    private static ScriptedCluster TwoPrimaries(int self)
    {
        var cluster = new ScriptedCluster(2) { SelfIndex = self };
        cluster.Assign(0, 0, 8191);
        cluster.Assign(1, 8192, HashSlot.Count - 1);
        return cluster;
    }
}
