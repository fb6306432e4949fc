using System.Text;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Differential;

/// <summary>Random commands on keys without hash tags, in several databases, against a server without cluster mode.</summary>
[Interop]
public sealed class StandaloneTests
{
    private static int Commands => Soak.Times(5000, 100_000);

    /// <summary><c>s l e z</c> are keys of each type, <c>k</c> is any key, <c>n</c> a number.</summary>
    private static readonly string[] Samples =
    [
        "SET s n", "SET s n EX 100000", "RPUSH l n n", "SADD e n n", "ZADD z n n n n", "HSET k n n", "PERSIST k", "TYPE k",
        "MSET s n s n", "MSETNX s n s n", "MGET s k s", "DEL k k", "UNLINK k k", "EXISTS k k k", "TOUCH k k", "RENAME k k",
        "RENAMENX k k", "COPY k k", "COPY k k REPLACE", "BITOP XOR s s s", "LCS s s", "LMOVE l l LEFT RIGHT", "RPOPLPUSH l k",
        "LMPOP 2 l l LEFT COUNT 2", "LRANGE l 0 -1", "SMOVE e e n", "SINTER e e", "SUNION e e", "SDIFF e k", "SINTERCARD 2 e e",
        "SINTERSTORE k e e", "SUNIONSTORE e e e", "SDIFFSTORE e e e", "ZUNION 2 z e WITHSCORES", "ZINTER 2 z z WITHSCORES",
        "ZDIFF 2 z z", "ZINTERCARD 2 z e", "ZUNIONSTORE z 2 z z AGGREGATE MAX", "ZINTERSTORE z 2 z e AGGREGATE MIN",
        "ZDIFFSTORE k 2 z z", "ZRANGESTORE z z 0 3", "ZMPOP 2 z z MIN", "SORT e STORE l", "TTL k",
        "MSETEX 2 s n s n NX EX 100000", "MSETEX 2 s n k n XX KEEPTTL",
    ];

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData("families", 2)]
    [InlineData("samples", 2)]
    [InlineData("samples", 3)]
    public async Task Commands_across_slots_and_databases_get_the_same_replies(string source, int protocol)
    {
        using var peer = await RedisServer.StartValkeyAsync(cluster: false);
        await using var trefoil = await EmbeddedServer.StartAsync(standalone: true);
        using RawConnection expected = new(peer.Port), actual = new(trefoil.Port);
        Array.ForEach([expected, actual], connection => connection.Call("HELLO", $"{protocol}"));
        var (words, differences) = (new Words(new Prng((ulong)protocol), tame: true), new List<string>());
        for (var sent = 0; sent < Commands && differences.Count < 10; sent++)
        {
            (words.Below(12) == 0 ? Transaction(words) : [source == "families" ? Draw(words) : Sample(words)]).ForEach(Compare);
        }

        Compare(["DEBUG", "DIGEST"]);
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        void Compare(string[] command)
        {
            var untagged = Array.ConvertAll(command, word => word.Replace(Words.Tag, "t:", StringComparison.Ordinal));
            var (left, right) = (expected.Call(untagged), actual.Call(untagged));
            if (!Comparison.Equal(command, left, right, fieldsInOrder: true))
            {
                differences.Add($"{string.Join(' ', command)}\n  valkey  {Line(left)}\n  trefoil {Line(right)}");
            }
        }
    }

    private static string[] Sample(Words words) => words.Below(10) switch
    {
        0 => Databases(words),
        1 => Patterns(words),
        _ => Array.ConvertAll(words.Pick(Samples).Split(' '), word => word switch
        {
            "s" => words.StringKey(),
            "l" => words.ListKey(),
            "e" => words.SetKey(),
            "z" => words.SortedKey(),
            "k" => AnyKey(words),
            "n" => $"{words.Below(8)}",
            _ => word,
        }),
    };

    private static string Line(byte[] reply) => Encoding.Latin1.GetString(reply).ReplaceLineEndings(" ");

    private static string[] Draw(Words words)
    {
        var command = words.Below(14) switch
        {
            0 => Databases(words),
            1 => CommandFamilies.Strings(words),
            2 => CommandFamilies.KeysAndExpiry(words),
            3 or 4 => DataFamilies.Copies(words),
            5 => words.Chance(0.5) ? DataFamilies.Bits(words) : DataFamilies.Subsequences(words),
            6 or 7 or 8 => TypeFamilies.Lists(words),
            9 or 10 => TypeFamilies.Sets(words),
            11 => words.Chance(0.3) ? DataFamilies.Sorting(words) : TypeFamilies.SortedSets(words),
            12 => TypeFamilies.SortedRanges(words),
            _ => TypeFamilies.SortedAlgebra(words),
        };

        return command[0] is "OBJECT" or "object" ? ["DBSIZE"] : command;
    }

    private static string[] Databases(Words words) => words.Below(20) switch
    {
        < 6 => ["SELECT", Database(words)],
        < 11 => ["MOVE", AnyKey(words), Database(words)],
        < 14 => ["COPY", AnyKey(words), AnyKey(words), "DB", Database(words), "REPLACE"],
        < 16 => ["SWAPDB", Database(words), Database(words)],
        16 => ["KEYS", "*"],
        17 => ["SCAN", "0", "COUNT", Comparison.Everything],
        18 => words.Chance(0.1) ? [words.Pick("FLUSHDB", "FLUSHDB", "FLUSHALL")] : ["RANDOMKEY"],
        _ => ["DBSIZE"],
    };

    private static string[] Patterns(Words words) => words.Below(6) switch
    {
        0 => ["RPUSH", "ids", $"{words.Below(6)}"],
        1 => ["SET", $"weight:{words.Below(6)}", $"{words.Below(50)}"],
        2 => ["HSET", $"row:{words.Below(6)}", "f", $"{words.Below(50)}"],
        _ =>
        [
            "SORT", "ids", "BY", words.Pick("weight:*", "row:*->f", "nosort"), words.Pick("ASC", "DESC"),
            "GET", words.Pick("#", "row:*->f", "row:*->", "row:*", "plain"), "GET", "weight:*",
            .. words.Chance(0.3) ? ["STORE", "sorted"] : Array.Empty<string>(),
        ],
    };

    /// <summary>Only commands whose replies have one right form.</summary>
    private static List<string[]> Transaction(Words words) =>
    [
        ["MULTI"],
        .. Enumerable.Range(0, 5).Select(string[] (_) => words.Below(9) switch
        {
            0 => ["SELECT", $"{words.Below(3)}"],
            1 => ["MSET", words.StringKey(), "1", words.StringKey(), "2"],
            2 => ["MGET", words.StringKey(), words.StringKey()],
            3 => ["BLMOVE", words.ListKey(), words.ListKey(), "LEFT", "RIGHT", "0"],
            4 => ["BLPOP", words.ListKey(), words.ListKey(), "0"],
            5 => ["RENAME", AnyKey(words), AnyKey(words)],
            6 => ["MOVE", AnyKey(words), $"{words.Below(3)}"],
            7 => words.Chance(0.2) ? ["SWAPDB", "0", "2"] : ["DBSIZE"],
            _ => ["RPUSH", words.ListKey(), "x"],
        }),
        ["EXEC"],
    ];

    private static string Database(Words words) => words.Pick("0", "0", "0", "1", "1", "15", "2", "16", "-1", "x", "4294967296");

    private static string AnyKey(Words words) =>
        words.Pick(words.StringKey(), words.HashKey(), words.ListKey(), words.SetKey(), words.SortedKey());
}
