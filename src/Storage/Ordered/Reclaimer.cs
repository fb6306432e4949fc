using System.Diagnostics;
using Trefoil.Storage.Files;

namespace Trefoil.Storage.Ordered;

/// <summary>Compacts a store after deletions, so that their space returns to the disk. Any thread.</summary>
/// <remarks>It has a thread of its own, which works a twentieth of the time at most, or half of it while the disk is full.
/// A store that purges rests less if it must, to meet its deadline.</remarks>
internal sealed class Reclaimer : IDisposable
{
    private const int RestPerWork = 19;

    /// <summary>The compactions that run at a time write no more than this before they free their input.</summary>
    private static readonly long LargestCompaction = (RocksOptions.Compactions + 1L) * (512 << 20);

    /// <summary>Deletions that come together share a compaction.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromSeconds(1);

    /// <summary>A purge is due within five minutes. One of them is left for replication and for a slower run.</summary>
    private static readonly TimeSpan PurgeDeadline = TimeSpan.FromMinutes(4);

    private readonly Lock _gate = new();
    private readonly Lock _marking = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly Func<CancellationToken, bool>? _purge;
    private readonly RocksStore _store;
    private readonly DiskRoom _room;
    private readonly Action<long, TimeSpan> _freed;
    private readonly OnDemandThread _thread = new("reclaim", WorkPriority.Background);
    private readonly GarbageRanges _garbage;
    private bool _isWholeWanted;
    private volatile bool _isWanted;
    private volatile bool _isRunning;
    private volatile bool _isHurried;
    private bool _isAllowed = true;
    private bool _wasFull;
    private bool _isDisposed;

    /// <param name="store">It must stay open until this is disposed.</param>
    /// <param name="room">Of its disk.</param>
    /// <param name="freed">Told by how many bytes a compaction has shrunk the store, and how long it took.</param>
    /// <param name="purge">Runs before the plain compaction. It returns false to be run again.</param>
    public Reclaimer(RocksStore store, DiskRoom room, Action<long, TimeSpan> freed, Func<CancellationToken, bool>? purge = null)
    {
        (_store, _room, _freed, _purge) = (store, room, freed, purge);
        _garbage = new(store);
        room.CompactionNeeds += Need;
        room.Measured += FollowRoom;
        if (store.ReclaimMark.IsSet)
        {
            Request();
        }
    }

    /// <summary>Also runs on this thread, while the disk has ample room; null for a store that needs none.</summary>
    public IdleCompaction? WhenIdle { get; init; }

    /// <summary>Deleted data waits for a compaction, or is in one.</summary>
    public bool IsBusy => _isWanted || _isRunning;

    /// <summary>The size of the store when the disk was last measured.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>Something has been deleted from the store.</summary>
    /// <remarks>Once this is disposed, the compaction follows the next start.</remarks>
    public void Request()
    {
        _isWholeWanted = true;
        Mark();
    }

    /// <summary>Compacts only that range, once it has enough garbage. On a full disk, any amount is enough.</summary>
    public void Request(Garbage garbage)
    {
        if (_garbage.Add(_room.Level > DiskLevel.Ample ? garbage with { WorthBytes = Garbage.Everything } : garbage))
        {
            Mark();
        }
    }

    /// <summary>Runs the purge, which knows what to rewrite.</summary>
    public void RequestPurge() => Mark();

    private void Mark()
    {
        lock (_marking)
        {
            _store.ReclaimMark.Set(true);
            Want();
        }
    }

    private void Want()
    {
        lock (_gate)
        {
            if (!_isDisposed)
            {
                _isWanted = true;
                _thread.PostOnce(Run);
            }
        }
    }

    /// <summary>Skips the rest before the compaction that has been requested, if any.</summary>
    public void Hurry() => _isHurried = _isWanted;

    public void Dispose()
    {
        _room.CompactionNeeds -= Need;
        _room.Measured -= FollowRoom;
        lock (_gate)
        {
            Allow(false);
            _isDisposed = true;
        }

        _stopped.Cancel();
        _thread.Drain();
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

    /// <summary>Small deletions and those of older releases leave no mark, so the first shortage compacts everything.</summary>
    private void FollowRoom()
    {
        lock (_gate)
        {
            Allow(!_room.StopsRewrites);
            if (!_isDisposed && _room.Level == DiskLevel.Ample && WhenIdle?.HasPaused() == true)
            {
                _thread.PostOnce(WhenIdle.Run);
            }
        }

        if (_room.Level > DiskLevel.Ample && !_wasFull)
        {
            _wasFull = _isWholeWanted = true;
            Want();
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
        // The last run has served the requests that came before its compaction.
        if (!_isWanted || !Pause())
        {
            return;
        }

        var (began, before) = (Stopwatch.GetTimestamp(), _store.LiveBytes);
        (_isRunning, _isWanted, _isHurried) = (true, false, false);
        var isDone = !_room.StopsRewrites && Work();
        var took = Stopwatch.GetElapsedTime(began);
        _freed(before - _store.LiveBytes, took);
        if (!isDone || _room.StopsRewrites)
        {
            Request();
        }

        Unmark();
        _isRunning = false;
        Rest(took);
    }

    /// <summary>A stop ends a compaction early, so it leaves the mark.</summary>
    private void Unmark()
    {
        lock (_marking)
        {
            bool isDone;
            lock (_gate)
            {
                isDone = !_isWanted && !_isDisposed;
            }

            _store.ReclaimMark.Set(!isDone);
        }
    }

    private bool Work()
    {
        if (_purge?.Invoke(_stopped.Token) == false)
        {
            return false;
        }

        var due = _garbage.TakeDue();
        if (Interlocked.Exchange(ref _isWholeWanted, false))
        {
            _store.Compact();
        }
        else
        {
            due.ForEach(range => _store.Compact(range.From, range.To));
        }

        return true;
    }

    private void Rest(TimeSpan work)
    {
        // A deletion just after the start of one run waits for that run, the rest and the next run.
        var (began, longest) = (Stopwatch.GetTimestamp(), _purge is null ? TimeSpan.MaxValue : PurgeDeadline - (2 * work));
        while (Stopwatch.GetElapsedTime(began) < (_room.Level > DiskLevel.Ample ? work : RestPerWork * work))
        {
            if (_isHurried || Stopwatch.GetElapsedTime(began) >= longest || !Pause())
            {
                return;
            }
        }
    }

    /// <summary>False once it is stopped.</summary>
    private bool Pause() => !_stopped.Token.WaitHandle.WaitOne(Gathering);
}
