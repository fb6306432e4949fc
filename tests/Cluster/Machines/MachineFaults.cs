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

    /// <summary>Makes each sync of a machine's disk take up to 200 ms, and returns what ends that.</summary>
    public Func<Task> SlowDisk(int node)
    {
        var (disk, pulses) = (cluster.DiskOf(node), new PeriodicTimer(TimeSpan.FromMilliseconds(200)));
        var pulsing = Task.Run(async () =>
        {
            while (await pulses.WaitForNextTickAsync())
            {
                disk.Freeze();
                await pulses.WaitForNextTickAsync();
                disk.Thaw();
            }
        });
        return () =>
        {
            pulses.Dispose();
            return pulsing;
        };
    }

    /// <summary>
    /// Replaces a machine by an empty one. The cluster removes the old member, and the new one joins.
    /// </summary>
    public Task ReplaceAsync(int node)
    {
        cluster.Kill(node);
        var data =
            new FileInfo(Directory.GetFiles(cluster.NodeDirectory(node), "identity", SearchOption.AllDirectories)[0]);
        Array.ForEach(data.Directory!.GetDirectories(), folder => folder.Delete(recursive: true));
        Array.ForEach(data.Directory.GetFiles(), file => file.Delete());
        return cluster.StartAsync(node);
    }
}
