using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Failover.Unbroken;

internal enum PrimaryFault
{
    PowerFailure,
    Partition,

    /// <summary>The next primary is killed as soon as the clients have reached it.</summary>
    FreezeThenKill,

    /// <summary>The next primary is killed while the clients are on their way to it.</summary>
    HandOverThenKill,

    /// <summary>No failover, but the primary may have to wait for it.</summary>
    KillReplica,

    Kill,
    Freeze,
    Stop,
}

/// <summary>Nodes and a gateway whose primary fails again and again. No client is on a node that fails.</summary>
internal sealed class PrimaryFaults : IAsyncDisposable
{
    private const int GatewayPort = 7000;

    private readonly NetworkCluster _cluster;
    private readonly ChildProcess _gateway;
    private volatile int[] _homes = [];

    private PrimaryFaults(NetworkCluster cluster)
    {
        _cluster = cluster;
        _gateway = ChildProcess.Start("ip",
        [
            "netns", "exec", cluster.Lab.NameOf(0), Tool.Trefoil, "gateway", "--seeds", string.Join(',', cluster.Addresses),
            "--bind", NetworkLab.AddressOf(0), "--resp-port", $"{GatewayPort}",
        ]);
    }

    private IEnumerable<int> Nodes => Enumerable.Range(1, _cluster.Addresses.Count);

    public BusyClients Clients { get; private set; } = null!;

    public static async Task<PrimaryFaults> StartAsync(int nodes)
    {
        var faults = new PrimaryFaults(
            await NetworkCluster.OnDisksUpAsync(nodes, ["--assertions", "false", "--timeseries", "false"]));
        try
        {
            await faults._gateway.LogsAsync("Redis clients at");
            faults._homes = [.. faults.Nodes.Except([await faults._cluster.PrimaryOfAsync(0)])];
            faults.Clients = new(faults.AddressOf, faults._cluster.MakeSocket, TestCluster.DefaultDeadline);
            return faults;
        }
        catch
        {
            await faults.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns once the clients work again, and all nodes are back in sync.</summary>
    public async Task InflictAsync(PrimaryFault fault)
    {
        var primary = await _cluster.PrimaryOfAsync(0);
        await LeaveAsync(primary);
        await (fault switch
        {
            PrimaryFault.Kill => KillAsync(primary),
            PrimaryFault.Freeze => FreezeAsync(primary),
            PrimaryFault.PowerFailure => CutPowerAsync(primary),
            PrimaryFault.Partition => IsolateAsync(primary),
            PrimaryFault.FreezeThenKill => FreezeThenKillAsync(primary),
            PrimaryFault.HandOverThenKill => HandOverThenKillAsync(primary),
            PrimaryFault.KillReplica => KillReplicaAsync(primary),
            _ => StopAsync(primary),
        });
        await _cluster.SettledAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (Clients?.DisposeAsync() ?? ValueTask.CompletedTask);
        _gateway.Dispose();
        await _cluster.DisposeAsync();
    }

    /// <summary>Each kind of client, with and without pipelines, is at the gateway and at the nodes.</summary>
    private HostPort AddressOf(int client) => client < BusyClients.Count / 2
        ? new(NetworkLab.AddressOf(0), GatewayPort)
        : _homes is var homes ? _cluster.Addresses[homes[client / 12 % homes.Length] - 1] : default;

    private Task LeaveAsync(params int[] doomed)
    {
        (_homes, Clients.IsResting) = ([.. Nodes.Except(doomed)], false);
        return Clients.AdvanceAsync();
    }

    private Task RestartAsync(int node)
    {
        Clients.IsResting = true;
        return _cluster.StartAsync(node);
    }

    private int ReplicaOf(int primary) => Nodes.First(
        node => node != primary && _cluster.Field(node, "replication", "master_link_status") == "up");

    private async Task KillReplicaAsync(int primary)
    {
        var replica = ReplicaOf(primary);
        await LeaveAsync(primary, replica);
        await KillAsync(replica);
    }

    private async Task KillAsync(int node)
    {
        _cluster.Kill(node);
        await Clients.AdvanceAsync();
        await RestartAsync(node);
    }

    private async Task FreezeAsync(int node)
    {
        await Tool.SignalAsync(_cluster.Pid(node), "-STOP");
        await Clients.AdvanceAsync();
        await Tool.SignalAsync(_cluster.Pid(node), "-CONT");
    }

    private async Task CutPowerAsync(int node)
    {
        await _cluster.Lab.IsolateAsync(node);
        await Tool.SignalAsync(_cluster.Pid(node), "-STOP");
        _cluster.DiskOf(node).CutPower();
        _cluster.Kill(node);
        await Clients.AdvanceAsync();
        await _cluster.DiskOf(node).RemountAsync();
        await _cluster.Lab.HealAsync();
        await RestartAsync(node);
    }

    private async Task IsolateAsync(int node)
    {
        await _cluster.Lab.IsolateAsync(node);
        await Clients.AdvanceAsync();
        await _cluster.Lab.HealAsync();
    }

    private async Task FreezeThenKillAsync(int node)
    {
        await FreezeAsync(node);
        var next = Nodes.Single(
            other => other != node && _cluster.Field(other, "replication", "connected_slaves") is not ("0" or "")
                && _cluster.Field(other, "replication", "role") == "master");
        await LeaveAsync(node, next);
        await KillAsync(next);
    }

    private async Task HandOverThenKillAsync(int node)
    {
        var next = ReplicaOf(node);
        await LeaveAsync(node, next);
        Assert.Equal("OK", _cluster.Say(next, "CLUSTER", "FAILOVER"));
        await KillAsync(next);
    }

    private async Task StopAsync(int node)
    {
        await Tool.SignalAsync(_cluster.Pid(node), "-TERM");
        await Eventually.See(
            "the node", "its end", () => Task.FromResult(_cluster.EndedNodes.Contains(node)), has => has,
            TestCluster.DefaultDeadline);
        await Clients.AdvanceAsync();
        await RestartAsync(node);
    }
}
