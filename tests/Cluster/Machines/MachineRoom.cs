using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Three <c>trefoil start</c> nodes, each on its own disk, and a ledger of what they acknowledged.</summary>
internal sealed class MachineRoom : IAsyncDisposable
{
    private readonly Dictionary<SeededNode, LoopDisk> _disks = [];

    private MachineRoom(string[] flags) => Nodes = new SeededNodes("start", 3, seeds: 3, flags);

    public SeededNodes Nodes { get; }

    public Ledger Ledger { get; private set; } = null!;

    public static Task<MachineRoom> OpenAsync(string ack, params string[] flags) =>
        OpenAsync(LoopDisk.UsualBytes, ack, flags);

    public static async Task<MachineRoom> OpenAsync(long diskBytes, string ack, params string[] flags)
    {
        var room = new MachineRoom([.. AckModes.Flags(ack), .. flags]);
        try
        {
            foreach (var node in room.Nodes.All)
            {
                room._disks[node] = await LoopDisk.CreateAsync(node.Data, diskBytes);
            }

            await LoopDisk.RemoveAbandonedAsync();
            room.Ledger = await Health.FoundAsync(room.Nodes, room.Nodes.All);
            return room;
        }
        catch
        {
            await room.DisposeAsync();
            throw;
        }
    }

    /// <summary>A thread that still ran would see its disk fail, which a machine without power does not.</summary>
    public static Task AwaitStoppedAsync(int pid) =>
        Eventually.See("SIGSTOP", "no running thread", () => Task.FromResult(IsStopped(pid)), isSo => isSo, Deadline);

    public LoopDisk DiskOf(SeededNode node) => _disks[node];

    /// <summary>The nodes end at one instant, and their disks keep only what was synced. They stay down.</summary>
    public async Task CutPowerAsync(params IReadOnlyList<SeededNode> victims)
    {
        (await Tool.RunAsync("bash", "-c", $"kill -STOP {string.Join(' ', victims.Select(node => node.Pid))}")).Ok();
        foreach (var node in victims)
        {
            Assert.False(node.HasExited, $"{node.Port} ended by itself: {node.Log}");
            await AwaitStoppedAsync(node.Pid);
            _disks[node].CutPower();
        }

        foreach (var node in victims)
        {
            node.Dispose();
        }

        await Task.WhenAll(victims.Select(node => _disks[node].RemountAsync()));
    }

    /// <summary>Kills the node, and gives it an empty disk. It stays down.</summary>
    public async Task LoseDiskAsync(SeededNode node)
    {
        node.Dispose();
        _disks.Remove(node, out var lost);
        await lost!.DisposeAsync();
        _disks[node] = await LoopDisk.CreateAsync(node.Data, LoopDisk.UsualBytes);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (node, disk) in _disks)
        {
            disk.Thaw();
            node.Dispose();
        }

        await Task.WhenAll(_disks.Values.Select(disk => disk.DisposeAsync().AsTask()));
        Nodes.Dispose();
    }

    private static bool IsStopped(int pid)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{pid}/task").All(thread =>
                File.ReadAllText($"{thread}/status").Contains("State:\tT", StringComparison.Ordinal));
        }
        catch (IOException)
        {
            return false; // A thread was ending.
        }
    }
}
