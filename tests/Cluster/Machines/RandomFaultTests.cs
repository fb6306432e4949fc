using System.Diagnostics;
using Trefoil.Cluster.Failover;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Reads;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Machines;

/// <summary>The default cluster under overlapping faults. Each machine has clients, which enter through its node.</summary>
/// <remarks>
/// Keys must be linearizable, and every unmarked read of claims or points must see all earlier writes.
/// </remarks>
[Interop]
[Trait(Soak.Trait, "yes")]
[Collection(FaultLane.Name)]
public sealed class RandomFaultTests(ITestOutputHelper output)
{
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SlowestPause = TimeSpan.FromMilliseconds(80);

    private readonly Random _random = new(Soak.Seed);

    [Fact]
    public Task A_standalone_cluster_of_three_is_linearizable() => RunAsync(nodes: 3);

    [Fact]
    public Task Five_nodes_with_a_shard_each_are_linearizable() => RunAsync(
        nodes: 5, "--shards", "auto", "--assertion-replace-after", "2", "--timeseries-replace-after", "2");

    /// <summary>Hash tags for one slot of each shard.</summary>
    private static IEnumerable<string> TagsOf(Topology topology) => Enumerable.Range(0, 1000).Select(n => $"register{n}")
        .DistinctBy(tag => topology.OwnerOf(RegisterLoad.SlotOf(tag))!.Id);

    internal static async Task AwaitWritesAsync(List<RegisterLoad> loads, IEnumerable<int> nodes)
    {
        var since = Stopwatch.GetTimestamp();
        await Eventually.Equals("the nodes whose clients cannot write to every shard", "", () => Task.FromResult(
            string.Join(' ', nodes.Where(node => loads.Exists(load => load.LastWriteOf(client: node - 1) < since)))),
            TestCluster.DefaultDeadline);
    }

    private async Task RunAsync(int nodes, params string[] flags)
    {
        await using var cluster = await NetworkCluster.OnDisksUpAsync(nodes, flags);
        int[] all = [.. Enumerable.Range(1, nodes)];
        var topology = await ((TestCluster)cluster).SettledAsync();
        List<RegisterLoad> loads = [.. TagsOf(topology).Select(tag => new RegisterLoad(tag, SlowestPause))];
        await using var reads = await JudgedReads.StartAsync(cluster);
        try
        {
            foreach (var (load, node) in from load in loads from node in all select (load, node))
            {
                load.StartBeside(cluster.At(node), () => cluster.Lab.Tcp(node), followsRedirects: flags.Length > 0);
            }

            await AwaitWritesAsync(loads, all);
            foreach (var (round, kinds) in Kinds().Take(Soak.Share(5, 20)).Index())
            {
                await BreakAsync(cluster, loads, kinds, slowsLink: round % 2 == 0);
                await AwaitWritesAsync(loads, all);
            }

            if (nodes > 3)
            {
                await cluster.SettledAsync();
                await new MachineFaults(cluster).ReplaceAsync(nodes);
            }

            await cluster.SettledAsync();
            await AwaitWritesAsync(loads, all);
            output.WriteLine(await reads.JudgeAsync());
            Assert.Empty(cluster.EndedNodes);
            await Task.WhenAll(loads.Select(Judgement.IsLinearizableAsync));
        }
        finally
        {
            loads.ForEach(load => load.Dispose());
        }
    }

    /// <summary>Pairs of different kinds. In every five pairs, each kind comes first once.</summary>
    private IEnumerable<(FaultKind First, FaultKind Second)> Kinds()
    {
        var kinds = Enum.GetValues<FaultKind>();
        while (true)
        {
            _random.Shuffle(kinds);
            foreach (var pair in kinds.Zip(kinds.Skip(1).Append(kinds[0])))
            {
                yield return pair;
            }
        }
    }

    /// <summary>The first fault hits a primary. It lasts until the second is over and the other nodes take writes.</summary>
    /// <remarks>While both begin, a third machine has a slow link or a slow disk.</remarks>
    private async Task BreakAsync(
        NetworkCluster cluster, List<RegisterLoad> loads, (FaultKind First, FaultKind Second) kinds, bool slowsLink)
    {
        var first = await cluster.PrimaryOfAsync(loads[_random.Next(loads.Count)].Slot);
        int[] others = [.. Enumerable.Range(1, cluster.Addresses.Count).Where(node => node != first)];
        var second = others[_random.Next(others.Length)];
        output.WriteLine($"seed {Soak.Seed}: {kinds.First} of node {first}, then {kinds.Second} of node {second}");
        var faults = new MachineFaults(cluster);
        var third = others.First(node => node != second);

        var endSlowness = slowsLink ? await cluster.Lab.SlowDownAsync(third) : faults.SlowDisk(third);
        Func<Task> endFirst;
        try
        {
            endFirst = await faults.BeginAsync(kinds.First, first);
            await PassAsync();
            var endSecond = await faults.BeginAsync(kinds.Second, second);
            await PassAsync();
            await endSecond();
        }
        finally
        {
            await endSlowness();
        }

        await AwaitWritesAsync(loads, others);
        await endFirst();
    }

    private async Task PassAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1) + (LongestGap * _random.NextDouble()));
        await timer.WaitForNextTickAsync();
    }
}
