using System.Text;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class RedisConfTests : IDisposable
{
    private const string HashOfPw = "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("trefoil-conf-");

    private string File => Path.Combine(_folder.FullName, "redis.conf");

    [Fact]
    public void Directives_that_apply_become_settings_and_the_others_are_named()
    {
        var config = Load("""
            # A comment
              PORT 7001
            bind 127.0.0.1 10.0.0.5 -::1
            requirepass "two words\x21"
            dir /srv/redis
            maxmemory 1GB
            maxmemory-policy allkeys-lru
            lua-time-limit 70
            save 900 1
            save 60 10000
            client-output-buffer-limit normal 1mb 0 0
            client-output-buffer-limit pubsub 2mb 0 0
            loglevel warning
            cluster-enabled yes
            daemonize yes
            rdbchecksum yes
            pidfile /run/redis.pid
            seeds 10.0.0.5:7001 10.0.0.6:7001
            """);

        Assert.Equal((7001, "10.0.0.5", "two words!"), (config.RespPort, config.Bind, config["requirepass"]));
        Assert.Equal(Path.Combine("/srv/redis", "trefoil-data"), config.DataDir);
        Assert.Equal(("1073741824", "allkeys-lru"), (config.MaxMemory, config.MaxMemoryPolicy));
        Assert.Equal(("70", "900 1 60 10000"), (config["busy-reply-threshold"], config.Save));
        Assert.Equal("normal 1mb 0 0 pubsub 2mb 0 0", config["client-output-buffer-limit"]);
        Assert.Equal(("warn", true), (config.LogLevel, config.Sharded));
        Assert.Equal([new HostPort("10.0.0.5", 7001), new HostPort("10.0.0.6", 7001)], config.Seeds);
        Assert.Equal(
            [
                $"{File}: line 3: a node binds one address: 10.0.0.5",
                $"{File}: these directives do not apply to Trefoil: daemonize, pidfile",
            ],
            config.Notes);
    }

    [Theory]
    [InlineData("save 1 1\nsave \"\"", "")]
    [InlineData("save 1 1\nsave \"\"\nsave 2 2", "2 2")]
    public void An_empty_save_drops_the_earlier_ones(string text, string save) => Assert.Equal(save, Load(text).Save);

    [Fact]
    public void The_stock_persistence_lines_are_named_and_weaken_nothing()
    {
        var config = Load("appendonly no\nappendfsync everysec\n");

        Assert.Equal((true, "durable", null), (config.AppendOnly, config.ReplicationAck, config.DurabilityNote));
        Assert.Equal(
            [
                $"{File}: line 1: 'appendonly no' is ignored: only replication_ack gives up durability",
                $"{File}: line 2: 'appendfsync everysec' is ignored: only replication_ack gives up durability",
            ],
            config.Notes);
    }

    [Fact]
    public void Flags_override_the_file() => Assert.Equal(7002, Load("port 7001", ("resp_port", "7002")).RespPort);

    [Fact]
    public void A_toml_file_may_still_be_called_conf() =>
        Assert.Equal(7001, Load("# a b\nresp_port   = 7001\n").RespPort);

    [Fact]
    public void A_file_from_Windows_reads_the_same()
    {
        System.IO.File.WriteAllText(File, "port\t7001\r\nrequirepass pw\r\n", Encoding.Unicode);

        var config = ConfigLoader.Load(File, new Dictionary<string, string>(), [], out _)!;

        Assert.Equal((7001, "pw"), (config.RespPort, config["requirepass"]));
    }

    [Fact]
    public void Included_files_are_read_in_place_and_in_order()
    {
        _folder.CreateSubdirectory("conf.d");
        System.IO.File.WriteAllText(Path.Combine(_folder.FullName, "conf.d", "b.conf"), "port 3\ntimeout 3");
        System.IO.File.WriteAllText(Path.Combine(_folder.FullName, "conf.d", "a.conf"), "port 2\nrequirepass pw");

        var config = Load("port 1\ninclude conf.d/*.conf\ninclude none/*.conf\ntimeout 4");

        Assert.Equal((3, "4", "pw"), (config.RespPort, config["timeout"], config["requirepass"]));
    }

    [Fact]
    public void A_dump_that_Redis_would_load_is_pointed_out()
    {
        var dump = Path.Combine(_folder.FullName, "old.rdb");
        System.IO.File.WriteAllText(dump, "");

        Assert.Contains(
            Load($"dir '{_folder.FullName}'\ndbfilename old.rdb").Notes,
            note => note.EndsWith($"'trefoil kv import {dump}'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("user ann on >hunter2 ~* +@all", "line 1: users are stored in the cluster")]
    [InlineData("user default on >hunter2 ~* &* +@all", "line 1: users are stored")]
    [InlineData("user default on nopass ~* &* +@all -flushall", "line 1: users are stored")]
    [InlineData("user default on nopass &* +@all", "line 1: users are stored")]
    [InlineData("user default off\nuser default on nopass ~* &* +@all", "line 1: users are stored")]
    [InlineData("aclfile users.acl", "line 1: aclfile is not read")]
    [InlineData("rename-command CONFIG hunter2", "line 1: rename-command is not supported")]
    [InlineData("loadmodule ldap.so hunter2", "line 1: Trefoil has no modules")]
    [InlineData("tls-port 7001\ntls-auth-clients no", "line 1: tls-port needs certs_dir")]
    [InlineData("tls-cluster yes", "line 1: tls-cluster needs certs_dir")]
    [InlineData("certs-dir c\ntls-mode accept\ntls-replication yes", "line 3: tls-replication needs certs_dir")]
    [InlineData("certs-dir c\ntls-port 7001", "line 2: tls-port implies tls-auth-clients yes")]
    [InlineData("certs-dir c\ntls-port 7001\ntls-auth-clients yes", "line 3: Trefoil does not ask clients")]
    [InlineData("tls-protocols TLSv1.3", "line 1: tls-protocols is not supported")]
    [InlineData("bind-source-addr 10.0.0.1", "line 1: 'bind-source-addr' is not supported")]
    [InlineData("rdb-del-sync-files yes", "line 1: 'rdb-del-sync-files' is not supported")]
    [InlineData("requirpas hunter2", "line 1: 'requirpas' is not supported and may concern security")]
    [InlineData("inclde secrets.conf", "line 1: 'inclde' is not supported")]
    [InlineData("bind * -::*", "protected-mode admits only local clients")]
    [InlineData("bind 10.0.0.1\nprotected-mode yes", "line 2: protected-mode admits only local clients")]
    [InlineData("port 0\nunixsocket /run/redis.sock", "line 1: port 0 turns TCP off")]
    [InlineData("requirepass hunter2 # ours", "line 1: requirepass takes one value")]
    [InlineData("requirepass \"hunter2", "line 1: a quote is not closed")]
    [InlineData("requirepass \"hunter2\\xff\"", "line 1: the value of requirepass is not UTF-8")]
    [InlineData("port 1\nhunter2", "line 2: a directive needs a value")]
    [InlineData("port 1\nrequirepass = \"hunter2\"", "line 2: this is TOML")]
    [InlineData("include secrets.conf", "line 1: include cannot be read")]
    [InlineData("include redis.conf", "line 1: more than 64 files are included")]
    [InlineData("replicaof 10.0.0.1 6379", "line 1: a node cannot replicate from Redis")]
    [InlineData("port 1\nmaxmemory much", "line 2: maxmemory must be")]
    public void What_cannot_be_honoured_stops_the_start_and_shows_no_secret(string text, string problem)
    {
        var problems = Problems(text, [], out _);

        Assert.StartsWith($"{File}: {problem}", Assert.Single(problems), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problems[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user default on nopass sanitize-payload ~* &* +@all", "")]
    [InlineData($"requirepass pw\nuser default on #{HashOfPw} ~* &* +@all", "pw")]
    [InlineData("bind 0.0.0.0\nrequirepass pw\nmasterauth pw\ntls-port 0\naclfile \"\"", "pw")]
    public void Security_directives_that_hold_here_are_accepted(string text, string password)
    {
        var config = Load(text);

        Assert.Equal((password, false), (config["requirepass"], config.Security.IsInsecure));
    }

    [Fact]
    public void A_flag_can_provide_what_a_security_directive_needs()
    {
        Assert.Equal(7001, Load("port 0\ntls-port 7001\ntls-auth-clients no", ("certs_dir", "certs")).RespPort);
        Assert.Equal("0.0.0.0", Load("bind *", ("requirepass", "pw")).Bind);
    }

    [Theory]
    [InlineData("port 1", false)]
    [InlineData("enable-debug-command local", false)]
    [InlineData("enable-debug-command yes", true)]
    public void Debug_is_off_unless_the_file_allows_it_to_all(string text, bool isOn)
    {
        System.IO.File.WriteAllText(File, text);

        Assert.Equal(isOn, ConfigLoader.Load(File, new Dictionary<string, string>(), [], out _)!.Security.EnablesDebug);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private NodeConfig Load(string text, params (string Key, string Value)[] flags)
    {
        Assert.Empty(Problems(text, flags, out var config));
        return config;
    }

    private IReadOnlyList<string> Problems(string text, (string Key, string Value)[] flags, out NodeConfig config)
    {
        System.IO.File.WriteAllText(File, text);
        config = ConfigLoader.LoadValid(
            new NodeConfig { Placement = "auto" }, File, new Dictionary<string, string>(),
            [.. flags.Select(flag => KeyValuePair.Create(flag.Key, flag.Value))], out var problems, ConfigKeys.All);
        return problems;
    }
}
