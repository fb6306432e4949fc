using System.Globalization;
using System.Text;
using Trefoil.Client;
using Trefoil.Cluster.Differential;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Import;

/// <summary>
/// A client of Redis, Valkey or Trefoil that follows MOVED, and reads all contents in a comparable form.
/// </summary>
internal sealed class KeyClient(int port, int database = 0) : IDisposable
{
    private readonly Dictionary<int, RawConnection> _connections = [];

    public static string Show(RespReply reply) => reply.Items is { } items ? $"[{string.Join(',', items.Select(Show))}]"
        : reply.Bytes is { } bytes ? Encoding.Latin1.GetString(bytes.Span)
        : "nil";

    public RespReply Call(params string[] words)
    {
        var reply = CallAt(port, words);
        return Redirect.Parse(reply, default) is { } moved ? CallAt(moved.Target.Port, words) : reply;
    }

    /// <summary>A line for each key: its database, name, expiry, type and value.</summary>
    public IEnumerable<string> Contents()
    {
        var primaries = SlotMap.Parse(Call("CLUSTER", "SLOTS"), default)?.Nodes.Select(node => node.Port) ?? [port];
        return primaries.SelectMany(primary => CallAt(primary, "KEYS", "*").Items!).Select(Show).ToList()
            .Select(key => (Key: key, Value: ValueOf(key))).Where(pair => pair.Value.Length > 0)
            .Select(pair => $"{database} {pair.Key} {Show(Call("PEXPIRETIME", pair.Key))} {pair.Value}");
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
        {
            connection.Dispose();
        }
    }

    private static string Sorted(IEnumerable<string> items) => string.Join(' ', items.Order(StringComparer.Ordinal));

    /// <summary>Redis 7.0 prints more digits of the same number.</summary>
    private static string? Score(string? text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out var score) ? $"{score}" : text;

    private static string Field(IReadOnlyList<RespReply> map, string name) =>
        Show(map.Chunk(2).First(pair => pair[0].Text == name)[1]);

    private RespReply CallAt(int node, params string[] words)
    {
        if (!_connections.TryGetValue(node, out var connection))
        {
            _connections[node] = connection = new(node);
            connection.Call("SELECT", $"{database}");
        }

        return RespReply.Parse(connection.Call(words));
    }

    private IReadOnlyList<RespReply> ItemsOf(params string[] words)
    {
        var reply = Call(words);
        return reply.Items ?? throw new InvalidDataException($"{words[0]} at port {port}: {Show(reply)}");
    }

    /// <summary>A key that is replaced between two reads gets a value that no other server has.</summary>
    private string ValueOf(string key)
    {
        try
        {
            return Read(key);
        }
        catch (InvalidDataException error)
        {
            return error.Message;
        }
    }

    /// <summary>Empty for a key that has just expired, and for a hash whose fields all have.</summary>
    private string Read(string key) => Call("TYPE", key).Text switch
    {
        "string" => "string " + Show(Call("GET", key)),
        "list" => "list " + Show(Call("LRANGE", key, "0", "-1")),
        "set" => "set " + Sorted(ItemsOf("SMEMBERS", key).Select(Show)),
        "zset" => "zset " + string.Join(' ', ItemsOf("ZRANGE", key, "0", "-1", "WITHSCORES").Chunk(2)
            .Select(pair => $"{Show(pair[0])}={Score(pair[1].Text)}")),
        "hash" => HashOf(key),
        "stream" => StreamOf(key),
        _ => "",
    };

    private string HashOf(string key)
    {
        var pairs = ItemsOf("HGETALL", key).Select(Show).Chunk(2).ToList();
        var expiries = Call(["HPEXPIRETIME", key, "FIELDS", $"{pairs.Count}", .. pairs.Select(pair => pair[0])]).Items;
        return Sorted(pairs.Select((pair, i) => $"{pair[0]}={pair[1]}@{expiries?[i].Integer ?? -1}"));
    }

    private string StreamOf(string key)
    {
        var info = ItemsOf("XINFO", "STREAM", key);
        var groups = ItemsOf("XINFO", "GROUPS", key).Select(group => group.Items!)
            .Select(group => Field(group, "name") + Field(group, "last-delivered-id")
            + Sorted(ItemsOf("XPENDING", key, Field(group, "name"), "-", "+", "1000000").Select(
                entry => $"{Show(entry.Items![0])}/{Show(entry.Items[1])}/{entry.Items[3].Integer}")));
        return $"stream {Field(info, "last-generated-id")} {Field(info, "entries-added")} {Sorted(groups)} "
            + Show(Call("XRANGE", key, "-", "+"));
    }
}
