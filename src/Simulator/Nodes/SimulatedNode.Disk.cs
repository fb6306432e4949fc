using Trefoil.ControlPlane;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Nodes;

/// <summary>Disk faults and the process's reaction to them.</summary>
internal sealed partial class SimulatedNode
{
    private const int FlipAttempts = 8;

    /// <summary>The maximum sync time while the disk is slow; zero for normal speed.</summary>
    public TimeSpan SlowSync { get; set; }

    /// <summary>True if bits were flipped on the disk and no process has started cleanly on it since.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Makes one of the next disk calls fail, which kills the process.</summary>
    public void FailDisk(int call)
    {
        if (_world.Options.Points && _random.Chance(0.3))
        {
            Points.Disk.FailAt(call);
        }
        else if (_world.Options.Ranges && _random.Chance(0.3))
        {
            Claims.Disk.FailAt(call);
        }
        else if (_world.Options.Shards && _random.Chance(0.5))
        {
            Members.All[Members.All.Count == 1 ? 0 : _random.Below(Members.All.Count)].Keys.Disk.FailAt(call);
        }
        else
        {
            _disk.FailAt(call);
        }
    }

    /// <summary>Makes the disk full, or with false frees it again.</summary>
    public void FillDisk(bool isFull)
    {
        _disk.IsFull = isFull;
        Points.Disk.IsFull = isFull;
        Claims.Disk.IsFull = isFull;
        foreach (var member in Members.All)
        {
            member.Keys.Disk.IsFull = isFull;
        }
    }

    public TimeSpan SyncTime()
    {
        var most = _world.Faults.Current.MaxSync;
        return Hang.Left + _random.Between(TimeSpan.Zero, SlowSync > most ? SlowSync : most);
    }

    /// <summary>Flips a bit in a file while the process is down; false if no bit is eligible.</summary>
    /// <remarks>Skips bits in a log's tail where the flip would look like a torn write. No later header marks them as
    /// durable, so no process can detect the damage, and data that only this node held may be lost (correctness.md, 4).
    /// Every other flip must be detected or harmless.</remarks>
    public bool FlipBit()
    {
        var isClaims = _world.Options.Ranges && _random.Chance(0.8);
        var isKeys = !isClaims && _world.Options.Shards && _random.Chance(0.6);
        var (disk, torn) = isClaims ? (Claims.Disk, TornClaims) : isKeys ? (Keys.Disk, TornKeys) : (_disk, (Func<MemoryDisk, long>)TornControl);
        var files = disk.DurableFiles().Where(file => file.Length > 0).ToList();
        for (var attempt = 0; files.Count > 0 && attempt < FlipAttempts; attempt++)
        {
            var (path, length) = files[_random.Below(files.Count)];
            var bit = (_random.Below((int)length) * 8L) + _random.Below(8);
            var (sound, damaged) = (disk.Clone(), disk.Clone());
            damaged.FlipBit(path, bit);
            if (torn(damaged) <= torn(sound))
            {
                disk.FlipBit(path, bit);
                IsDamaged = true;
                _world.Note("flip", Index, -1, (ulong)bit, $"bit {bit} of {path}");
                return true;
            }
        }

        return false;
    }

    /// <summary>The exception for an unusable disk: an oracle violation unless damage was injected.</summary>
    public Exception Refused(string refusal) =>
        IsDamaged ? new DamageFound(refusal) : new OracleViolation($"n{Index} cannot be started: {refusal}");

    /// <summary>Checks that no file is used after a failed sync.</summary>
    public void CheckSyncs()
    {
        if (_disk.UsesAfterFailedSync + Members.All.Sum(member => member.Keys.Disk.UsesAfterFailedSync)
            + Claims.Disk.UsesAfterFailedSync + Points.Disk.UsesAfterFailedSync > 0)
        {
            throw new OracleViolation($"n{Index} went on writing to a file after a sync of it had failed");
        }
    }

    /// <summary>Bytes that recovery would treat as a torn tail; 0 if it would refuse to start.</summary>
    private static long TornControl(MemoryDisk disk) =>
        ControlStore.Open(disk, Simulation.ClusterName, new Prng(1)) is ControlOpenResult.Opened(var store, var restore) ? Closed(store, restore.Log?.TornBytes ?? 0) : 0;

    private static long TornKeys(MemoryDisk disk) => TornLog(disk, KeyStorageOptions.LogDirectory);

    private static long TornClaims(MemoryDisk disk) =>
        disk.DurableFiles().Select(file => Path.GetDirectoryName(file.Path)!).Distinct().Sum(directory => TornLog(disk, directory));

    private static long TornLog(MemoryDisk disk, string directory) =>
        Wal.Open(disk, directory, new WalOptions { RollsByItself = false }, static (_, _, _) => { }) is WalOpenResult.Opened(var log, var found)
            ? Closed(log, found.TornBytes) : 0;

    private static long Closed(IDisposable store, long torn)
    {
        store.Dispose();
        return torn;
    }

    private sealed class DamageFound(string refusal) : Exception(refusal);
}
