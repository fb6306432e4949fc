using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Differential;

/// <summary>
/// Client tracking, CLIENT and ACL, byte for byte against Valkey. A step is a client's number and its command.
/// </summary>
[Interop]
public sealed partial class SessionComparisonTests
{
    private const int Clients = 3;

    private const string Tracking = """
        0 CLIENT CACHING YES; 0 CLIENT TRACKING ON REDIRECT 0; 0 CLIENT TRACKING ON REDIRECT @1 REDIRECT @2
        0 CLIENT TRACKING ON BCAST PREFIX x PREFIX ab PREFIX a; 0 CLIENT TRACKING ON BCAST PREFIX a PREFIX b
        0 CLIENT TRACKING ON BCAST PREFIX ab; 0 CLIENT TRACKING ON; 0 CLIENT TRACKINGINFO; 1 MSET a2 1 a1 1 c 1 b 1
        0 CLIENT TRACKING ON BCAST; 0 CLIENT TRACKINGINFO; 0 CLIENT CACHING NO; 0 RESET; 0 CLIENT GETREDIR; 0 HELLO 3
        0 CLIENT TRACKING ON OPTIN; 0 CLIENT TRACKING ON OPTOUT; 0 CLIENT CACHING NO; 0 CLIENT CACHING x
        0 CLIENT CACHING YES; 0 CLIENT TRACKINGINFO; 0 MULTI; 0 GET a; 0 GET b; 0 EXEC; 0 GET c; 1 MSET a 1 b 1 c 1
        0 CLIENT TRACKING OFF; 0 CLIENT TRACKING ON; 0 GET a; 0 CLIENT REPLY OFF; 1 DEL a; 0 GET b
        0 DEL b; 0 CLIENT REPLY ON
        0 GET a; 1 SELECT 1; 1 SET a 1; 1 SELECT 0; 0 MULTI; 0 FLUSHDB; 0 PING; 0 EXEC; 0 GET a; 1 PFADD a x; 0 DEL a
        0 LLEN l; 0 BLMOVE k l LEFT LEFT 0; 2 RPUSH k x; 2 SUBSCRIBE __redis__:invalidate
        0 CLIENT TRACKING ON REDIRECT @2; 0 GET a; 1 SET a 1; 1 FLUSHALL; 0 GET a; 1 CLIENT KILL ID @2; 1 SET a 2
        0 CLIENT TRACKINGINFO
        """;

    private const string OwnMessages = """
        0 HELLO 3; 0 SUBSCRIBE c; 0 PSUBSCRIBE c*; 0 SSUBSCRIBE s; 0 PUBLISH c m; 0 SPUBLISH s m
        0 MULTI; 0 PUBLISH c m; 0 PING; 0 UNSUBSCRIBE c; 0 PUBLISH c n; 0 EXEC
        0 EVAL return(redis.call('publish','c','m')) 0
        0 CLIENT REPLY OFF; 0 PUBLISH c m; 0 SUBSCRIBE d; 1 PUBLISH d m; 0 CLIENT REPLY ON
        0 CLIENT REPLY SKIP; 0 PUBLISH d m
        """;

    private const string Filters = """
        0 CLIENT CAPA x REDIRECT; 0 CLIENT SETNAME zero; 0 CLIENT SETINFO LIB-NAME lib; 0 CLIENT SETINFO Lib-Ver é
        0 CLIENT LIST MAXAGE x; 0 CLIENT LIST MAXAGE 0; 0 CLIENT LIST IDLE -1
        0 CLIENT LIST NOT-IDLE 1; 0 CLIENT LIST FLAGS Z
        0 CLIENT LIST NOT-FLAGS Z; 0 CLIENT LIST DB 16; 0 CLIENT LIST NOT-DB x
        0 CLIENT LIST CAPA x; 0 CLIENT LIST NOT-CAPA x
        0 CLIENT LIST ID 0; 0 CLIENT LIST ID x; 0 CLIENT LIST NOT-ID 1 0; 0 CLIENT LIST NOT-TYPE x
        0 CLIENT LIST NOT-USER x
        0 CLIENT LIST SKIPME x; 0 CLIENT LIST NAME; 0 CLIENT LIST TYPE PRIMARY
        0 CLIENT LIST MAXAGE 999; 0 CLIENT LIST IDLE 999
        0 CLIENT LIST NAME zero SKIPME YES; 0 CLIENT LIST NAME zero NOT-CAPA r; 0 CLIENT LIST LIB-NAME lib NOT-NAME zero
        0 CLIENT LIST NOT-IP 127.0.0.1; 0 CLIENT LIST NOT-DB 0; 0 CLIENT LIST NOT-USER default; 0 CLIENT LIST LIB-VER 1
        0 CLIENT KILL NAME zero; 0 CLIENT KILL ID 99998 99999; 1 CLIENT TRACKING ON BCAST; 2 CLIENT TRACKING ON
        0 CLIENT KILL FLAGS tB; 0 CLIENT KILL ID @0 @2 NOT-FLAGS B IP 127.0.0.1
        """;

    private const string Import = """
        0 CLIENT IMPORT-SOURCE ON; 0 CLIENT IMPORT-SOURCE OFF; 0 CONFIG SET import-mode yes; 0 CLIENT IMPORT-SOURCE x
        0 CLIENT IMPORT-SOURCE ON; 0 SET a 1; 0 PEXPIREAT a 5; 0 SET b 1 PXAT 5; 1 GET a; 1 EXISTS b; 1 KEYS *; 1 DBSIZE
        0 GET a; 0 KEYS a; 0 SCAN 0 MATCH b; 0 INCR a; 0 PERSIST a; 1 GET a; 1 INCR b; 1 TTL b; 0 SET c 1 PXAT 5
        0 CONFIG SET import-mode no; 0 GET c
        """;

    private const string Users = """
        0 ACL SETUSER u on nopass db=2,0 +@all -set ~a* &c (+set +get %R~b* %W~b* db=0) (); 0 ACL GETUSER u; 0 ACL LIST
        0 ACL SETUSER u db=; 0 ACL SETUSER u db=-1; 0 ACL SETUSER u (+get; 0 ACL SETUSER u (on)
        0 ACL SETUSER u +select|
        0 ACL SETUSER u +config|get|a; 0 ACL SETUSER u -select|1; 0 ACL SETUSER u +get|a|b; 0 ACL LOAD
        0 ACL DRYRUN u SET a 1; 0 ACL DRYRUN u SET b 1; 0 ACL DRYRUN u PUBLISH d m; 0 ACL DRYRUN u SELECT 1
        0 ACL DRYRUN u SWAPDB 0 3; 0 ACL DRYRUN u MOVE a 2; 0 ACL DRYRUN u COPY a a2 DB 3; 0 ACL DRYRUN u SELECT 99
        1 AUTH u x; 1 SET a 1; 1 SET b 1; 1 GET c; 1 PUBLISH d m; 1 SELECT 1; 1 FLUSHALL; 1 SELECT 2; 1 GET b; 1 DBSIZE
        0 ACL SETUSER u clearselectors; 1 SET a 1; 1 MULTI; 1 SELECT 1; 1 EXEC; 1 MULTI; 1 GET a
        0 ACL SETUSER u db=0; 1 EXEC
        1 DBSIZE; 1 PING; 1 MULTI; 1 SELECT 0; 1 GET a; 1 EXEC; 1 MULTI; 1 GET a; 0 ACL SETUSER u -get; 1 EXEC
        0 ACL SETUSER u reset +select|0 +config|get +config resetdbs; 0 ACL GETUSER u; 0 ACL LIST; 0 ACL LOG 3
        0 HELLO 2; 0 ACL GETUSER u; 0 ACL LOG 1; 0 ACL DRYRUN u GET a
        """;

    private static readonly string[] RandomCommands =
    [
        "CLIENT TRACKING ON", "CLIENT TRACKING ON NOLOOP", "CLIENT TRACKING ON OPTIN", "CLIENT TRACKING ON OPTOUT",
        "CLIENT TRACKING ON REDIRECT @2", "CLIENT TRACKING ON BCAST PREFIX a REDIRECT @2",
        "CLIENT TRACKING ON BCAST NOLOOP",
        "CLIENT TRACKING OFF", "CLIENT TRACKING OFF", "CLIENT CACHING YES", "CLIENT CACHING NO", "CLIENT TRACKINGINFO",
        "GET #", "GET #", "GET #", "MGET # #", "EXISTS #", "TTL #", "HGET # f",
        "EVAL return(redis.call('exists',KEYS[1])) 1 #",
        "SET # 1", "SET # 1", "INCR #", "DEL #", "HSET # f v", "EXPIRE # 0", "SETNX # 2", "MSET # 1 # 2",
        "EVAL return(redis.call('del',KEYS[1])) 1 #",
    ];

    [Theory]
    [InlineData(nameof(Tracking), 2)]
    [InlineData(nameof(Tracking), 3)]
    [InlineData(nameof(OwnMessages), 3)]
    [InlineData(nameof(Filters), 2)]
    [InlineData(nameof(Filters), 3)]
    [InlineData(nameof(Import), 2)]
    public Task A_script_is_heard_as_from_Valkey(string name, int protocol) => CompareAsync(protocol, name switch
    {
        nameof(Tracking) => Tracking,
        nameof(OwnMessages) => OwnMessages,
        nameof(Filters) => Filters,
        _ => Import,
    });

    /// <summary>With a real node, because users are stored by consensus.</summary>
    [Fact]
    public async Task Users_are_described_and_refused_as_by_Valkey()
    {
        // A conversation expects a write's reply by the next command, so no reply may wait for a sync.
        using var nodes = new SeededNodes(
            "start", 1, seeds: 0, "--assertions", "false", "--timeseries", "false",
            "--io-threads", "1", "--replication-ack", "received");
        await SeededNodes.StartAsync(nodes.All);
        await CompareAsync(nodes[0].Port, threads: 1, protocol: 3, Users);
    }

    /// <summary>
    /// Only client 0 tracks, because the order among clients that redirect to the same one is not defined.
    /// </summary>
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public Task Random_tracking_is_heard_as_from_Valkey(int protocol)
    {
        var random = new Prng((ulong)protocol);
        string[] keys = ["a1", "a2", "b"];
        var steps =
            Enumerable.Range(0, 600).Select(_ => RandomCommands[random.Below(RandomCommands.Length)]).Select(command =>
            $"{(command.StartsWith("CLIENT", StringComparison.Ordinal) ? 0 : random.Below(3) / 2)} "
            + string.Join(
                ' ', command.Split(' ').Select(word => word == "#" ? keys[random.Below(keys.Length)] : word)));
        return CompareAsync(
            protocol, $"2 SUBSCRIBE __redis__:invalidate; 1 CLIENT TRACKING ON OPTIN; {string.Join(';', steps)}");
    }

    private static async Task CompareAsync(int protocol, string script)
    {
        await using var ours = await EmbeddedServer.StartAsync(standalone: true);
        await CompareAsync(ours.Port, ours.Threads, protocol, script);
    }

    private static async Task CompareAsync(int port, int threads, int protocol, string script)
    {
        using var valkey = await RedisServer.StartValkeyAsync(cluster: false);
        using var expected = new Conversation(valkey.Port, Clients, protocol);
        using var actual = new Conversation(port, Clients, protocol, threads);
        var differences = new List<string>();
        foreach (var step in script.Split([';', '\n'], StringSplitOptions.TrimEntries))
        {
            var (client, words) = (step[0] - '0', step[2..].Split(' '));
            expected.Say(client, words);
            actual.Say(client, words);
            if (words is ["ACL", "SETUSER", ..] or ["AUTH", ..])
            {
                await Eventually.See(
                    step, "its reply", () => Task.FromResult(actual.IsBlocked(client)), waits => !waits,
                    SeededNodes.Deadline);
                actual.Unblock(client); // only to let the reply arrive
            }

            differences.AddRange(
                from listener in Enumerable.Range(0, Clients)
                let heard = (Valkey: Plain(expected.Heard(listener)), Ours: Plain(actual.Heard(listener)))
                where heard.Valkey != heard.Ours
                select $"{step}: client {listener}\n  Valkey: {heard.Valkey}\n  ours:   {heard.Ours}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences.Take(10)));
    }

    /// <summary>
    /// Without what differs by nature: ids, times, the server's description, and Trefoil's own right <c>admin</c>.
    /// </summary>
    /// <remarks>
    /// Valkey sends a RESP2 subscriber a RESP3 null if the tracking client speaks RESP3. Trefoil does not.
    /// </remarks>
    private static string Plain(string heard) => Varying()
        .Replace(heard.Replace("\r\n", " ", StringComparison.Ordinal), "$1$2~")
        .Replace("__redis__:invalidate _", "__redis__:invalidate $-1", StringComparison.Ordinal);

    [GeneratedRegex(
        @"((?:redirect|broken) :)[1-9]\d*|server \$\d+ .* modules .*|(?:age-seconds|timestamp-\S+) (?:\$\d+ )?\S+"
        + @"|\$\d+ id=.*? tot-cmds=\d+|\$\d+ (user default .*?\+@all)(?: admin)?")]
    private static partial Regex Varying();
}
