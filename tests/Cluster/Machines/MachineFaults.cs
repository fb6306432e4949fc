using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Machines;

internal enum FaultKind
{
    Kill,
    Pause,
    Partition,
    HungDisk,
    PowerFailure,
}

/// <summary>Breaks the machines of a cluster that has a network namespace and a disk for each.</summary>
/// <remarks>A machine takes one fault at a time, and the network one partition.</remarks>
internal sealed class MachineFaults(NetworkCluster cluster)
{
    /// <summary>Begins a fault, and returns what ends it.</summary>
    public async Task<Func<Task>> BeginAsync(FaultKind kind, int node)
    {
        var disk = cluster.DiskOf(node);
        switch (kind)
        {
            case FaultKind.Kill:
                cluster.Kill(node);
                return () => cluster.StartAsync(node);
            case FaultKind.Pause:
                await Tool.SignalAsync(cluster.Pid(node), "-STOP");
                return () => Tool.SignalAsync(cluster.Pid(node), "-CONT");
            case FaultKind.Partition:
                await cluster.Lab.IsolateAsync(node);
                return cluster.Lab.HealAsync;
            case FaultKind.HungDisk:
                await Task.Run(disk.Freeze);
                return () => Task.Run(disk.Thaw);
            default:
                await Tool.SignalAsync(cluster.Pid(node), "-STOP");
                await MachineRoom.AwaitStoppedAsync(cluster.Pid(node));
                disk.CutPower();
                cluster.Kill(node);
                await disk.RemountAsync();
                return () => cluster.StartAsync(node);
        }
    }
}
