using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Settings;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Unit.KeyValue.Store;

/// <summary>A server that gets random commands of all types, and a model in managed memory of what it must hold.</summary>
internal sealed class ModelledServer : IDisposable
{
    private static readonly string[] Types = ["string", "hash", "list", "set", "zset"];
    private static readonly string[] Keys = [.. "abcdefg".Select(name => $"{{t}}{name}"), "{t}" + new string('k', 300)];

    private readonly Dictionary<string, Value> _model = [];
    private readonly FakeClock _clock = new();
    private readonly RespSession _session;
    private readonly Prng _random;

    public ModelledServer(Prng random)
    {
        var cluster = RespSession.Whole();
        _session = new(cluster, new KeyValueServer(Store, cluster, _clock, new ServerSettings(), new Prng(1)));
        _random = random;
    }

    public Keyspace Store { get; } = new();

    public SlotTable Table => Store.Table(HashSlot.Of("t"u8));

    /// <summary>The types and encodings that <see cref="Check"/> has met.</summary>
    public SortedSet<string> Encodings { get; } = [];

    private long NowMs => _session.Server.NowMs;

    public void Step()
    {
        var (key, other) = (Keys[_random.Below(Keys.Length)], Keys[_random.Below(Keys.Length)]);
        if (_model.TryGetValue(key, out var value) && _random.Chance(0.25))
        {
            ChangeKey(key, other, value);
        }
        else
        {
            value ??= _model[key] = new Value(Types[_random.Below(Types.Length)], Style: _random.Below(4));
            Action<string, string, Value> change = value.Type switch
            {
                "string" => ChangeString,
                "list" => ChangeList,
                _ => ChangeMembers,
            };
            change(key, other, value);
        }

        foreach (var gone in Keys.Where(name => _model.GetValueOrDefault(name)?.IsGone(NowMs) == true))
        {
            _model.Remove(gone);
        }
    }

    /// <summary>Reads every key back.</summary>
    public void Check()
    {
        foreach (var key in Keys)
        {
            var value = _model.GetValueOrDefault(key);
            Assert.Equal(value?.Type ?? "none", Call("TYPE", key).Text);
            Assert.Equal(value is null ? -2 : value.ExpireAtMs ?? -1, Call("PEXPIRETIME", key).Integer);
            if (value is not null)
            {
                Encodings.Add($"{value.Type} {Call("OBJECT", "ENCODING", key).Text}");
                var (expected, actual) = Contents(key, value);
                Assert.True(expected.SequenceEqual(actual), $"the {value.Type} at {key} differs");
            }
        }

        Assert.Equal(_model.Count, Store.Count);
    }

    public void Dispose()
    {
        _session.Dispose();
        _session.Server.Dispose();
    }

    private RespReply Call(params string[] words)
    {
        var reply = RespReply.Parse(Encoding.Latin1.GetBytes(_session.Call(words)));
        Assert.False(reply.IsError, $"{words[0]}: {(reply.IsError ? reply.Text : "")}");
        return reply;
    }

    private IEnumerable<string> Texts(params string[] words) => Call(words).Items!.Select(item => item.Text!);

    private (IEnumerable<string> Expected, IEnumerable<string> Actual) Contents(string key, Value value) => value.Type switch
    {
        "string" => (value.Elements, [Call("GET", key).Text!]),
        "list" => (value.Elements, Texts("LRANGE", key, "0", "-1")),
        "set" => (value.Members.Keys, Texts("SMEMBERS", key).Order(StringComparer.Ordinal)),
        "hash" => (value.Pairs(), Texts("HGETALL", key).Chunk(2).OrderBy(pair => pair[0], StringComparer.Ordinal)
            .SelectMany(pair => pair)),
        _ => (value.Pairs(), Texts("ZRANGE", key, "0", "-1", "WITHSCORES")),
    };

    /// <summary>Integers, short words, or also long ones: that decides which encodings a value goes through.</summary>
    private string Word(Value value) => value.Style switch
    {
        0 => $"{_random.Below(2000) * (_random.Chance(0.01) ? -1L << 40 : 1)}",
        3 when _random.Chance(0.03) => new string((char)('a' + _random.Below(26)), _random.Below(1 << _random.Below(15))),
        _ => $"word:{_random.Below(2000)}",
    };

    private int Many() => 1 + _random.Below(_random.Chance(0.1) ? 600 : 8);

    private void ChangeKey(string key, string other, Value value)
    {
        switch (_random.Below(10))
        {
            case 0 or 1:
                value.ExpireAtMs = NowMs + 1 + _random.Below(300);
                Call("PEXPIREAT", key, $"{value.ExpireAtMs}");
                break;
            case 2:
                value.ExpireAtMs = null;
                Call("PERSIST", key);
                break;
            case 3:
                Call("RENAME", key, other);
                _model.Remove(key);
                _model[other] = value;
                break;
            case 4 when key != other:
                Call("COPY", key, other, "REPLACE");
                _model[other] = value.Copy(value.ExpireAtMs);
                break;
            case 5:
                var at = NowMs - 20 + _random.Below(300);
                var payload = Encoding.Latin1.GetString(Call("DUMP", key).Bytes!.Value.Span);
                Call("RESTORE", other, $"{at}", payload, "REPLACE", "ABSTTL");
                _model[other] = value.Copy(at);
                break;
            case 6 or 7:
                Call(_random.Chance(0.5) ? "DEL" : "UNLINK", key);
                _model.Remove(key);
                break;
            case 8 when _random.Chance(0.1):
                Call("FLUSHALL");
                _model.Clear();
                break;
            default:
                _clock.Advance(TimeSpan.FromMilliseconds(_random.Below(100)));
                _ = _random.Chance(0.5) && Store.ExpireCycle(NowMs, TimeSpan.FromMinutes(1)) > 0;
                break;
        }
    }

    private void ChangeString(string key, string other, Value value)
    {
        var (before, word) = (value.Elements.SingleOrDefault(), Word(value));
        value.Elements.Clear();
        switch (before is null ? 0 : _random.Below(7))
        {
            case 0 or 1:
                Assert.Equal(before, Call("SET", key, word, "GET", "KEEPTTL").Text);
                value.Elements.Add(word);
                break;
            case 2:
                Call("APPEND", key, word);
                value.Elements.Add(before + word);
                break;
            case 3:
                var at = _random.Below(400);
                Call("SETRANGE", key, $"{at}", "x");
                value.Elements.Add(before!.PadRight(at + 1, '\0').Remove(at, 1).Insert(at, "x"));
                break;
            case 4:
                value.ExpireAtMs = _random.Chance(0.5) ? NowMs + 200 : null;
                Assert.Equal(before, Call(["GETEX", key, .. value.ExpireAtMs is null ? ["PERSIST"] : new[] { "PX", "200" }]).Text);
                value.Elements.Add(before!);
                break;
            case 5 when before != "":
                Call("BITOP", "OR", other, key, key);
                value.Elements.Add(before!);
                _model[other] = value.Copy(null);
                break;
            default:
                Assert.Equal(before, Call("GETDEL", key).Text);
                break;
        }
    }

    private void ChangeList(string key, string other, Value value)
    {
        var (list, word, count) = (value.Elements, Word(value), Many());
        var at = _random.Below(Math.Max(1, list.Count));
        switch (list.Count == 0 ? 0 : _random.Below(9))
        {
            case 0 or 1 or 2:
                var words = Enumerable.Range(0, count).Select(_ => Word(value)).ToList();
                Call([at % 2 == 0 ? "RPUSH" : "LPUSH", key, .. words]);
                list.InsertRange(at % 2 == 0 ? list.Count : 0, at % 2 == 0 ? words : Enumerable.Reverse(words));
                break;
            case 3:
                Assert.Equal(list.Take(count), Texts("LPOP", key, $"{count}"));
                list.RemoveRange(0, Math.Min(count, list.Count));
                break;
            case 4:
                Call("LSET", key, $"{at}", list[at] = word);
                break;
            case 5:
                Call("LINSERT", key, "BEFORE", list[at], word);
                list.Insert(list.IndexOf(list[at]), word);
                break;
            case 6:
                word = list[at];
                Assert.Equal(list.RemoveAll(element => element == word), Call("LREM", key, "0", word).Integer);
                break;
            case 7 when (_model.GetValueOrDefault(other) ?? new Value("list", value.Style)) is { Type: "list" } target:
                Assert.Equal(word = list[^1], Call("BLMOVE", key, other, "RIGHT", "LEFT", "0").Text);
                list.RemoveAt(list.Count - 1);
                (_model[other] = target).Elements.Insert(0, word);
                break;
            default:
                Call("LTRIM", key, "0", $"{at}");
                list.RemoveRange(at + 1, list.Count - at - 1);
                break;
        }
    }

    private void ChangeMembers(string key, string other, Value value)
    {
        var (members, letter, count) = (value.Members, value.Type[..1], Many());
        switch (members.Count == 0 ? 0 : _random.Below(6))
        {
            case 0 or 1 or 2:
                List<string> words = [letter == "h" ? "HSET" : $"{letter}ADD", key];
                for (var i = 0; i < count; i++)
                {
                    var member = Word(value);
                    var data = members[member] = letter == "h" ? Word(value) : $"{_random.Below(100)}";
                    words.AddRange(letter switch { "h" => [member, data], "z" => [data, member], _ => [member] });
                }

                Call([.. words]);
                break;
            case 3 when letter != "h":
                var popped = Texts(letter == "s" ? "SPOP" : "ZPOPMIN", key, $"{count}").ToList();
                Assert.True(letter == "s" || value.Pairs().Take(2 * count).SequenceEqual(popped));
                var expected = Math.Min(count, members.Count);
                Assert.Equal(expected, popped.Where((_, i) => letter == "s" || i % 2 == 0).Count(members.Remove));
                break;
            case 4 when letter != "h":
                Call(letter == "s" ? ["SUNIONSTORE", other, key, key] : ["ZINTERSTORE", other, "1", key]);
                _model[other] = value.Copy(null);
                break;
            default:
                var gone = members.Keys.Skip(_random.Below(members.Count) / 2).Take(count).Append("absent").ToList();
                Assert.Equal(gone.Count(members.Remove), Call([letter == "h" ? "HDEL" : $"{letter}REM", key, .. gone]).Integer);
                break;
        }
    }

    /// <summary>A string is one element. A member has a value or a score.</summary>
    private sealed record Value(string Type, int Style)
    {
        public List<string> Elements { get; private init; } = [];

        public SortedDictionary<string, string> Members { get; private init; } = new(StringComparer.Ordinal);

        public long? ExpireAtMs { get; set; }

        public bool IsGone(long nowMs) => ExpireAtMs <= nowMs || Elements.Count + Members.Count == 0;

        public IEnumerable<string> Pairs() => Members
            .OrderBy(pair => Type == "zset" ? int.Parse(pair.Value, CultureInfo.InvariantCulture) : 0)
            .SelectMany(pair => new[] { pair.Key, pair.Value });

        public Value Copy(long? expireAtMs) =>
            this with { Elements = [.. Elements], Members = new(Members, StringComparer.Ordinal), ExpireAtMs = expireAtMs };
    }
}
