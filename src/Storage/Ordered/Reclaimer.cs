using System.Diagnostics;

namespace Trefoil.Storage.Ordered;

/// <summary>Compacts a store after deletions, so that their space returns to the disk. Any thread.</summary>
/// <remarks>It has a thread of its own, which works a twentieth of the time at most, or half of it while the disk is full.</remarks>
internal sealed class Reclaimer : IDisposable
{
    /// <summary>No compaction writes more than this before it frees its input.</summary>
    private const long LargestCompaction = 1L << 30;

    private const int RestPerWork = 19;

    /// <summary>Deletions that come together share a compaction.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _requested = new(0);
    private readonly ManualResetEventSlim _stopped = new(false, spinCount: 0);
    private readonly RocksStore _store;
    private readonly DiskRoom _room;
    private readonly Action<long, TimeSpan> _freed;
    private readonly Thread _thread;
    private volatile bool _isWanted;
    private volatile bool _isRunning;
    private bool _isAllowed = true;
    private bool _wasFull;
    private bool _isDisposed;

    /// <param name="store">It must stay open until this is disposed.</param>
    /// <param name="room">Of its disk.</param>
    /// <param name="freed">Told by how many bytes a compaction has shrunk the store, and how long it took.</param>
    public Reclaimer(RocksStore store, DiskRoom room, Action<long, TimeSpan> freed)
    {
        (_store, _room, _freed) = (store, room, freed);
        room.CompactionNeeds += Need;
        room.Measured += FollowRoom;
        _thread = new Thread(Run) { IsBackground = true, Name = "reclaim" };
        _thread.Start();
    }

    /// <summary>Deleted data waits for a compaction, or is in one.</summary>
    public bool IsBusy => _isWanted || _isRunning;

    /// <summary>The size of the store when the disk was last measured.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>Something has been deleted from the store.</summary>
    public void Request()
    {
        lock (_gate)
        {
            if (!_isWanted && !_isDisposed)
            {
                _isWanted = true;
                _requested.Release();
            }
        }
    }

    public void Dispose()
    {
        _room.CompactionNeeds -= Need;
        _room.Measured -= FollowRoom;
        lock (_gate)
        {
            Allow(false);
            _isDisposed = true;
        }

        _stopped.Set();
        _requested.Release();
        _thread.Join();
        _requested.Dispose();
        _stopped.Dispose();
    }

    /// <summary>What a running compaction has written is no longer free, and no longer needed.</summary>
    private long Need()
    {
        lock (_gate)
        {
            var live = LiveBytes = _isDisposed ? 0 : _store.LiveBytes;
            var written = live > 0 && _room.IsTight ? Math.Max(0, TableBytes() - live) : 0;
            return Math.Max(0, Math.Min(live, LargestCompaction) - written);
        }
    }

    private long TableBytes()
    {
        try
        {
            return _store.TableBytes();
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Deletions from before the start are unknown, so the first shortage asks for a compaction too.</summary>
    private void FollowRoom()
    {
        lock (_gate)
        {
            Allow(!_room.StopsRewrites);
        }

        if (_room.Level > DiskLevel.Ample && !_wasFull)
        {
            _wasFull = true;
            Request();
        }
    }

    private void Allow(bool isAllowed)
    {
        if (!_isDisposed && isAllowed != _isAllowed)
        {
            _isAllowed = isAllowed;
            _store.AllowCompact(isAllowed);
        }
    }

    private void Run()
    {
        for (_requested.Wait(); !_stopped.Wait(Gathering); _requested.Wait())
        {
            var (began, before) = (Stopwatch.GetTimestamp(), _store.LiveBytes);
            (_isRunning, _isWanted) = (true, false);
            _store.Compact();
            var took = Stopwatch.GetElapsedTime(began);
            _freed(before - _store.LiveBytes, took);
            if (_room.StopsRewrites)
            {
                Request();
            }

            _isRunning = false;
            Rest(took);
        }
    }

    private void Rest(TimeSpan work)
    {
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < (_room.Level > DiskLevel.Ample ? work : RestPerWork * work))
        {
            if (_stopped.Wait(Gathering))
            {
                return;
            }
        }
    }
}
