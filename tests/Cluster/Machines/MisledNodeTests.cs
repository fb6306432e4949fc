using Trefoil.Cluster.Failover;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Reads;
using Xunit;

namespace Trefoil.Cluster.Machines;

/// <summary>Faults after which a node believes something false. The clock of the third node is 0.3 s behind.</summary>
[Interop]
[Trait(Soak.Trait, Soak.Only)]
[Collection(FaultLane.Name)]
public sealed class MisledNodeTests(ITestOutputHelper output)
{
    private static readonly int[] All = [1, 2, 3];

    private static Task<MachineClocks> ClocksAsync() =>
        MachineClocks.CreateAsync(TimeSpan.Zero, TimeSpan.Zero, TimeSpan.FromMilliseconds(300));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_primary_that_was_paused_serves_an_old_key_only_if_it_trusts_its_clock(bool confirms)
    {
        using var clocks = await ClocksAsync();
        await using var cluster =
            await NetworkCluster.ManagedUpAsync(clocks.VariablesOf, confirms ? [] : ["--confirm-reads", "false"]);
        var old = await cluster.PrimaryOfAsync(slot: 0);
        Assert.Equal("OK", cluster.Say(old, "SET", "k", "old"));
        using var client = cluster.MakeSocket();
        await client.ConnectAsync(cluster.At(old).Host, cluster.At(old).Port, TestContext.Current.CancellationToken);
        var reply = new byte[100];
        client.Send("PING\r\n"u8);
        client.Receive(reply);

        var resume = await clocks.PauseAsync(cluster, old);
        await Eventually.True(
            "a write at the new primary", () => All.Any(node => node != old && cluster.Say(node, "SET", "k", "new") == "OK"),
            TestCluster.DefaultDeadline);
        client.Send("GET k\r\n"u8);
        await resume();

        var isAnswered = client.Poll(TimeSpan.FromSeconds(2), System.Net.Sockets.SelectMode.SelectRead);
        Assert.Equal(!confirms, isAnswered && reply.AsSpan(0, client.Receive(reply)).SequenceEqual("$3\r\nold\r\n"u8));
    }

    [Fact]
    public async Task No_answer_is_wrong_under_stopped_clocks_slow_links_deaf_nodes_and_wiped_disks()
    {
        using var clocks = await ClocksAsync();
        await using var cluster = await NetworkCluster.ManagedUpAsync(clocks.VariablesOf);
        using var load = new RegisterLoad("register", slowestPause: TimeSpan.FromMilliseconds(80));
        await using var reads = await JudgedReads.StartAsync(cluster);
        var clients = await MachineClient.ForAllAsync(cluster);
        using var stop = new CancellationTokenSource();
        var overwrites = new JudgedOverwrites(clients);
        var overwriting = overwrites.RunAsync(stop.Token);
        Array.ForEach(All, node => load.StartBeside(cluster.At(node), () => cluster.Lab.Tcp(node), followsRedirects: false));
        try
        {
            for (var round = 0; round < 12 && !overwriting.IsCompleted; round++)
            {
                await RandomFaultTests.AwaitWritesAsync([load], All);
                await BreakAsync(cluster, clocks, round);
                await cluster.SettledAsync();
            }
        }
        finally
        {
            await stop.CancelAsync();
            await overwriting;
            Array.ForEach(clients, client => client.Dispose());
        }

        output.WriteLine($"{await reads.JudgeAsync()}; so were {overwrites.Judged} reads after an overwrite");
        Assert.True(overwrites.Judged > 100);
        Assert.Empty(cluster.EndedNodes);
        await Judgement.IsLinearizableAsync(load);
    }

    private static async Task BreakAsync(NetworkCluster cluster, MachineClocks clocks, int round)
    {
        var (node, lab) = ((round / 4) + 1, cluster.Lab);
        switch (round % 4)
        {
            case 0:
                var resume = await clocks.PauseAsync(cluster, await cluster.PrimaryOfAsync(slot: 0));
                await PassAsync(seconds: 4);
                await resume();
                await PassAsync(seconds: 1);
                break;
            case 1:
                var speedUp = await lab.SlowDownAsync(3);
                await PassAsync(seconds: 8);
                await speedUp();
                break;
            case 2:
                await Task.WhenAll(All.Except([node]).Select(peer => lab.DropCallsAsync(peer, node)));
                await PassAsync(seconds: 8);
                break;
            default:
                await new MachineFaults(cluster).ReplaceAsync(node);
                break;
        }

        await lab.HealAsync();
    }

    private static async Task PassAsync(int seconds)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(seconds));
        await timer.WaitForNextTickAsync();
    }
}
