using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Import;

/// <summary>A real Redis or Valkey, alone or as a cluster of two, and random writes of every kind to it.</summary>
internal sealed class ImportSource : IDisposable
{
    /// <summary>
    /// K is a key, J one of the same slot, X any other, N a number, T milliseconds that are soon over.
    /// </summary>
    /// <remarks>A server refuses the commands that it does not have, which does no harm.</remarks>
    private static readonly (string Type, string Commands)[] Writes =
    [
        ("s", "SET K N;SET K N PX T;SET K N NX EX 900;SET K N KEEPTTL;SET K N IFNE N;SET K N IFEQ N;INCR K;"
            + "INCR K;APPEND K N;INCRBYFLOAT K 0.5;GETEX K PERSIST;GETDEL K;MSET K N X N;MSETNX K N J N;"
            + "MSETEX 2 K N J N EX 900;DELEX K IFNE N;DELIFEQ K N;INCREX K EX 900;SETBIT K N 1;BITOP XOR K J X;"
            + "BITOP DIFF K J K"),
        ("l", "RPUSH K N N;LPUSH K N;RPUSH K N;LPOP K;LMOVE K J LEFT RIGHT;LMOVE K X LEFT RIGHT;LSET K 0 N;"
            + "LTRIM K 0 30;SORT K STORE J;SORT K BY nosort GET {N}s0 STORE X"),
        ("e", "SADD K N N N;SADD K N;SPOP K;SMOVE K X N;SUNIONSTORE K J X;SINTERSTORE K K J"),
        ("z", "ZADD K N N 0.1 N;ZINCRBY K 1.1 N;ZPOPMIN K;ZUNIONSTORE K 2 J X AGGREGATE MAX;GEOADD K N N N"),
        ("h", "HSET K N N N N;HINCRBY K N 1;HINCRBYFLOAT K N 0.5;HDEL K N;HPEXPIRE K T FIELDS 2 N N;"
            + "HPERSIST K FIELDS 2 N N;HEXPIRE K 900 FIELDS 1 N;HSETEX K PX T FIELDS 1 N N;"
            + "HSETEX K KEEPTTL FIELDS 1 N N;HGETDEL K FIELDS 1 N"),
        ("p", "PFADD K N N;PFCOUNT K;PFMERGE K J"),
        ("x", "XADD K * f N;XADD K MAXLEN ~ 20 LIMIT 9 * f N;XADD K KEEPREF MAXLEN 30 * f N;"
            + "XADD K ACKED MAXLEN 5 * f N;XADD K IDMP p N * f N;XADD K N-N f N;XGROUP CREATE K g 0 MKSTREAM;"
            + "XREADGROUP GROUP g N COUNT 2 STREAMS K >;XTRIM K MAXLEN 9;XACK K g N-N;XDELEX K IDS 2 N-N N-N;"
            + "XACKDEL K g IDS 2 N-N N-N;XNACK K g FAIL IDS 1 N-N"),
    ];

    private static readonly string[] AnyType =
        "PEXPIRE K T;PERSIST K;EXPIRE K 900;DEL K X;RENAME K J;RENAME K X;COPY K J REPLACE;MOVE K 1;COPY K J DB 0"
            .Split(';');

    private readonly List<RedisServer> _servers = [];
    private readonly List<KeyClient> _clients = [];
    private readonly Prng _random = new(7);

    public KeyClient Client => _clients[0];

    public int Port => _servers[0].Port;

    public string Url => $"redis://127.0.0.1:{Port}";

    public IEnumerable<int> Ports => _servers.Select(server => server.Port);

    /// <summary>Redis 7.0 is Debian's. Redis 8.8 is where <c>./build.sh soak</c> says.</summary>
    public static async Task<ImportSource> StartAsync(
        string peer, bool isCluster = false, int databases = 1, bool isDiskless = true)
    {
        var program = peer == "redis-7.0" ? "redis-server" : peer == "valkey-9.1" ? "valkey-server"
            : Environment.GetEnvironmentVariable("TREFOIL_TEST_REDIS8");
        Assert.SkipWhen(program is null, "TREFOIL_TEST_REDIS8 does not name the redis-server of Redis 8.8");
        var source = new ImportSource();
        for (var i = 0; i < (isCluster ? 2 : 1); i++)
        {
            source._servers.Add(await RedisServer.StartPlainAsync(
                program, "--cluster-enabled", isCluster ? "yes" : "no", "--repl-diskless-sync-delay", "0",
                "--repl-diskless-sync", isDiskless ? "yes" : "no"));
        }

        source._clients.AddRange(
            Enumerable.Range(0, databases).Select(database => new KeyClient(source.Port, database)));
        if (isCluster)
        {
            await source.FormClusterAsync();
        }

        return source;
    }

    /// <summary>Runs a command on one server, on a new connection.</summary>
    public static string Call(int port, params string[] words)
    {
        using var client = new KeyClient(port);
        return KeyClient.Show(client.Call(words));
    }

    public void Write(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var (type, commands) = Writes[_random.Below(Writes.Length)];
            var choices = _random.Below(4) == 0 ? AnyType : commands.Split(';');
            var (words, tag) = (choices[_random.Below(choices.Length)].Split(' '), _random.Below(6));

            // Valkey 9.1 copies a hash whose fields have all expired into an empty one, on which its next snapshot aborts.
            if ((words[0] != "MOVE" || _clients.Count > 1) && (words[0], type) != ("COPY", "h"))
            {
                _clients[_random.Below(_clients.Count)].Call(Array.ConvertAll(words, word => word switch
                {
                    "K" or "J" => $"{{{tag}}}{type}{_random.Below(3)}",
                    "X" => $"{{{_random.Below(6)}}}{type}{_random.Below(3)}",
                    "T" => $"{1 + _random.Below(60)}",
                    "N" or "N-N" or "{N}s0" =>
                        string.Concat(word.Select(c => c == 'N' ? $"{1 + _random.Below(5)}" : $"{c}")),
                    _ => word,
                }));
            }
        }
    }

    /// <summary>
    /// A value of each type that is sent in pieces, with expiries and a group whose pending entry is deleted.
    /// </summary>
    public static void WriteLarge(KeyClient client)
    {
        const string Script = """
            local key, text = KEYS[1], {}
            for i = 1, 600 do
              local parts = {}
              for j = 1, 60 do parts[j] = redis.sha1hex(i .. ':' .. j) end
              local long = table.concat(parts)
              redis.call('APPEND', key .. 's', long)
              redis.call('RPUSH', key .. 'l', long, i)
              redis.call('SADD', key .. 'e', long)
              redis.call('ZADD', key .. 'z', i == 1 and '-inf' or i / 7, long)
              redis.call('HSET', key .. 'h', i, long)
              redis.pcall('HEXPIRE', key .. 'h', 900 + i, 'FIELDS', 1, i * 2 - 500)
              redis.call('XADD', key .. 'x', i .. '-1', 'f', long, i, i)
            end
            redis.call('EXPIRE', key .. 'l', 900)
            redis.call('XGROUP', 'CREATE', key .. 'x', 'g', 0)
            redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 3, 'STREAMS', key .. 'x', '>')
            return redis.call('XDEL', key .. 'x', '2-1', '600-1')
            """;
        Assert.Equal("2", KeyClient.Show(client.Call("EVAL", Script, "1", "{large}")));
    }

    public List<string> Contents() => [.. _clients.SelectMany(client => client.Contents())];

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _servers.ForEach(server => server.Dispose());
    }

    private async Task FormClusterAsync()
    {
        var other = _servers[1].Port;
        Call(Port, "CLUSTER", "ADDSLOTSRANGE", "0", "7999");
        Call(other, "CLUSTER", "ADDSLOTSRANGE", "8000", "16383");
        Call(Port, "CLUSTER", "MEET", "127.0.0.1", $"{other}", Call(other, "CONFIG", "GET", "cluster-port")
            .Split(',', ']')[1]);
        await Eventually.See(
            "the source's cluster", "both are ok",
            () => Task.FromResult(Ports.Count(
                port => Call(port, "CLUSTER", "INFO").Contains("cluster_state:ok", StringComparison.Ordinal))),
            count => count == 2, TimeSpan.FromSeconds(30));
    }
}
