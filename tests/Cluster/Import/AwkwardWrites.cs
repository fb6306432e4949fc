using Trefoil.Primitives;

namespace Trefoil.Cluster.Import;

/// <summary>Seeded writes of every kind to three databases, with awkward names and values.</summary>
internal sealed class AwkwardWrites(int port) : IDisposable
{
    /// <summary>K is a key of the type, V a value, N a small number, D a database, I an entry's ID, and T milliseconds
    /// that are soon over. A transaction has a | between its commands.</summary>
    private static readonly (string Type, string Commands)[] Writes =
    [
        ("s", "SET K V;SET K N;SET K V PX T;SET K V EX 900;SET K V KEEPTTL;INCR K;APPEND K V;SETRANGE K N V;GETDEL K;"
            + "MSET K V K V;SETBIT K N 1;BITOP XOR K K K;INCRBYFLOAT K 0.1;BITFIELD K OVERFLOW FAIL INCRBY u2 #40 9"),
        ("l", "RPUSH K V V V V;LPUSH K V V;RPUSH K V V;LPOP K;RPOP K 2;LMOVE K K LEFT RIGHT;LSET K N V;LTRIM K 1 30;"
            + "LINSERT K BEFORE V V;LINSERT K AFTER V V;LREM K 0 V;LREM K -1 V;SORT K ALPHA STORE K"),
        ("e", "SADD K V V V;SADD K N;SPOP K;SMOVE K K V;SUNIONSTORE K K K;SREM K V"),
        ("z", "ZADD K N V 0.1 V -inf V 1e300 V;ZINCRBY K 1.1 V;ZPOPMIN K;ZPOPMAX K;ZREM K V;ZREMRANGEBYRANK K 1 2;"
            + "ZUNIONSTORE K 2 K K AGGREGATE MAX;GEOADD K N N V"),
        ("h", "HSET K V V V V;HINCRBY K N 1;HDEL K V;HPEXPIRE K T FIELDS 2 V V;HPERSIST K FIELDS 2 V V;"
            + "HEXPIRE K 900 FIELDS 1 V;HSETEX K EX 900 FIELDS 1 V V;HSETEX K KEEPTTL FIELDS 1 V V"),
        ("p", "PFADD K V V;PFCOUNT K;PFMERGE K K"),
        ("x", "XADD K 1-* V V;XADD K 1-* V V V N;XADD K MAXLEN 6 1-* V V;XGROUP CREATE K V 0 MKSTREAM;XDEL K I;"
            + "XGROUP CREATE K g 0 MKSTREAM;XREADGROUP GROUP g V COUNT 2 STREAMS K >;XACK K g I I;XTRIM K MINID I;"
            + "XREADGROUP GROUP g V STREAMS K >;XREADGROUP GROUP g V STREAMS K 0;XCLAIM K g V 0 I I FORCE;"
            + "XREADGROUP GROUP g V NOACK COUNT 1 STREAMS K >;XAUTOCLAIM K g V 0 0 COUNT 2;XGROUP SETID K g I;"
            + "XGROUP DELCONSUMER K g V;XGROUP CREATECONSUMER K g V;XGROUP DESTROY K V;XSETID K 1-50"),
    ];

    private static readonly string[] AnyType =
    [
        "PEXPIRE K T", "PERSIST K", "EXPIRE K 900", "DEL K", "RENAME K K", "COPY K K REPLACE", "MOVE K D",
        "COPY K K DB D REPLACE", "SWAPDB D D", "COPY K K|SWAPDB D D|RENAME K K",
    ];

    private static readonly string[] Names = ["", "{t}\r\n", "{t} \0\u00ff", "*[\"'\\"];
    private static readonly string[] Values = ["", "-0", "9223372036854775807", "a b\r\n\0\u00fe", new('v', 200)];

    private readonly KeyClient[] _clients = [new(port), new(port, 1), new(port, 2)];
    private readonly Prng _random = new(86);

    /// <summary>The contents of these databases on any server.</summary>
    public static List<string> Contents(int port) => [.. Enumerable.Range(0, 3).SelectMany(database =>
    {
        using var client = new KeyClient(port, database);
        return client.Contents().ToList();
    })];

    public void Write(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var (type, commands) = Pick(Writes);
            Run(Pick(_clients), Pick(_random.Below(6) == 0 ? AnyType : commands.Split(';')), type);
        }
    }

    /// <summary>Runs one command or transaction, whose keys are strings.</summary>
    public void Run(int database, string commands) => Run(_clients[database], commands, "s");

    public void Dispose() => Array.ForEach(_clients, client => client.Dispose());

    private void Run(KeyClient client, string commands, string type)
    {
        foreach (var command in (commands.Contains('|') ? $"MULTI|{commands}|EXEC" : commands).Split('|'))
        {
            client.Call(Array.ConvertAll(command.Split(' '), word => word switch
            {
                "K" => Pick(Names) + (type == "s" ? "" : type),
                "V" => Pick(Values),
                "N" => $"{_random.Below(5)}",
                "D" => $"{_random.Below(_clients.Length)}",
                "I" => $"1-{_random.Below(8)}",
                "T" => $"{1 + _random.Below(60)}",
                _ => word,
            }));
        }
    }

    private T Pick<T>(T[] choices) => choices[_random.Below(choices.Length)];
}
