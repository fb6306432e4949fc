using System.Diagnostics;
using System.Text;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Sync;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Three nodes without a cluster file keep all points, which are written through two of them. The third is killed, and a fourth joins.</summary>
[Collection(FaultLane.Name)]
public sealed class MovedShardsTests
{
    private const int Copies = 3;
    private const int Shards = 8;
    private const int Batch = 20;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);
    private long _written;

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task While_points_are_written_shards_move_from_a_dead_node_to_a_new_one_and_again_when_it_returns() => MoveAsync(returns: true);

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_new_node_takes_the_place_of_one_that_is_dead_for_good() => MoveAsync(returns: false);

    private async Task MoveAsync(bool returns)
    {
        var clock = Stopwatch.StartNew();
        await using var cluster = await LocalCluster.WithAllModelsAsync(Copies, "--set", "timeseries=true", "--set", "assertions=false", "--set", $"timeseries_shards={Shards}");
        Assert.Equal("OK", await cluster.CallAsync(1, "CONFIG", "SET", "timeseries-replace-after", "1"));
        List<InfluxClient> clients = [.. cluster.Indexes.Select(node => new InfluxClient(cluster.BasePort + 500 + node))];
        Assert.DoesNotContain("error", await clients[0].QueryAsync("CREATE DATABASE k"), StringComparison.Ordinal);
        var first = await SeeAsync("formed", cluster, "all shards on three nodes", map => map.Shards.All(shard => shard.Owners.Count == Copies));

        using var ended = new CancellationTokenSource();
        var writers = Enumerable.Range(0, 2).Select(node => WriteAsync(clients[node], node, ended.Token)).ToArray();
        await WrittenAsync(400);
        var formed = clock.Elapsed;
        await cluster.KillAsync(3);

        clients.Add(new InfluxClient(Ports.Take()));
        using var fourth = ServedNode.Joining(cluster.Resp(1), "--line-protocol-port", $"{clients[3].Port}", "--timeseries", "true", "--assertions", "false");
        await fourth.StartAsync();
        await WrittenAsync(Interlocked.Read(ref _written) + 400);
        var (acknowledged, counted) = (Interlocked.Read(ref _written), await CountAsync(clients[1]));
        Assert.True(counted >= acknowledged, $"{acknowledged} points were acknowledged, and {counted} are there without the third node");
        await SeeAsync("one is dead", cluster, "all shards on their way to the fourth, or there", map => map.Shards.All(shard => shard.Owners.Concat(shard.Joining).Any(owner => first.Find(owner) is null)));

        var dead = clock.Elapsed;
        if (returns)
        {
            await cluster.RestartAsync(3);
        }

        var living = returns ? 4 : Copies;
        var settled = await SeeAsync("and then", cluster, $"the shards level on {living} nodes", map => map.Shards.All(shard => shard.State == ShardState.Active && shard.Owners.Count == Copies)
            && map.Nodes.Count(node => map.ShardsOf(node.Id).Count() == Shards * Copies / living) == living);
        var moved = clock.Elapsed;
        await ended.CancelAsync();
        await Task.WhenAll(writers);
        await EqualAsync(settled);

        foreach (var client in clients.Where((_, node) => returns || node != 2))
        {
            Assert.Equal(_written, await CountAsync(client));
        }

        await ShardStateSteps.SetByCommandAsync(cluster.Resp(1), clients[1], Shards);
        clients.ForEach(client => client.Dispose());

        TestContext.Current.SendDiagnosticMessage(
            $"{_written} points: formed after {formed.TotalSeconds:0.0} s, the fourth begins at {dead.TotalSeconds:0.0}, all settled at {moved.TotalSeconds:0.0}, equal at {clock.Elapsed.TotalSeconds:0.0}");
    }

    private static async Task<long> CountAsync(InfluxClient client) => Assert.Single(await client.RowsAsync("SELECT count(n) FROM load", "k"))[1].GetInt64();

    /// <summary>Looks at the map that the first node shows until it is as wanted.</summary>
    private static async Task<ShardRouter> SeeAsync(string phase, LocalCluster cluster, string expected, Func<ShardRouter, bool> isWanted)
    {
        var (connection, failure) = await RespConnection.ConnectAsync(new HostPort("127.0.0.1", cluster.Resp(1)), Within, TimeProvider.System, CancellationToken.None);
        Assert.Null(failure);
        await using var owned = connection!;
        var map = (ShardRouter?)null;
        await Eventually.See(phase, expected, async () =>
        {
            Assert.True(Topology.TryDecode((await connection!.SendAsync("TREFOIL.TOPOLOGY", "0")).Bytes.GetValueOrDefault().Span, out var topology));
            map = ShardRouter.Of(topology, NodeId.None);
            return string.Join('\n', map?.Shards.Select(shard => $"{shard.Id} {shard.State} {string.Join(' ', shard.Owners)} + {string.Join(' ', shard.Joining)}") ?? []);
        }, _ => map is not null && isWanted(map), Within);
        return map!;
    }

    /// <summary>Each shard comes to the same on all its owners.</summary>
    private static async Task EqualAsync(ShardRouter map)
    {
        using var calls = OutsideCalls.NewClient();
        var shards = new ShardClient(calls, NodeId.None, map.Placement);
        var question = new ShardRequest.GetDigests(DigestLevel.Shards, 0, 0, 0, 0, ulong.MaxValue);
        await Eventually.See("after the load", "each shard equal on its owners", async () =>
        {
            var answers = await Task.WhenAll(map.Nodes.Where(node => map.ShardsOf(node.Id).Any()).Select(async node => (node.Id, Answer: await shards.AskAsync(node.Rpc, question, CancellationToken.None))));
            return string.Join('\n', map.Shards.Select(shard => string.Join(' ', shard.Owners.Select(owner => answers.Single(answer => answer.Id == owner).Answer is ShardAnswer.Digests digests
                ? $"{digests.Parts.FirstOrDefault(part => part.Key == shard.Id)}"
                : "no answer").Distinct())));
        }, digests => digests.Split('\n').All(line => line.StartsWith(nameof(PartDigest), StringComparison.Ordinal) && line.LastIndexOf(nameof(PartDigest), StringComparison.Ordinal) == 0), Within);
    }

    private Task<long> WrittenAsync(long points) =>
        Eventually.See("writing", $"{points} points acknowledged", () => Task.FromResult(Interlocked.Read(ref _written)), written => written >= points, Within);

    /// <summary>Writes until told to stop; what was not acknowledged is sent again, as agents do.</summary>
    private async Task WriteAsync(InfluxClient client, int writer, CancellationToken ended)
    {
        using var pace = new PeriodicTimer(Pace);
        for (var number = 0; !ended.IsCancellationRequested; number += Batch)
        {
            var (batch, nowNs) = (new StringBuilder(), TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000);
            for (var i = number; i < number + Batch; i++)
            {
                batch.Append(null, $"load,writer={writer},host={i % 10} n={i}i {nowNs + i}\n");
            }

            while ((await client.WriteAsync("k", batch.ToString())).Status != 204)
            {
                await pace.WaitForNextTickAsync(CancellationToken.None);
            }

            Interlocked.Add(ref _written, Batch);
            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }
}
