using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Upkeep;

/// <summary>Looks for missing files every two seconds, and slowly reads all files to verify their checksums.</summary>
/// <remarks>It has its own thread, because it waits for the disk.</remarks>
internal sealed class Scrubber(NodeContext node) : IDisposable
{
    private const int StepBytes = 1 << 20;

    /// <summary>The pause after a pass is so many times as long as the pass, within the two bounds.</summary>
    private const int RestFactor = 100;

    private static readonly TimeSpan ShortestRest = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestRest = TimeSpan.FromDays(1);
    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly FileDisk _disk = (FileDisk)node.Disk;
    private readonly Dictionary<KeyValueServer, long> _lostSnapshots = []; // with the count of saves at that time
    private Thread _thread = null!;
    private TimeSpan _waited;
    private TimeSpan _nextLook;
    private long _unpacedBytes;

    public static Scrubber Start(NodeContext node)
    {
        var scrubber = new Scrubber(node);
        scrubber._disk.DirectoryMissing = scrubber.RecreateWalFolder;
        scrubber._thread = new(scrubber.Run) { IsBackground = true, Name = "scrub" };
        scrubber._thread.StartAs(WorkPriority.Background);
        return scrubber;
    }

    public void Dispose()
    {
        _disk.DirectoryMissing = null;
        _stop.Cancel();
        _thread.Join();
        _stop.Dispose();
    }

    private static ModelStore StoreOf(KeyValueServer member) =>
        ModelStore.Keys with { Hosted = member.Cluster is HostedClusterSource hosted ? hosted.Self : default };

    private static bool IsSegment(string path) => WalSegment.TryParse(Path.GetFileName(path), out _);

    private static string FolderOf(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    /// <summary>Files come and go while they are read, and a busy node may lack descriptors or memory.</summary>
    /// <returns>The problem that the work has found, or an I/O error.</returns>
    private static string? Attempt(Func<string?> work)
    {
        const int inputOutputError = 5; // EIO
        try
        {
            return work();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OutOfMemoryException)
        {
            var isDamage = error is OrderedStoreFailure { IsCorruption: true } or { HResult: inputOutputError }
                or UnauthorizedAccessException;
            return isDamage ? error.Message : null;
        }
    }

    private void Run()
    {
        try
        {
            for (var rest = ShortestRest; ;)
            {
                Wait(rest);
                var began = _waited;
                Attempt(Pass);
                var took = _waited - began;
                rest = TimeSpan.FromTicks(Math.Clamp(RestFactor * took.Ticks, ShortestRest.Ticks, LongestRest.Ticks));
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    private string? Pass()
    {
        var disk = new PacedDisk(node.Config.DataDir, Pace);
        foreach (var path in node.Probes.AllKeys.Select(member => StoreOf(member).Root + SnapshotFiles.Current))
        {
            Report(path, Attempt(() => CheckSnapshot(disk, path)));
        }

        foreach (var folder in _disk.Expected.All().Where(IsSegment).Select(FolderOf).Distinct())
        {
            // A group that was being written looks damaged once, but not twice.
            string? Replay() => new WalReplay(disk, folder, static (_, _, _) => { }).Run();
            Report($"{folder}/", Attempt(Replay) is { } problem && Attempt(Replay) == problem ? problem : null);
        }

        foreach (var (_, rocks) in node.Status.Damage.Watched)
        {
            // The store reports its corruption itself.
            if (Attempt(() => ReadAll(rocks)) is { } problem)
            {
                NodeLog.StoreDamaged(node.Log, problem);
            }
        }

        return null;
    }

    private string? ReadAll(RocksStore rocks)
    {
        for (byte[]? next = []; next is not null; Pace(next is null ? 0 : StepBytes))
        {
            next = rocks.Verify(next, StepBytes);
        }

        return null;
    }

    private string? CheckSnapshot(PacedDisk disk, string path)
    {
        var fullPath = Path.Combine(node.Config.DataDir, path);
        var written = File.GetLastWriteTimeUtc(fullPath);
        using var file = disk.Open(path, create: false);
        var isFine = SnapshotFiles.IsIntact(file) || File.GetLastWriteTimeUtc(fullPath) != written;
        return isFine ? null : $"The file '{path}' does not match its checksum.";
    }

    private void Pace(long bytes)
    {
        for (_unpacedBytes += bytes; _unpacedBytes >= StepBytes; _unpacedBytes -= StepBytes)
        {
            Wait(StepPause);
        }
    }

    private void Wait(TimeSpan duration)
    {
        var step = duration < LookInterval ? duration : LookInterval;
        for (var end = _waited + duration; _waited < end; _waited += step)
        {
            _stop.Token.WaitHandle.WaitOne(step);
            _stop.Token.ThrowIfCancellationRequested();
            if (_waited >= _nextLook)
            {
                _nextLook = _waited + LookInterval;
                Attempt(LookForMissing);
            }
        }
    }

    private string? LookForMissing()
    {
        var missing = _disk.Expected.TakeMissing();
        node.Status.Damage.IsIdentityLost = node.Kind.IsIdentityLost();
        var tables = node.Status.Damage.Watched.SelectMany(
            store => store.Value.MissingFiles(), (store, name) => $"db/{store.Key.Folder}/{name}");
        var needed = missing.Where(
            path => IsSegment(path) || path.EndsWith(SnapshotFiles.Current, StringComparison.Ordinal));
        foreach (var path in needed.Concat(tables).Where(path => Report(path, $"The file '{path}' is missing.")).ToList())
        {
            // Otherwise the next new file there would stop the process, with the data that it still has in memory.
            node.Disk.CreateDirectory(FolderOf(path));
        }

        ReplaceSnapshots();
        node.Probes.AllKeys.ToList().ForEach(member => member.Storage!.Discarded.Refresh());
        return null;
    }

    /// <summary>For a WAL that needs its deleted folder before the next look. It runs on that WAL's thread.</summary>
    private void RecreateWalFolder(string folder)
    {
        var isOfWal = folder.Split('/').Contains("wal");
        if (isOfWal && Report($"{folder}/", $"The directory '{folder}' is missing."))
        {
            node.Disk.CreateDirectory(folder);
        }
    }

    /// <summary>The keys are in memory, so a snapshot is written anew without any peer.</summary>
    private void ReplaceSnapshots()
    {
        foreach (var (member, saves) in _lostSnapshots)
        {
            var snapshots = member.Storage!.Snapshots;
            if (snapshots.Saves > saves || !node.Probes.AllKeys.Contains(member))
            {
                _lostSnapshots.Remove(member);
            }
            else if (snapshots.FailuresInRow > 0 && _lostSnapshots.Remove(member))
            {
                node.Status.Damage.Report(StoreOf(member));
            }
            else
            {
                snapshots.TryStart(isRewrite: true, out _);
            }
        }
    }

    /// <summary>Returns false if there is no problem, or the node does not need that file.</summary>
    private bool Report(string path, string? problem)
    {
        var (damage, members) = (node.Status.Damage, node.Probes.AllKeys.Where(member => member.Storage!.Log.IsWritten));
        var saver = members.FirstOrDefault(member => path == StoreOf(member).Root + SnapshotFiles.Current);
        var store = members.Select(StoreOf).Concat(damage.Watched.Keys).FirstOrDefault(each => each.Owns(path));
        var log = SideLog.All.FirstOrDefault(each => path.StartsWith(each.Folder, StringComparison.Ordinal));
        if (problem is null || (store is null && log is null))
        {
            return false;
        }

        var isNews = saver is not null ? _lostSnapshots.TryAdd(saver, saver.Storage!.Snapshots.Saves)
            : store is not null ? damage.Report(store)
            : damage.Report(log!);
        if (isNews)
        {
            NodeLog.StoreDamaged(node.Log, saver is null ? problem : $"{problem} A new snapshot replaces it.");
        }

        return true;
    }
}
