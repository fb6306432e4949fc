using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Settings;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Security;
using Xunit;

namespace Trefoil.Unit.KeyValue.Acl;

public sealed class AclTests : IDisposable
{
    private const string Ok = "+OK\r\n";
    private const string NoAuth = "-NOAUTH Authentication required.\r\n";
    private const string NoKey = "-NOPERM No permissions to access a key\r\n";

    private readonly List<AuditEvent> _audit = [];
    private readonly MemoryUsers _users;
    private readonly AccessControl _access;
    private readonly KeyValueServer _server;
    private readonly RespSession _admin;

    public AclTests()
    {
        _users = new(["secret"], _audit.Add, TimeProvider.System);
        _access = _users.Access;
        _server = ServerOf(_access);
        _admin = Connect();
    }

    public void Dispose()
    {
        _admin.Dispose();
        _server.Dispose();
    }

    [Fact]
    public void Acl_pubsub_default_gives_channels_to_new_and_reset_users_only()
    {
        _admin.CallAndWait("ACL SETUSER old");
        _admin.Call("CONFIG SET acl-pubsub-default allchannels");

        _admin.CallAndWait("ACL SETUSER old on");
        _admin.CallAndWait("ACL SETUSER new on");

        Assert.DoesNotContain("&*", _admin.Call("ACL GETUSER old"));
        Assert.Contains("&*", _admin.Call("ACL GETUSER new"));
        _admin.CallAndWait("ACL SETUSER old reset");
        Assert.Contains("&*", _admin.Call("ACL GETUSER old"));
    }

    [Fact]
    public void Sort_patterns_need_the_right_to_read_every_key()
    {
        Standalone.StandaloneCluster.Set(_admin.Cluster, Trefoil.Sharding.PlacementSettings.StandaloneKey, "true");
        _admin.Call("RPUSH l 1");
        _admin.Call("SET w1 x");
        _admin.CallAndWait("ACL SETUSER ann on nopass ~l ~w* +@all");
        _admin.CallAndWait("ACL SETUSER bob on nopass %R~* +@all");

        Assert.Equal(Ok, _admin.CallAndWait("AUTH ann x"));
        Assert.Equal("-ERR GET option of SORT denied due to insufficient ACL permissions.\r\n", _admin.Call("SORT l GET w*"));
        Assert.Equal(Ok, _admin.CallAndWait("AUTH bob x"));
        Assert.Equal("*1\r\n$1\r\nx\r\n", _admin.Call("SORT l GET w*"));
    }

    [Theory]
    [InlineData("+@read ~*", "GET a", "")]
    [InlineData("+@read ~*", "SET a 1", "run the 'set' command")]
    [InlineData("+@all -@dangerous +keys", "KEYS *", "")]
    [InlineData("+@all -config +config|get", "CONFIG GET port", "")]
    [InlineData("+config -config|set", "CONFIG SET timeout 0", "run the 'config|set' command")]
    [InlineData("+@all -@admin", "TREFOIL.TOPOLOGY 0", "run the 'trefoil.topology' command")]
    [InlineData("+@all ~{a}x*", "MGET {a}x1 {a}y", "access the '{a}y' key")]
    [InlineData("+@all %W~a", "SET a 1", "")]
    [InlineData("+@all %W~a", "SET a 1 GET", "access the 'a' key")]
    [InlineData("+@all %W~a", "STRLEN a", "")]
    [InlineData("+@all %R~a %W~a*", "INCR a", "access the 'a' key")]
    [InlineData("+@all %R~a", "BITFIELD a GET u8 0", "")]
    [InlineData("+@all %R~a", "BITFIELD a SET u8 0 1", "access the 'a' key")]
    [InlineData("+@all %R~*", "SORT a STORE {a}b", "access the '{a}b' key")]
    [InlineData("+@all ~a", "ZUNION 2 a {a}b", "access the '{a}b' key")]
    [InlineData("+@all ~a", "MIGRATE 127.0.0.1 1 b 0 1", "access the 'b' key")]
    [InlineData("+@stream %R~a", "XREAD STREAMS a 0", "")]
    [InlineData("+@stream ~a", "XREAD BLOCK 0 STREAMS a {a}b 0 0", "access the '{a}b' key")]
    [InlineData("+@stream ~STREAMS", "XREADGROUP COUNT 1 GROUP g STREAMS STREAMS b >", "access the 'b' key")]
    [InlineData("+@all %R~a %W~a", "INCR a", "")]
    [InlineData("+get ~a (+set ~b)", "SET b 1", "")]
    [InlineData("+get ~a (+set ~b)", "SET a 1", "access the 'a' key")]
    [InlineData("+get ~a (+set ~b)", "GET b", "access the 'b' key")]
    [InlineData("+echo|yes", "ECHO YES", "")]
    [InlineData("+echo|yes", "ECHO no", "run the 'echo' command")]
    [InlineData("+echo|yes -@connection", "ECHO yes", "run the 'echo' command")]
    [InlineData("+@all ~a* db=1", "GET a", "access database GET")]
    [InlineData("+@all ~* db=0", "FLUSHALL", "access database FLUSHALL")]
    [InlineData("+@all ~* db=0", "COPY a {a}b DB 1", "access database COPY")]
    [InlineData("+@all ~* db=0", "SELECT 1", "access database 1")]
    [InlineData("+@all &c*", "SPUBLISH c1 x", "")]
    [InlineData("+@all &c*", "PUBLISH d x", "access the 'd' channel")]
    [InlineData("+@all &c*", "SUBSCRIBE c1 d", "access the 'd' channel")]
    [InlineData("+@all &c*", "PSUBSCRIBE c*", "")]
    [InlineData("+@all &c*", "PSUBSCRIBE c1*", "access the 'c1*' channel")]
    public void Rules_decide_what_runs_and_DRYRUN_agrees(string rules, string command, string refusal)
    {
        using var user = LogIn(rules);

        Assert.Contains(refusal.Length == 0 ? Ok : $"no permissions to {refusal}", _admin.Call($"ACL DRYRUN u {command}"));
        Assert.Equal(refusal.Length > 0, user.Call(command).StartsWith("-NOPERM", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ACL SETUSER u +nope", "modifier '+nope': Unknown command or category")]
    [InlineData("ACL SETUSER u -@nope", "modifier '-@nope': Unknown command or category")]
    [InlineData("ACL SETUSER u (+get ~a", "Unmatched parenthesis")]
    [InlineData("ACL SETUSER u (+nope)", "modifier '+nope': Unknown command or category")]
    [InlineData("ACL SETUSER u (+get >password)", "modifier '(hidden)': Syntax error")]
    [InlineData("ACL SETUSER u (admin)", "Syntax error")]
    [InlineData("ACL SETUSER u ((+get))", "Syntax error")]
    [InlineData("ACL SETUSER u (~a))", "Syntax error")]
    [InlineData("ACL SETUSER u db=1,", "modifier 'db=1,': Syntax error")]
    [InlineData("ACL SETUSER u >\u00ff", "must be UTF-8")]
    [InlineData("ACL DELUSER u default", "cannot be removed")]
    [InlineData("ACL CAT nope", "Unknown category 'nope'")]
    [InlineData("ACL GENPASS 4097", "up to 4096")]
    [InlineData("ACL LOG 1 2", "wrong number of arguments")]
    [InlineData("ACL DRYRUN nobody GET a", "User 'nobody' not found")]
    [InlineData("ACL SAVE", "not configured to use an ACL file")]
    public void Bad_input_is_refused_and_changes_nothing(string command, string error)
    {
        Assert.Contains(error, _admin.CallAndWait(command));
        Assert.Empty(_access.Users.Stored);
    }

    [Fact]
    public void A_command_needs_one_selector_that_allows_all_of_it()
    {
        using var user = LogIn("alldbs +get ~{k}a (+set +mget ~{k}b) (+mget +publish ~{k}c &news)");

        Assert.Equal("$-1\r\n", user.Call("GET {k}a"));
        Assert.Equal(Ok, user.Call("SET {k}b 1"));
        Assert.Equal(":0\r\n", user.Call("PUBLISH news m"));
        Assert.All(["GET {k}b", "SET {k}a 1", "MGET {k}b {k}c"], command => Assert.Equal(NoKey, user.Call(command)));
        Assert.Contains("to run the 'del' command", user.Call("DEL {k}b"));

        var stored = UserRules.Write(_access.Users.Find("u")!);
        Assert.EndsWith(" (~{k}b resetchannels -@all +set +mget) (~{k}c &news -@all +mget +publish)", stored);
        Assert.Equal(stored, UserRules.Write(UserRules.Apply(new("u"), stored.Split(' '), out _)!));
        _admin.CallAndWait("ACL SETUSER u clearselectors");
        Assert.StartsWith("-NOPERM", user.Call("SET {k}b 1"));
    }

    [Fact]
    public void Patterns_of_sort_need_all_keys_in_the_selector_that_has_the_command()
    {
        var sort = _server.Table.Find("sort"u8)!;
        Permissions Of(string rules) => Permissions.Of(UserRules.Apply(new("u"), rules.Split(' '), out _)!);

        Assert.False(Of("+get ~* (+sort ~a)").MayReadAllKeys(sort, database: 0));
        Assert.True(Of("+get ~a (+sort ~*)").MayReadAllKeys(sort, database: 0));
    }

    [Fact]
    public void Scripts_and_transactions_are_checked_in_the_database_that_they_select()
    {
        Standalone.StandaloneCluster.Set(_admin.Cluster, Trefoil.Sharding.PlacementSettings.StandaloneKey, "true");
        using var user = LogIn("+@all ~a db=0 (+@all ~b db=1)");

        Assert.Contains(
            "No permissions to access a key", user.Call("EVAL", "redis.call('select', 1) redis.call('get', 'a')", "0"));
        Assert.EndsWith("*2\r\n+OK\r\n$-1\r\n", user.Send("MULTI\r\nSELECT 1\r\nGET b\r\nEXEC\r\n"));
        Assert.Equal(NoKey, user.Call("GET a"));
    }

    [Fact]
    public void A_broadcast_names_only_the_keys_that_the_user_may_read()
    {
        using var user = LogIn("+@all ~{a}r %W~{a}w");
        user.Send("HELLO 3\r\nCLIENT TRACKING ON BCAST\r\n");

        _admin.Call("MSET {a}r 1 {a}w 1 {a}x 1");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$4\r\n{a}r\r\n", user.Send(""));
        _admin.Call("SET {a}x 2");
        Assert.Equal("", user.Send(""));
    }

    [Fact]
    public void A_broadcast_names_no_key_of_a_database_that_the_user_may_not_use()
    {
        Standalone.StandaloneCluster.Set(_admin.Cluster, Trefoil.Sharding.PlacementSettings.StandaloneKey, "true");
        using var user = LogIn("+@all ~a db=0 (+@all ~b db=1)");
        user.Send("HELLO 3\r\nCLIENT TRACKING ON BCAST\r\n");

        _admin.Send("SET b 1\r\nSELECT 1\r\nSET a 1\r\n");
        Assert.Equal("", user.Send(""));
        _admin.Send("SELECT 0\r\nSET b 2\r\nSELECT 1\r\nSET b 1\r\n");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nb\r\n", user.Send(""));
    }

    [Theory]
    [InlineData("CLUSTER GETKEYSINSLOT 15495 9")]
    [InlineData("CLUSTER COUNTKEYSINSLOT 15495")]
    [InlineData("CLUSTER SLOT-STATS ORDERBY key-count LIMIT 1")]
    [InlineData("CLUSTER FLUSHSLOT 15495")]
    [InlineData("CLUSTERSCAN 0-{a}-0")]
    public void A_command_on_slots_needs_the_database_that_is_stored_in_them(string command)
    {
        Standalone.StandaloneCluster.Set(_admin.Cluster, Trefoil.Sharding.PlacementSettings.StandaloneKey, "true");
        _admin.CallAndWait("ACL SETUSER u on nopass +@all ~* db=1");
        _admin.Call("SET a 1");
        using var user = Connect();
        Assert.Equal(Ok + Ok + Ok, user.Send("TREFOIL.LOCAL\r\nAUTH u any\r\nSELECT 1\r\n"));

        Assert.Equal("-NOPERM No permissions to access database\r\n", user.Call(command));
        Assert.Equal(Ok, _admin.Call("SWAPDB 0 1"));
        Assert.DoesNotMatch("^-", user.Call(command));
    }

    [Fact]
    public void A_flush_is_audited_with_its_database()
    {
        Standalone.StandaloneCluster.Set(_admin.Cluster, Trefoil.Sharding.PlacementSettings.StandaloneKey, "true");

        _admin.Send("TREFOIL.LOCAL\r\nSELECT 3\r\nFLUSHDB ASYNC\r\n");

        Assert.Equal("flushdb 3", _audit[^1].Action);
    }

    [Fact]
    public void Reading_the_command_log_is_not_audited()
    {
        _admin.Send("COMMANDLOG GET 1 slow\r\nCOMMANDLOG LEN slow\r\nCOMMANDLOG RESET slow\r\n");

        Assert.Contains("commandlog|reset", Assert.Single(_audit).ToString());
    }

    [Theory]
    [InlineData("on nopass ~a &c db=1,3 +@all (%R~b resetchannels resetdbs -@all +select|0) (&* +@all) metrics")]
    [InlineData("off ~* ~a resetchannels -@all +get")]
    public void Stored_rules_read_back_as_they_were(string rules) =>
        Assert.Equal(rules, UserRules.Write(UserRules.Apply(new("u"), rules.Split(' '), out _)!));

    [Fact]
    public void Users_are_listed_described_and_deleted()
    {
        using var user = LogIn("%R~a &c +get +acl|whoami");

        Assert.Contains("user u on nopass sanitize-payload %R~a resetchannels &c alldbs -@all +get +acl|whoami\r\n",
            _admin.Call("ACL LIST"));
        Assert.Equal(
            "*14 $5 flags *3 $2 on $6 nopass $16 sanitize-payload $9 passwords *0 $8 commands $22 -@all +get +acl|whoami "
            + "$4 keys $4 %R~a $8 channels $2 &c $9 databases $6 alldbs $9 selectors *0 ",
            _admin.Call("ACL GETUSER u").Replace("\r\n", " "));
        Assert.Equal("$1\r\nu\r\n", user.Call("ACL WHOAMI"));
        Assert.Contains(" user=u ", _admin.Call("CLIENT LIST"));
        Assert.Equal(":1\r\n", _admin.Call("CLIENT KILL USER u"));
        Assert.Equal(":1\r\n", _admin.CallAndWait("ACL DELUSER u nobody"));
        Assert.Equal("*1\r\n$7\r\ndefault\r\n", _admin.Call("ACL USERS"));
    }

    [Fact]
    public void Passwords_and_tokens_log_in_by_AUTH_and_HELLO()
    {
        var (token, rule) = UserRules.NewToken("t");
        Assert.Equal(Ok, _admin.CallAndWait($"ACL SETUSER u on >pw {rule} +@all"));
        using var client = Connect();

        Assert.StartsWith("-WRONGPASS", client.CallAndWait("HELLO 3 AUTH u wrong"));
        Assert.StartsWith("%7", client.CallAndWait("HELLO 3 AUTH u pw SETNAME n"));
        Assert.Equal("$1\r\nu\r\n", client.Call("ACL WHOAMI"));
        client.Call("RESET");
        Assert.Equal("$7\r\ndefault\r\n", client.Call("ACL WHOAMI"));
        Assert.Equal(Ok, client.Call($"AUTH {token}"));
        Assert.Equal("$1\r\nu\r\n", client.Call("ACL WHOAMI"));
    }

    [Fact]
    public void A_transaction_is_checked_when_queued_and_again_at_EXEC()
    {
        using var user = LogIn("+@all ~a");
        user.Call("MULTI");
        Assert.Equal(NoKey, user.Call("SET b 1"));
        Assert.StartsWith("-EXECABORT", user.Call("EXEC"));

        user.Call("MULTI");
        user.Call("SET a 1");
        _admin.CallAndWait("ACL SETUSER u -set");

        Assert.StartsWith("*1\r\n-NOPERM ACLs rules changed", user.Call("EXEC"));
        Assert.Equal(":0\r\n", _admin.Call("EXISTS a"));
        Assert.Contains("context $5 multi $6 object $3 set $8 username $1 u", _admin.Call("ACL LOG 1").Replace("\r\n", " "));
    }

    [Theory]
    [InlineData("PING", "off", true)]
    [InlineData("BLPOP a 0", "resetpass", true)]
    [InlineData("SUBSCRIBE c", "resetchannels &d", true)]
    [InlineData("SUBSCRIBE c", "resetchannels &c", false)]
    [InlineData("MONITOR", "-monitor", true)]
    [InlineData("PING", "-ping", false)]
    public void Revocation_closes_open_connections(string command, string change, bool closes)
    {
        using var user = LogIn("+@all ~* &*");
        user.Call(command);

        Assert.Equal(Ok, _admin.CallAndWait($"ACL SETUSER u {change}"));

        Assert.Equal(closes, user.WasAborted);
    }

    [Fact]
    public void A_blocked_command_that_lost_its_key_takes_nothing()
    {
        using var user = LogIn("+@all ~* &*");
        user.Call("BLPOP a 0");

        _admin.CallAndWait("ACL SETUSER u resetkeys");
        _admin.Call("RPUSH a x");

        Assert.Equal(NoKey, user.Resume());
        Assert.Equal(":1\r\n", _admin.Call("LLEN a"));
    }

    [Fact]
    public void A_client_that_revokes_itself_gets_its_reply()
    {
        Assert.Equal(Ok, _admin.CallAndWait("ACL SETUSER default off"));
        _server.Tick();

        Assert.Equal((true, false), (_admin.Closes, _admin.WasAborted));
        using var next = Connect();
        Assert.Equal(NoAuth, next.Call("PING"));
    }

    [Fact]
    public void A_password_set_at_run_time_guards_all_ports_and_keeps_only_the_connection_that_set_it()
    {
        using var earlier = Connect();
        _admin.Call("CONFIG SET requirepass pw");
        _server.Tick();
        using var next = Connect();

        Assert.Equal((false, true), (_access.Users.IsOpen, earlier.WasAborted));
        Assert.Equal("+PONG\r\n", _admin.Call("PING"));
        Assert.StartsWith("-WRONGPASS", next.Call("AUTH default wrong"));
        Assert.Equal(NoAuth, next.Call("PING"));
        Assert.Equal(Ok, next.Call("AUTH pw"));
    }

    [Fact]
    public void A_password_given_at_start_changes_for_all_ports()
    {
        _access.SetRequirePass("old");
        using var server = ServerOf(_access);
        using var client = new RespSession(_admin.Cluster, server);
        Assert.Equal(Ok, client.Call("AUTH old"));

        client.Call("CONFIG SET requirepass new");

        Assert.True(_access.Users.IsRequirePass(System.Security.Cryptography.SHA256.HashData("new"u8)));
        Assert.StartsWith("-WRONGPASS", client.Call("AUTH old"));
    }

    [Theory]
    [InlineData(false, "", "only one node of this static cluster")]
    [InlineData(true, "old", "the other nodes would keep the password")]
    public void A_password_that_cannot_hold_for_all_nodes_is_refused(bool sharesUsers, string given, string reason)
    {
        _users.IsShared = sharesUsers;
        var cluster = new ScriptedCluster(2);
        using var server = new KeyValueServer(
            new Keyspace(), cluster, TimeProvider.System, new() { Password = given, Access = _access }, new Prng(1));
        using var client = new RespSession(cluster, server);
        client.Call("AUTH default old");

        Assert.Contains(reason, client.Call("CONFIG SET timeout 7 requirepass new"), StringComparison.Ordinal);
        Assert.Equal((given, 0), (server.Settings.Password, server.Settings.IdleTimeoutSeconds));
    }

    [Fact]
    public void Logs_name_what_was_done_and_hold_no_secret()
    {
        using var monitor = Connect();
        monitor.Call("MONITOR");
        _admin.Call("CONFIG SET slowlog-log-slower-than 0 requirepass hush");
        _admin.CallAndWait("ACL SETUSER u on nopass ~hush");
        _admin.Call("CONFIG GET port");
        _admin.Call("FLUSHALL");
        _admin.Call("HELLO 2 SETNAME keys AUTH default hush");
        _admin.Call("HELLO AUTH default hush");
        using var user = Connect();
        user.Call("AUTH u hush");
        user.Call("GET hush");

        Assert.Equal(
            ["default monitor ", "default config|set slowlog-log-slower-than requirepass ", "default acl|setuser u ",
                "default flushall ", "u get no permission for the command"],
            _audit.Select(entry => $"{entry.User} {entry.Action} {entry.Refusal}"));
        var shown = monitor.Send("") + _admin.Call("SLOWLOG GET -1");
        Assert.Contains("\"HELLO\"", shown);
        Assert.DoesNotContain("hush", shown);
    }

    [Fact]
    public void A_reader_of_a_hash_may_see_the_times_of_its_fields_but_not_change_them()
    {
        using var user = LogIn("%R~h +@hash");
        Assert.Equal("*1\r\n:-2\r\n", user.Call("HTTL h FIELDS 1 f"));
        Assert.All(
            (string[])["HPERSIST h", "HEXPIRE h 1", "HGETEX h", "HGETDEL h", "HTTL other"],
            command => Assert.StartsWith("-NOPERM", user.Call($"{command} FIELDS 1 f")));
    }

    private static KeyValueServer ServerOf(AccessControl access) =>
        new(new Keyspace(), RespSession.Whole(), TimeProvider.System, new ServerSettings { Access = access }, new Prng(1));

    private RespSession Connect() => new((ScriptedCluster)_server.Cluster, _server);

    private RespSession LogIn(string rules)
    {
        Assert.Equal(Ok, _admin.CallAndWait($"ACL SETUSER u on nopass {rules}"));
        var session = Connect();
        Assert.Equal(Ok, session.Call("AUTH u any"));
        return session;
    }
}
