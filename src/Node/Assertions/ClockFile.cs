using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Assertions;

/// <summary>The node's hybrid clock, whose bound outlives the process: no reading is given twice, whatever the wall clock does between two starts.</summary>
/// <remarks>
/// A busy node writes the next bound ahead of time, and an idle one before its next reading. The write has its own
/// thread and holds no lock: callers are threads of the pool, which relayed key clients need too.
/// </remarks>
internal sealed class ClockFile : IAsyncDisposable
{
    /// <summary>Longer than it takes by default to notice a hung disk and refuse requests.</summary>
    private const long WriteAheadMs = 3000;

    private readonly Lock _gate = new();
    private readonly IDisk _disk;
    private readonly string _path;
    private readonly TimeProvider _time;
    private readonly HybridClock _clock;
    private readonly Action<IOException> _diskFailed;
    private readonly ClockRules _rules;
    private readonly bool _hasBound;
    private Task _writing = Task.CompletedTask;
    private long _writeAtMs;
    private bool _isStopping;

    private ClockFile(
        IDisk disk, string path, TimeProvider time, HybridClock clock, ClockRules rules, Action<IOException> diskFailed)
    {
        (_disk, _path, _time, _clock, _rules, _diskFailed) = (disk, path, time, clock, rules, diskFailed);
        _hasBound = clock.BoundToPersist > 0;
    }

    /// <summary>Opens the clock of a node's store, and lets the node's status judge its bound.</summary>
    public static ClockFile? Open(NodeContext node, ModelStore store, string path, out string refusal)
    {
        var rules = ClockRules.Of(node, store);
        var file = Open(node.Disk, node.Cluster.Self, node.Time, rules, node.DiskFailed, out refusal, path);
        if (file is not null)
        {
            node.Status.Clock.Bounds[store] = () => file._clock.BoundToPersist;
            if (StoreOrigin.Read(store.DirectoryIn(node.Config.DataDir)) is { } origin)
            {
                file.Observe(origin.Clock);
            }
        }

        return file;
    }

    /// <summary>Reads the bound back; null, and why, if the file is not what was written.</summary>
    /// <param name="disk">The data directory.</param>
    /// <param name="self">Whose readings they are.</param>
    /// <param name="time">The wall clock.</param>
    /// <param name="rules">When readings do not follow it.</param>
    /// <param name="diskFailed">Told when a bound cannot be written; must end the process.</param>
    /// <param name="refusal">Why not.</param>
    /// <param name="path">The file; each leaf that stamps records has one, so that none waits for another's disk writes.</param>
    public static ClockFile? Open(
        IDisk disk, NodeId self, TimeProvider time, ClockRules rules, Action<IOException> diskFailed,
        out string refusal, string path = "hlc")
    {
        refusal = "";
        var bound = 0L;
        switch (AtomicFile.Read(disk, path))
        {
            case AtomicFileResult.Corrupt corrupt:
                refusal = $"{corrupt.Refusal} It only bounds the times that this node has issued: "
                    + "make sure that the wall clock is right, wait 10 s, delete it and start again.";
                return null;
            case AtomicFileResult.Found found:
                var reader = new ByteReader(found.Content.Span);
                bound = (long)reader.UInt64();
                if (reader.Remaining > 0 && !reader.Failed)
                {
                    refusal = UnknownFormat.Refusal($"The file '{path}' has a layout of {found.Content.Length} bytes");
                    return null;
                }

                if (!reader.Ended || bound is < 0 or > HybridTime.MaxPhysicalMs)
                {
                    refusal = $"'{path}' in the data directory is not a valid clock file: remove it only if the wall clock was never set back.";
                    return null;
                }

                break;
        }

        return new ClockFile(disk, path, time, new HybridClock(self, bound), rules, diskFailed);
    }

    /// <summary>The next reading, later than all before. Any thread; may wait for the disk.</summary>
    public HybridTime Read()
    {
        while (true)
        {
            Task writing;
            lock (_gate)
            {
                var wallMs = _rules.IgnoresWall(_hasBound) ? 0 : _time.GetUtcNow().ToUnixTimeMilliseconds();
                wallMs = _rules.FloorMs() is > 0 and var floorMs ? Math.Max(wallMs, floorMs + 1) : wallMs;
                var isRead = _clock.TryRead(wallMs, out var reading);
                if (_writing.IsCompleted && (!isRead || (reading.PhysicalMs >= _writeAtMs && !_isStopping)))
                {
                    var bound = _clock.BoundToPersist;
                    _writeAtMs = bound - WriteAheadMs;
                    _writing = Task.Factory.StartNew(
                        () => Persist(bound), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
                }

                if (isRead)
                {
                    return reading;
                }

                writing = _writing;
            }

            // The pool adds a thread for one that waits for a task, but not for one in a system call.
            writing.GetAwaiter().GetResult();
        }
    }

    /// <summary>Takes in what another node read: all later readings here are above it, unless it is too far ahead of the wall clock. Any thread.</summary>
    public void Observe(HybridTime remote)
    {
        lock (_gate)
        {
            _clock.TryObserve(_time.GetUtcNow().ToUnixTimeMilliseconds(), remote);
        }
    }

    /// <summary>Advances the clock to a time even if that is far ahead. The caller has checked it.</summary>
    public void Follow(HybridTime remote)
    {
        lock (_gate)
        {
            _clock.TryObserve(wallMs: remote.PhysicalMs, remote);
        }
    }

    /// <summary>Afterwards the file is written only while a reader waits for it.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isStopping = true;
        }

        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Persist has reported a failure.
    }

    private void Persist(long bound)
    {
        try
        {
            var writer = new ByteWriter(8);
            writer.UInt64((ulong)bound);
            AtomicFile.Write(_disk, _path, writer.Written);
            lock (_gate)
            {
                _clock.Persisted(bound);
            }
        }
        catch (IOException error)
        {
            _diskFailed(error);
            throw;
        }
    }
}
