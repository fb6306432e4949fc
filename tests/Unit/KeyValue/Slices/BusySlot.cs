using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Replication;
using Xunit;

namespace Trefoil.Unit.KeyValue.Slices;

/// <summary>Random writes to one slot, mostly to a few values that are large under <see cref="Tiny"/> limits.</summary>
internal sealed class BusySlot(Copy node, Prng random)
{
    private const int Elements = 60;
    private const string Types = "hezltx";

    private static readonly string Padding = new('.', 64);

    /// <summary>A few elements per slice.</summary>
    public static SliceLimits Tiny { get; } = new(Work: 1000, LargeBytes: 1000, Pauses: false);

    public static int Slot { get; } = HashSlot.Of("a"u8);

    public SlotTable Table => node.Keys.Table(Slot);

    /// <summary>Makes two large values of each type and some small ones, in the place of what is there.</summary>
    public void Fill()
    {
        for (var i = 0; i < 2; i++)
        {
            Call(["DEL", .. Types.Select(type => $"{{a}}{type}{i}")]);
            Call(["HSET", $"{{a}}h{i}", .. Many(() => [Member(), Number(99)])]);
            Call(["HEXPIRE", "{a}h0", Time(), "FIELDS", $"{Elements}", .. Many(() => [Member()])]);
            Call(["SADD", $"{{a}}e{i}", .. Many(() => [Member()])]);
            Call(["ZADD", $"{{a}}z{i}", .. Many(() => [Score(), Member()])]);
            Call(["RPUSH", $"{{a}}l{i}", .. Many(() => [Member(), Number(3), Member(), Member() + Padding + Padding])]);
            Call("SET", $"{{a}}t{i}", Text());
            FillStream($"{{a}}x{i}");
            Call("EXPIRE", Key(AnyType()), "1000");
        }

        Call(["MSET", .. Many(() => [SmallKey(), Number(1000)])]);
        node.Server.Member.CommitLog();
    }

    /// <summary>Runs up to so many commands.</summary>
    public void Write(int most)
    {
        for (var count = random.Below(most + 1); count > 0; count--)
        {
            Call((random.Below(14) switch
            {
                0 => AnyValue(),
                1 or 2 => Small(),
                3 or 4 => random.Chance(0.3) ? Fields() : Members(),
                5 or 6 => Scores(),
                7 => Bytes(),
                8 or 9 => Stream(),
                _ => List(),
            }).Split(' '));
        }

        node.Server.Member.CommitLog();
    }

    private string AnyValue()
    {
        var type = AnyType();
        return random.Below(60) switch
        {
            0 => "FLUSHALL",
            1 or 2 => $"DEL {Key(type)}",
            3 => $"PEXPIREAT {Key(type)} 1",
            4 => $"SET {Key(type)} 1",
            5 => $"SUNIONSTORE {Key(type)} {Key('e')} {Key('e')}",
            6 => Evict(),
            7 or 8 => MoveEverything(),
            < 13 => $"COPY {Key(type)} {Key(type)} REPLACE",
            < 28 => $"RENAME {Key(type)} {Key(type)}",
            < 45 => $"EXPIRE {Key(type)} {1000 + random.Below(1000)}",
            _ => $"PERSIST {Key(type)}",
        };
    }

    private string Small() => random.Below(7) switch
    {
        0 => $"DEL {SmallKey()}",
        1 => $"INCR {SmallKey()}",
        2 => $"APPEND {SmallKey()} 1",
        3 => $"RENAME {SmallKey()} {SmallKey()}",
        4 => $"{Pick("SADD", "SREM", "RPUSH")} {SmallKey()} {Number(2)}",
        5 => $"{Pick("HSET", "ZADD")} {SmallKey()} {Number(2)} {Number(2)}",
        _ => $"SET {SmallKey()} {Pick("a", "b", "7")}",
    };

    private string Members() => random.Below(6) switch
    {
        0 => $"HSET {Key('h')} {Member()} {Number(999)}",
        1 => $"HINCRBY {Key('h')} {Member()} 1",
        2 => $"HDEL {Key('h')} {Member()}",
        3 => $"SADD {Key('e')} {Member()}",
        4 => $"SMOVE {Key('e')} {Key('e')} {Member()}",
        _ => $"SPOP {Key('e')} {Pick("1", "2", "3", "30")}",
    };

    private string Fields() => random.Below(6) switch
    {
        0 => $"HSETEX {Key('h')} EX {Time()} FIELDS 1 {Member()} {Number(999)}",
        1 => $"HPERSIST {Key('h')} FIELDS 1 {Member()}",
        2 => $"HSETEX {SmallKey()} EX {Time()} FIELDS 1 {Number(2)} {Number(2)}",
        3 => ExpireFields(),
        _ => $"HEXPIRE {Key('h')} {Time()} FIELDS 2 {Member()} {Member()}",
    };

    /// <summary>Fields expire long before the keys do.</summary>
    private string Time() => $"{100 + random.Below(100)}";

    private string ExpireFields()
    {
        node.Keys.ExpireCycle(node.Server.NowMs + (1000 * (100 + random.Below(20))), TimeSpan.MaxValue);
        return "PING";
    }

    private string Scores() => random.Below(8) switch
    {
        0 => $"ZREM {Key('z')} {Member()}",
        1 => $"{Pick("ZPOPMIN", "ZPOPMAX")} {Key('z')} {Number(4)}",
        2 => $"ZREMRANGEBYRANK {Key('z')} {Number(Elements)} {Number(Elements / 2)}",
        _ => $"ZADD {Key('z')} {Score()} {Member()}",
    };

    private string Bytes() => random.Below(8) switch
    {
        0 => $"SET {Key('t')} {Text()} KEEPTTL",
        1 => $"APPEND {Key('t')} {Member()}",
        2 => $"SETBIT {Key('t')} {Number(8 * 14_000)} 1",
        _ => $"SETRANGE {Key('t')} {Number(14_000)} {Text()[..random.Below(5000)]}x",
    };

    private string List() => random.Below(12) switch
    {
        0 or 1 => $"{Pick("LPUSH", "RPUSH")} {Key('l')} {Member()} {Number(3)}",
        2 or 3 or 4 => $"{Pick("LPOP", "RPOP")} {Key('l')} {1 + random.Below(3)}",
        5 or 6 => $"LSET {Key('l')} {Number(4 * Elements)} {Member()}",
        7 or 8 => $"LINSERT {Key('l')} {Pick("BEFORE", "AFTER")} {Member()} {Number(3)}",
        9 => $"LREM {Key('l')} {random.Below(13) - 6} {Number(3)}",
        10 => $"LTRIM {Key('l')} {Number(random.Below(6) == 0 ? 200 : 12)} -{1 + random.Below(20)}",
        _ => $"LMOVE {Key('l')} {Key('l')} {Pick("LEFT", "RIGHT")} {Pick("LEFT", "RIGHT")}",
    };

    private void FillStream(string key)
    {
        Call("CONFIG", "SET", "stream-node-max-entries", "5");
        for (var i = 0; i < Elements; i++)
        {
            Call("XADD", key, "1-*", "f", Member());
        }

        Call("XGROUP", "CREATE", key, "g0", "0");
        Call("XREADGROUP", "GROUP", "g0", "c0", "COUNT", "40", "STREAMS", key, ">");
    }

    private string Stream()
    {
        var (key, group, consumer, id) = (Key('x'), $"g{Number(2)}", $"c{Number(3)}", $"1-{Number(Elements)}");
        return random.Below(14) switch
        {
            0 => $"XDEL {key} {id}",
            1 => $"XTRIM {key} MAXLEN {Pick("=", "~")} {Elements - random.Below(20)}",
            2 or 3 => $"XACK {key} {group} {id}",
            4 or 5 => $"XCLAIM {key} {group} {consumer} 0 {id} FORCE",
            6 or 7 => $"XREADGROUP GROUP {group} {consumer} COUNT 3 STREAMS {key} {Pick(">", ">", "0")}",
            8 => $"XGROUP {Pick("CREATE", "CREATE", "SETID")} {key} {group} {id}",
            9 => random.Chance(0.3) ? $"XGROUP DESTROY {key} {group}" : $"XGROUP DELCONSUMER {key} {group} {consumer}",
            _ => $"XADD {key} 1-* {Pick("f", "g")} {Member()}",
        };
    }

    private string Evict()
    {
        node.Keys.EvictOne(EvictionPolicy.AllKeysRandom, 1);
        return "PING";
    }

    private string MoveEverything()
    {
        HeapChecks.MovesEverything = true;
        new Defragmenter(node.Keys).RunPass();
        HeapChecks.MovesEverything = false;
        return "PING";
    }

    private void Call(params string[] words) =>
        Assert.DoesNotMatch(
            "^-(?!WRONGTYPE|NOGROUP|BUSYGROUP|ERR (no such key|index out|source and dest|value is not an int|The XGROUP))",
            node.Session.Call(words));

    private static IEnumerable<string> Many(Func<string[]> words) =>
        Enumerable.Range(0, Elements).SelectMany(_ => words());

    private char AnyType() => Types[random.Below(Types.Length)];

    private string Key(char type) => $"{{a}}{type}{Number(3)}";

    private string SmallKey() => $"{{a}}{Number(Elements)}";

    private string Member() => Number(Elements) + Padding;

    private string Score() => random.Below(10) == 0 ? Pick("-inf", "inf", "0.5") : Number(10);

    private string Text() => new((char)('a' + random.Below(26)), 13_000);

    private string Number(int bound) => $"{random.Below(bound)}";

    private string Pick(params string[] words) => words[random.Below(words.Length)];
}
