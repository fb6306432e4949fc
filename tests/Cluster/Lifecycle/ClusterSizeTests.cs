using System.Text.RegularExpressions;
using Trefoil.Claims;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>With more nodes than copies, no node holds everything.</summary>
public sealed class ClusterSizeTests
{
    private static readonly string[] Impatient = ["--timeseries-replace-after", "2", "--assertion-replace-after", "2"];

    private static readonly string[] Statements =
    [
        "SELECT * FROM m", "SELECT count(v), sum(v) FROM m GROUP BY s", "SELECT last(v) FROM m", "SHOW SERIES",
        "SELECT max(v) FROM m WHERE time >= 0 AND time < 1000 GROUP BY time(100ns)", "SHOW TAG VALUES WITH KEY = s",
        "SHOW FIELD KEYS", "SHOW MEASUREMENTS",
    ];

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Five_nodes_behind_a_gateway_answer_as_one_while_a_node_is_lost_and_another_joins()
    {
        using var lone = new SeededNodes("start", 1, seeds: 0);
        using var nodes = new SeededNodes("start", 6, seeds: 3, Impatient);
        await StartAsync([lone[0], .. nodes.All[..5]]);
        await nodes.AwaitCopiesAsync();
        using var gateway = await GatewayProcess.StartAsync(nodes.All[..5].Select(node => node.Port));
        var through = $"http://127.0.0.1:{gateway.HttpPort}";
        using ClaimClient one = new([lone[0].Api]), five = new([through]);
        await using var feed = five.FollowAsync(position: "start", cancellation: Ended).GetAsyncEnumerator(Ended);
        var (random, ids) = (new Prng(64), new List<string>());
        await WriteBothAsync("/query?q=CREATE+DATABASE+d", "", 200);

        await RoundAsync();
        nodes[1].Destroy();
        await RoundAsync();
        await StartAsync(nodes[5]);
        await RoundAsync();
        await Eventually.See(
            "the failover of the keys", "another primary", nodes[0].TopologyAsync,
            topology => topology.OwnerOf(0) is { } primary && primary.Endpoints.RespPort != nodes[1].Port, Deadline);
        (await nodes[0].ClusterAsync("forget", nodes[1].Address, "--yes")).Ok();
        await nodes.AwaitCopiesAsync();
        await RoundAsync();

        async Task RoundAsync()
        {
            List<string> unseen = [];
            for (var step = 0; step < 30; step++)
            {
                var claim = new Claim($"s/{random.Next() % 5}/{random.Next() % 4}", "p", $"v{random.Next() % 3}", 0.5)
                {
                    Nonce = $"{ids.Count}",
                    Parents = ids.Count == 0 ? [] : [new(ids[(int)(random.Next() % (ulong)ids.Count)], "refines")],
                };
                unseen.Add((await one.PutAsync(claim, Ended)).Id);
                ids.Add((await five.PutAsync(claim, Ended)).Id);
                await WriteBothAsync("/write?db=d", $"m,s={random.Next() % 40} v={step} {ids.Count}", 204);
            }

            while (unseen.Count > 0)
            {
                Assert.True(await feed.MoveNextAsync().AsTask().WaitAsync(Deadline, Ended));
                unseen.Remove(feed.Current.Json.GetProperty("id").GetString()!);
            }

            await CompareAsync(lone[0], through, ids);
        }

        async Task WriteBothAsync(string target, string body, int status)
        {
            foreach (var root in (string[])[lone[0].Influx, through])
            {
                await Eventually.See(target, $"{status}", () => PostAsync(root + target, body), answer => answer.Status == status, Deadline);
            }
        }
    }

    [Fact]
    public async Task Exactly_the_acknowledged_points_are_readable_at_low_limits_after_a_node_is_lost()
    {
        using var nodes = new SeededNodes(
            "start", 4, seeds: 3, [.. Impatient, "--max-series-per-database", "100", "--max-values-per-tag", "90"]);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        await Eventually.See("the database", "200", () => nodes[0].QueryAsync("CREATE DATABASE d"), answer => answer.Status == 200, Deadline);
        List<int> acknowledged = [];
        await Parallel.ForAsync(0, 400, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (n, _) =>
        {
            var (status, body) = await Eventually.See(
                "a write", "an answer", () => PostAsync($"{nodes[n % 4].Influx}/write?db=d", $"m{(n < 140 ? 0 : 1)},s={n} v={n} 1"),
                answer => answer.Status is 204 or 400, Deadline);
            Assert.True(status == 204 || body.Contains("limit exceeded", StringComparison.Ordinal), body);
            lock (acknowledged)
            {
                acknowledged.AddRange(status == 204 ? [n] : []);
            }
        });
        Assert.InRange(acknowledged.Count, 101, 250);

        nodes[3].Destroy();
        await Eventually.See(
            "forget", "success", () => nodes[0].ClusterAsync("forget", nodes[3].Address, "--yes"), result => result.ExitCode == 0, Deadline);
        await nodes.AwaitCopiesAsync();

        foreach (var node in nodes.All[..3])
        {
            await Eventually.Equals($"the points at {node.Port}", string.Join(' ', acknowledged.Order()), async () =>
            {
                var (_, body) = await GetAsync($"{node.Influx}/query?db=d&local=true&q=SELECT+v+FROM+m0,m1");
                return string.Join(' ', Regex.Matches(body, @"Z"",(\d+)\]").Select(match => int.Parse(match.Groups[1].Value)).Order());
            }, Deadline);
        }
    }

    [Fact]
    public async Task A_session_reads_its_whole_batch_although_one_of_five_nodes_is_slow()
    {
        using var nodes = new SeededNodes("start", 5, seeds: 3, "--timeseries", "false");
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        using var client = new ClaimClient([nodes[0].Api]);
        for (var round = 0; round < 60; round++)
        {
            var slow = nodes[1 + (round % 4)];
            await slow.SignalAsync("-STOP");
            var claims = Enumerable.Range(0, 8).Select(n => new Claim($"r{round}/{n}", "p", "v", 1)).ToList();
            var counting = WriteAndCountAsync($"r{round}", claims);

            // Either request may need the slow node.
            await ((Task)counting).WaitAsync(TimeSpan.FromMilliseconds(100), Ended)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await slow.SignalAsync("-CONT");

            Assert.Equal(8, await counting);
        }

        async Task<int> WriteAndCountAsync(string prefix, List<Claim> claims)
        {
            await client.PutAllAsync(claims, Ended);
            return await client.QueryAsync(new() { Prefix = prefix }, Ended).CountAsync(Ended);
        }
    }

    private static async Task CompareAsync(SeededNode lone, string through, List<string> ids)
    {
        string[] reads =
        [
            "/v1/query?prefix=s&lens=all", "/v1/skeptic?prefix=s", "/v1/layered?subject=s/1/1", "/v1/contested",
            "/v1/concepts/s", $"/v1/trace/{ids[^1]}", $"/v1/trace/{ids[0]}", $"/v1/assertions/{ids[5]}?state=true",
            $"/v1/assertions/{ids[7]}/proof", "/v1/diff?from=1&to=9999999999999", "/v1/concepts", "/v1/models",
        ];
        foreach (var target in reads)
        {
            await SameAsync(target, root => GetAsync(root + target), lone.Api);
        }

        foreach (var statement in Statements)
        {
            await SameAsync(statement, root => GetAsync($"{root}/query?db=d&q={Uri.EscapeDataString(statement)}"), lone.Influx);
        }

        await SameAsync("export", ExportAsync, lone.Api);

        // A node may refuse while its owners change, and a copy may lag. What it answers in the end must be equal.
        async Task SameAsync(string what, Func<string, Task<(int Status, string Body)>> read, string loneRoot)
        {
            var (status, expected) = await read(loneRoot);
            Assert.True(status == 200, expected);
            await Eventually.Equals(what, Timeless(expected), async () => Timeless((await read(through)).Body), Deadline);
        }
    }

    private static async Task<(int Status, string Body)> ExportAsync(string root)
    {
        var result = await Tool.TrefoilAsync("assert", "export", "--url", root);
        return (result.ExitCode == 0 ? 200 : 0, string.Join('\n', result.Output.Split('\n').Order(StringComparer.Ordinal)));
    }

    /// <summary>Without what depends on the node that accepted a claim, and when.</summary>
    private static string Timeless(string json) =>
        Regex.Replace(json, @"""(ingested\w*|hlc|stableThrough|through)"":(""[^""]*""|\d+|\{[^}]*\})", "");
}
