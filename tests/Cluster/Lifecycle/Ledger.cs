using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>Writes keys, claims and points under unique names, and checks that acknowledged ones can be read.</summary>
internal sealed class Ledger
{
    private readonly ConcurrentQueue<string> _keys = [];
    private readonly ConcurrentQueue<string> _claims = [];
    private readonly ConcurrentQueue<string> _points = [];
    private int _next;

    /// <summary>Creates the database, and waits until every node takes writes of all three models.</summary>
    public static async Task<Ledger> OpenAsync(params IReadOnlyList<SeededNode> nodes)
    {
        var ledger = new Ledger();
        await Eventually.See(
            "CREATE DATABASE", "success", () => nodes[0].QueryAsync("CREATE DATABASE d"),
            answer => answer.Status == 200 && !answer.Body.Contains("error"), Deadline);
        await ledger.AwaitWholeAsync(nodes);
        return ledger;
    }

    /// <summary>One write of each model; returns the models that did not acknowledge.</summary>
    public async Task<string> WriteAsync(SeededNode node)
    {
        var name = NextName();
        var (key, claim, point) = (
            node.CallAsync("SET", "{k}" + name, name), WriteClaimAsync(node), WritePointAsync(node, "quorum"));
        return (Record(_keys, name, await key == "OK") ? "" : $"takes no key: {await key}; ")
            + (await claim ? "" : "takes no claim; ")
            + (await point ? "" : "takes no point; ");
    }

    public async Task<bool> WriteKeyAsync(RespConnection connection)
    {
        var name = NextName();
        return Record(_keys, name, (await connection.SendAsync("SET", "{k}" + name, name)).Text == "OK");
    }

    public async Task<bool> WriteClaimAsync(SeededNode node)
    {
        var name = NextName();
        var claim = $$"""{"subject":"c/{{name}}","predicate":"is","object":{"Text":"here"},"confidence":0.9}""";
        return Record(_claims, name, (await PostAsync($"{node.Api}/v1/assertions", claim)).Status == 201);
    }

    public async Task<bool> WritePointAsync(SeededNode node, string consistency)
    {
        var name = NextName();
        var (status, _) = await PostAsync($"{node.Influx}/write?db=d&consistency={consistency}", $"m,name={name} v=1");
        return Record(_points, name, status == 204);
    }

    /// <summary>Writes through the nodes in turn, 20 times a second at most, until the work is done.</summary>
    public async Task WriteDuringAsync(Task work, IReadOnlyList<SeededNode> nodes)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var i = 0; !work.IsCompleted && await timer.WaitForNextTickAsync(); i++)
        {
            await WriteAsync(nodes[i % nodes.Count]);
        }

        await work;
    }

    /// <summary>Waits until each node takes writes and answers with everything that was acknowledged.</summary>
    public Task AwaitWholeAsync(params IEnumerable<SeededNode> nodes) => Task.WhenAll(nodes.Select(node =>
        Eventually.Equals($"node {node.Port}", "", async () => await WriteAsync(node) + await LackAsync(node), Deadline)));

    /// <summary>What a node's answers lack; empty if nothing.</summary>
    public async Task<string> LackAsync(SeededNode node)
    {
        string[] keys = [.. _keys], claims = [.. _claims], points = [.. _points];
        return Lack("keys", keys, await node.CallAsync(["MGET", .. keys.Select(key => "{k}" + key)]))
            + Lack("claims", claims, await ReadClaimsAsync(node))
            + Lack("points", points, (await node.QueryAsync("SELECT * FROM m")).Body);
    }

    public override string ToString() => $"{_keys.Count} keys, {_claims.Count} claims, {_points.Count} points";

    private static async Task<string> ReadClaimsAsync(SeededNode node)
    {
        var pages = new List<string>();
        for (var cursor = ""; cursor is not null;)
        {
            var (status, body) = await GetAsync($"{node.Api}/v1/query?prefix=c/&limit=1000{cursor}");
            pages.Add(body);
            cursor = status == 200 && JsonElement.Parse(body).TryGetProperty("next", out var next)
                && next.GetString() is { } text ? $"&cursor={Uri.EscapeDataString(text)}" : null;
        }

        return string.Concat(pages);
    }

    private static string Lack(string what, string[] expected, string read) =>
        expected.Except(Regex.Matches(read, @"w\d+").Select(match => match.Value)).ToList() is [var first, ..] missing
            ? $"lacks {missing.Count} of {expected.Length} {what}, such as {first}; "
            : "";

    private static bool Record(ConcurrentQueue<string> acknowledged, string name, bool isDone)
    {
        if (isDone)
        {
            acknowledged.Enqueue(name);
        }

        return isDone;
    }

    private string NextName() => $"w{Interlocked.Increment(ref _next)}";
}
