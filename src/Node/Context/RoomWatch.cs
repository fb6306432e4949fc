using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Trefoil.Admin.Snapshots;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Backup;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Context;

/// <summary>Measures the free space of the data directory, and tells the log and the cluster when it runs out.</summary>
/// <remarks>It has its own thread, because asking a hung disk can block.</remarks>
internal sealed class RoomWatch(IClusterSource cluster, NodeConfig config, TimeProvider time)
{
    private const long LargestDefaultReserve = 256 << 20;
    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Usually = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WhenTight = TimeSpan.FromMilliseconds(50);

    private volatile Marked? _marked;
    private volatile string? _problem;
    private string? _published;
    private DiskLevel _logged;
    private long? _warnedAt;

    public DiskRoom Disk { get; } = new();

    public ArchiveHolds Holds { get; } = new(config.ArchiveWalSize, time);

    public ConcurrentDictionary<ModelStore, Reclaimer> Reclaimers { get; } = [];

    /// <summary>The size of the stores of claims and points at the last measurement.</summary>
    public long RangeBytes => Reclaimers.Sum(store => store.Value.LiveBytes);

    /// <summary>A sentence that says what the disk refuses; null while it has room.</summary>
    public string? Problem => _problem;

    /// <summary>Puts this node's mark into the topology. An empty one removes it.</summary>
    public Action<string>? Publish { get; set; }

    /// <summary>The free and total bytes of the data directory's file system; null if unavailable.</summary>
    public (long Free, long Size)? Read() => DiskSpace.Of(config.DataDir);

    /// <summary>Whether a node has no room for new claims and points. Without marks, all count as this one does.</summary>
    public bool LacksRoom(NodeId node)
    {
        var (topology, known) = (cluster.Topology, _marked);
        if (known is null || !ReferenceEquals(known.Topology, topology))
        {
            var full = topology.Machines.Select(machine => machine.Id).Where(id => topology.FullnessOf(id) > 0);
            _marked = known = new Marked(topology, cluster.MarksDisks ? [.. full] : null);
        }

        return node == cluster.Self || known.Full is null ? Disk.Level > DiskLevel.Ample : known.Full.Contains(node);
    }

    /// <summary>Measures once, and then until the returned action is called.</summary>
    public Action Start(ILogger log)
    {
        var stopped = new TaskCompletionSource();
        Measure(log);
        var thread = new Thread(Run) { IsBackground = true, Name = "disk-room" };
        thread.StartAs(WorkPriority.Critical);
        return () =>
        {
            stopped.SetResult();
            thread.Join();
        };

        void Run()
        {
            while (!stopped.Task.Wait(Disk.IsTight ? WhenTight : Usually))
            {
                Measure(log);
            }
        }
    }

    private static string Refused(DiskLevel level) => level switch
    {
        DiskLevel.NoRangeWrites or DiskLevel.NoRangeCopies => "new claims and points",
        DiskLevel.NoKeyWrites or DiskLevel.NoKeyCopies => "new keys, claims and points",
        _ => "any write",
    };

    private void Measure(ILogger log)
    {
        var written = Disk.Written;

        // A file system that reports no size does not count its space.
        if (Read() is not (var free, > 0 and var size))
        {
            TrimHolds(log, long.MaxValue);
            return;
        }

        var reserve = config.DiskReserve > 0 ? config.DiskReserve : Math.Min(size / 8, LargestDefaultReserve);
        var held = Holds.Bytes;
        Disk.Measure(free, reserve, held, written);
        free += held;
        TrimHolds(log, Disk.ForHolds);
        var level = Disk.Level;
        _problem = level == DiskLevel.Ample ? null
            : $"the disk has no room for {Refused(level)}: {Say.Bytes(free)} are free, and the reserve, snapshots and "
                + $"compactions need {Say.Bytes(free - Disk.Spare)}";
        if (level != _logged && _problem is { } problem)
        {
            NodeLog.DiskFull(log, problem);
        }
        else if (level != _logged)
        {
            NodeLog.DiskHasRoom(log);
        }

        _logged = level;
        var mark = !cluster.MarksDisks || level == DiskLevel.Ample ? ""
            : level < DiskLevel.NoKeyWrites ? FullDisks.Ranges : FullDisks.Keys;
        if (mark != _published && Publish is { } publish)
        {
            publish(_published = mark);
        }
    }

    private void TrimHolds(ILogger log, long room)
    {
        var mayWarn = _warnedAt is not { } at || time.GetElapsedTime(at) >= BetweenWarnings;
        try
        {
            if (Holds.Trim(room) && mayWarn)
            {
                _warnedAt = time.GetTimestamp();
                NodeLog.HoldGaveWay(log, room < Holds.Budget ? "free some disk space" : "raise archive_wal_size");
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The next measurement tries again. A disk that has failed stops the node at the next write of a WAL.
            if (mayWarn)
            {
                _warnedAt = time.GetTimestamp();
                NodeLog.HoldStuck(log, error.Message);
            }
        }
    }

    private sealed record Marked(Topology Topology, HashSet<NodeId>? Full);
}
