using Trefoil.Cli.Connections;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Cli.Demo;

/// <summary>The Redis checks of <c>demo --check</c>. Each step is repeatable and returns its problem.</summary>
internal sealed class KeyChecks(
    ClusterClient client, IReadOnlyList<HostPort> nodes, bool isSharded, TimeProvider time,
    CancellationToken cancellation)
{
    private bool _hasExpiringKey;

    public IEnumerable<(string Name, Func<Task<string?>> Step)> Steps =>
    [
        ("every node reports that the cluster is ok", EveryNodeIsOkAsync),
        ("a client follows a MOVED redirect", MovedIsFollowedAsync),
        isSharded
            ? ("every node is the primary of a shard", EveryNodeIsPrimaryAsync)
            : ("every node is a plain Redis server with several databases", EveryNodeIsStandaloneAsync),
        ("INCR increments a counter", IncrementCountsAsync),
        ("a hash keeps its fields", HashKeepsFieldsAsync),
        ("a key expires", KeyExpiresAsync),
    ];

    private async Task<string?> EveryNodeIsOkAsync()
    {
        var members = nodes.Count * (isSharded ? KeyMembers.MembersFor(KeyMembers.Auto, nodes.Count) : 1);
        string[] lines = ["cluster_state:ok", "cluster_slots_assigned:16384", $"cluster_known_nodes:{members}"];
        foreach (var node in nodes)
        {
            var info = (await client.SendToAsync(node, new RespCommand("CLUSTER", "INFO"), cancellation)).Text ?? "";
            if (lines.FirstOrDefault(line => !info.Contains(line + "\r\n", StringComparison.Ordinal)) is { } lacking)
            {
                return $"CLUSTER INFO of {node} lacks {lacking}";
            }
        }

        return null;
    }

    private async Task<string?> MovedIsFollowedAsync()
    {
        var slot = HashSlot.Of("check:moved"u8);
        await client.RefreshAsync(cancellation);
        if (client.Map.OwnerOf(slot) is not { } owner || nodes.Count == 1)
        {
            return nodes.Count == 1 ? null : $"no node serves slot {slot}";
        }

        var before = client.RedirectsFollowed;
        client.Correct(slot, nodes.First(node => node != owner));
        return await ExpectAsync("OK", "SET", "check:moved", "x")
            ?? await ExpectAsync("1", "DEL", "check:moved")
            ?? (client.RedirectsFollowed - before is not 1 and var count ? $"{count} redirects, expected 1" : null);
    }

    private async Task<string?> EveryNodeIsPrimaryAsync()
    {
        await client.RefreshAsync(cancellation);
        var primaries = Enumerable.Range(0, HashSlot.Count).Select(client.Map.OwnerOf).Distinct().Count();
        return primaries == nodes.Count ? null : $"there are {primaries} primaries";
    }

    private async Task<string?> EveryNodeIsStandaloneAsync()
    {
        (string Command, string Reply)[] steps =
        [
            ("SELECT 1", "OK"), ("EXISTS user:1", "0"), ("MSET check:a 1 check:b 2", "OK"), ("DEL check:a check:b", "2"),
        ];
        foreach (var node in nodes)
        {
            var (connection, failure) = await RespConnection.ConnectAsync(node, Timeouts.Reply, time, cancellation);
            if (connection is null)
            {
                return $"{node} cannot be reached: {failure}";
            }

            await using (connection)
            {
                foreach (var (command, expected) in steps)
                {
                    var reply = await connection.SendAsync(new RespCommand(command.Split(' ')), cancellation);
                    if (reply.Text != expected)
                    {
                        return Unexpected($"{command} on {node}", reply.Text, expected);
                    }
                }
            }
        }

        return null;
    }

    private async Task<string?> IncrementCountsAsync() =>
        await ExpectAsync("OK", "SET", "check:counter", "0")
        ?? await ExpectAsync("1", "INCR", "check:counter")
        ?? await ExpectAsync("42", "INCRBY", "check:counter", "41")
        ?? await ExpectAsync("1", "DEL", "check:counter");

    private async Task<string?> HashKeepsFieldsAsync()
    {
        await client.SendAsync("DEL", "check:hash");
        return await ExpectAsync("2", "HSET", "check:hash", "a", "1", "b", "2")
            ?? await ExpectAsync("2", "HGET", "check:hash", "b")
            ?? await ExpectAsync("1", "HDEL", "check:hash", "a")
            ?? await ExpectAsync("1", "HLEN", "check:hash")
            ?? await ExpectAsync("1", "DEL", "check:hash");
    }

    private async Task<string?> KeyExpiresAsync()
    {
        if (!_hasExpiringKey && await ExpectAsync("OK", "SET", "check:expiry", "x", "PX", "100") is { } problem)
        {
            return problem;
        }

        _hasExpiringKey = true;
        return await ExpectAsync("0", "EXISTS", "check:expiry");
    }

    private async Task<string?> ExpectAsync(string expected, params string[] command) =>
        (await client.SendAsync(command)).Text is var text && text == expected
            ? null
            : Unexpected(string.Join(' ', command), text, expected);

    private static string Unexpected(string command, string? got, string expected) =>
        $"{command} answered '{got ?? "nil"}', expected '{expected}'";
}
