using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using StackExchange.Redis;

namespace Trefoil.Cluster.Managed;

/// <summary>Writes all three models with StackExchange.Redis, curl and influx, and records the acknowledged.</summary>
internal sealed class WriteLedger(IDatabase redis)
{
    private const int MostKeys = 20_000;
    private const int MostRequests = 90;

    private readonly ConcurrentQueue<string> _keys = [];
    private readonly ConcurrentQueue<string> _claims = [];
    private readonly ConcurrentQueue<string> _points = [];
    private int _next;

    public int Fewest => new[] { _keys.Count, _claims.Count, _points.Count }.Min();

    public static Task<ConnectionMultiplexer> ConnectAsync(params IEnumerable<SeededNode> nodes) =>
        ConnectionMultiplexer.ConnectAsync(string.Join(',', nodes.Select(node => $"127.0.0.1:{node.Port}")));

    /// <summary>Writes through the nodes in turn until it is stopped.</summary>
    public Task RunAsync(IReadOnlyList<SeededNode> nodes, CancellationToken stop)
    {
        return Task.WhenAll(
            RepeatAsync(MostKeys, _ => SetAsync()), RepeatAsync(MostRequests, ClaimAsync),
            RepeatAsync(MostRequests, InsertAsync));

        async Task RepeatAsync(int times, Func<SeededNode, Task> write)
        {
            for (var i = 0; i < times && !stop.IsCancellationRequested; i++)
            {
                await write(nodes[i % nodes.Count]);
            }
        }
    }

    /// <summary>Writes a key through the connection that was opened before the failure.</summary>
    public Task<bool> SetAsync() => RecordAsync(_keys, async name =>
    {
        try
        {
            return await redis.StringSetAsync(name, name);
        }
        catch (Exception error) when (error is RedisException or RedisTimeoutException)
        {
            return false;
        }
    });

    /// <summary>What a node refuses or lacks; empty if it serves everything.</summary>
    public async Task<string> ProblemAsync(SeededNode node)
    {
        string[] keys = [.. _keys], claims = [.. _claims], points = [.. _points];
        return await node.RedisAsync("SET", "probe", "1") != "OK" ? "takes no key"
            : !await ClaimAsync(node) ? "takes no claim"
            : !await InsertAsync(node) ? "takes no point"
            : Missing("keys", keys, await ReadKeysAsync(node, keys))
                + Missing("claims", claims, await SeededNode.CurlAsync($"{node.Api}/v1/query?prefix=c/&limit=1000"))
                + Missing("points", points, await node.InfluxAsync("SELECT * FROM m"));
    }

    public override string ToString() => $"{_keys.Count} keys, {_claims.Count} claims, {_points.Count} points";

    private static Task<Harness.ToolResult> ReadKeysAsync(SeededNode node, string[] keys) =>
        Harness.Tool.RedisCliAsync(node.Port, ["-c", "MGET", .. keys]);

    private static string Missing(string what, string[] expected, Harness.ToolResult read) =>
        expected.Select(name => name.Replace("{k}", "", StringComparison.Ordinal))
            .Except(Regex.Matches(read.Output, @"w\d+").Select(match => match.Value)).Count() is > 0 and var count
            ? $"lacks {count} of {expected.Length} {what}; "
            : "";

    private Task<bool> ClaimAsync(SeededNode node) =>
        RecordAsync(_claims, async name => await node.ClaimAsync($"c/{name}") == "201");

    // The shell exits with 0 after a failed INSERT, but prints the error.
    private Task<bool> InsertAsync(SeededNode node) => RecordAsync(_points, async name =>
        await node.InfluxAsync($"INSERT m,name={name} v=1") is { ExitCode: 0, Output: "", Error: "" });

    private async Task<bool> RecordAsync(ConcurrentQueue<string> acknowledged, Func<string, Task<bool>> write)
    {
        // Keys share a hash tag, so that one MGET reads them all.
        var name = $"{(acknowledged == _keys ? "{k}" : "")}w{Interlocked.Increment(ref _next)}";
        var isDone = await write(name);
        if (isDone)
        {
            acknowledged.Enqueue(name);
        }

        return isDone;
    }
}
