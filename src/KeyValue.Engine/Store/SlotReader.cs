using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Reads a slot as of one LSN, in slices, releasing the slot's lock between them.</summary>
/// <remarks>One thread at a time calls <see cref="Read"/> and <see cref="Dispose"/>, which take the lock. The other
/// members are for <see cref="SlotReaders"/>, which already holds it. Every key is delivered once, including expired
/// ones, in no particular order.</remarks>
internal sealed class SlotReader : IDisposable
{
    /// <summary>Bounds the chain of guests, and so the recursion. After more moves, the reader keeps the value.</summary>
    private const int MostMoves = 8;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);

    private readonly SlotTable _table;
    private readonly SliceLimits _limits;
    private readonly IndexCursor _cursor = new();

    /// <summary>Keys ahead of the cursor that were written since the start, and still exist.</summary>
    private readonly ByteSet _written = new();

    /// <summary>Small values as they were before they were written.</summary>
    private readonly Queue<Entry> _copies = [];

    /// <summary>Large values that were reached or written. The first is the one being read.</summary>
    private readonly Queue<ValueWalk> _walks = [];

    /// <summary>The walks whose values are still in the slot, by their present key.</summary>
    private readonly Dictionary<byte[], ValueWalk> _following = new(ByteComparer.Instance);

    /// <summary>The walks whose values have moved to other tables, and the readers that continue them there.</summary>
    private readonly Dictionary<ValueWalk, SlotReader> _guests = [];

    /// <summary>How often a guest's value has moved; 0 for the reader of a slot.</summary>
    private readonly int _moves;

    private (HashIndex Keys, Retained Memory)? _flushed;
    private int _keysLeft;
    private bool _isWithinValue;
    private (long Uses, long Contentions)? _lastSlice;

    /// <summary>Starts at the slot's present state. The caller may hold its lock.</summary>
    public SlotReader(SlotTable table)
    {
        (_table, _limits) = (table, table.SliceLimits);
        lock (table)
        {
            (Lsn, Count) = (table.LastLsn, table.Count);
            _keysLeft = Count;
            if (Count > 0)
            {
                (table.Readers ??= new SlotReaders()).Add(this);
            }
        }
    }

    /// <summary>A guest: it delivers only the rest of one value, under the lock of that value's new table.</summary>
    private SlotReader(SlotReader owner, ValueWalk walk, SlotTable table, byte[] key)
    {
        (_table, _limits, _moves, _keysLeft) = (table, owner._limits, owner._moves + 1, 1);
        _isWithinValue = owner._isWithinValue && owner._walks.Peek() == walk;
        _walks.Enqueue(walk);
        Follow(walk, key);
        (table.Readers ??= new SlotReaders()).Add(this);
    }

    /// <summary>LSN of the slot's newest record that this read includes.</summary>
    public ulong Lsn { get; }

    /// <summary>Number of keys that the reader delivers.</summary>
    public int Count { get; }

    public bool MayFollowMove => _moves < MostMoves;

    /// <summary>The guest that must deliver next, if the walk that is due has one.</summary>
    private SlotReader? DueGuest => _walks.TryPeek(out var walk) ? _guests.GetValueOrDefault(walk) : null;

    private long Uses => _table.Hits + _table.Misses + (long)_table.LastLsn;

    private HashIndex Keys => _flushed?.Keys ?? _table.Index;

    /// <summary>Gives the sink the next slice. Returns whether there is more.</summary>
    public bool Read(ISlotSink sink)
    {
        if (_keysLeft == 0)
        {
            return false;
        }

        SlotReader? guest;
        var contentions = Monitor.LockContentionCount;
        lock (_table)
        {
            LetOthersIn(contentions);
            for (long work = _limits.Work; work > 0 && _keysLeft > 0 && DueGuest is null;)
            {
                work -= Step(sink, work);
            }

            guest = DueGuest;
            LeaveIfDone();
        }

        // Only commands may hold two tables.
        if (guest?.Read(sink) == false)
        {
            guest.Dispose();
            lock (_table)
            {
                _guests.Remove(_walks.Dequeue());
                (_isWithinValue, _keysLeft) = (false, _keysLeft - 1);
                LeaveIfDone();
            }
        }

        return _keysLeft > 0;
    }

    public void Dispose()
    {
        lock (_table)
        {
            _table.Readers?.Remove(this, _table);
        }

        // No other thread can reach these now, so the lock is not needed.
        _keysLeft = 0;
        _written.Dispose();
        while (_copies.TryDequeue(out var copy))
        {
            Garbage.Retire(copy);
        }

        while (_walks.TryDequeue(out var walk))
        {
            (_guests.Remove(walk, out var guest) ? guest : (IDisposable)walk).Dispose();
        }

        _flushed?.Memory.Release();
        _flushed = null;
    }

    /// <summary>The key, which need not exist, is about to change. Returns its walk, if it has one.</summary>
    public ValueWalk? Changing(ReadOnlySpan<byte> key)
    {
        var isGuest = _moves > 0;
        if (!isGuest && !_cursor.HasPassed(key) && _written.Add(key) && Keys.Find(key) is { Found: true } found
            && !TryWalk(found.Entry))
        {
            var copy = KeyedValue.Copy(found.Entry, key);
            copy.Clock = found.Entry.Clock;
            _copies.Enqueue(copy);
        }

        return WalkOf(key);
    }

    public ValueWalk? WalkOf(ReadOnlySpan<byte> key) =>
        _following.Count > 0 && Following.TryGetValue(key, out var walk) ? walk : null;

    public void Removed(ReadOnlySpan<byte> key) => _written.Remove(key);

    /// <summary>The key is losing its value. Returns the value's walk, if it has one.</summary>
    public ValueWalk? Unfollow(ReadOnlySpan<byte> key) =>
        _following.Count > 0 && Following.Remove(key, out _, out var walk) ? walk : null;

    public void Follow(ValueWalk walk, byte[] key) => _following.Add(walk.Key = key, walk);

    /// <summary>The walk's value is now in another table. The caller holds both locks.</summary>
    public void FollowMove(ValueWalk walk, SlotTable table, byte[] key) =>
        _guests.Add(walk, new SlotReader(this, walk, table, key));

    /// <summary>All keys have moved from the slot to <paramref name="keys"/>, where nothing changes them.</summary>
    public void Flushed(HashIndex keys, Retained memory) => _flushed = (keys, memory.Hold());

    private Dictionary<byte[], ValueWalk>.AlternateLookup<ReadOnlySpan<byte>> Following =>
        _following.GetAlternateLookup<ReadOnlySpan<byte>>();

    private void LeaveIfDone()
    {
        if (_keysLeft == 0)
        {
            _table.Readers?.Remove(this, _table);
        }
    }

    /// <summary>Monitors are unfair: a thread that re-enters at once overtakes the thread it just woke. So the reader
    /// stays off the lock for a while if the slot is in use or any lock was contended.</summary>
    private void LetOthersIn(long contentions)
    {
        if (_limits.Pauses && _lastSlice is { } last && last != (Uses, contentions))
        {
            Monitor.Wait(_table, Pause);
        }

        _lastSlice = (Uses, contentions);
    }

    /// <summary>Delivers saved values first, which frees them.</summary>
    private long Step(ISlotSink sink, long work)
    {
        if (!_isWithinValue && _copies.TryDequeue(out var copy))
        {
            var done = Write(copy, sink);
            Garbage.Retire(copy);
            return done;
        }

        return _walks.TryPeek(out var walk) ? Continue(walk, sink, work) : Advance(sink, work);
    }

    private long Advance(ISlotSink sink, long work)
    {
        var done = (long)SliceLimits.ItemWork;
        foreach (var entry in _cursor.Next(Keys, work / 3))
        {
            done += _written.Remove(entry.Key) || TryWalk(entry) ? SliceLimits.ItemWork : Write(entry, sink);
        }

        return done;
    }

    private long Write(Entry small, ISlotSink sink)
    {
        sink.Write(new KeyEntry(small));
        _keysLeft--;

        // A collection is encoded element by element.
        return SliceLimits.ItemWork + (KeyedValue.BytesOf(small) * (small.Type == EntryType.String ? 1 : 3));
    }

    private bool TryWalk(Entry entry)
    {
        if (ValueWalk.Of(new KeyEntry(entry), _limits.LargeBytes) is not { } walk)
        {
            return false;
        }

        _walks.Enqueue(walk);
        Follow(walk, walk.Key);
        return true;
    }

    private long Continue(ValueWalk walk, ISlotSink sink, long work)
    {
        if (!_isWithinValue)
        {
            sink.Begin(walk.Head);
        }

        var done = walk.Read(walk.Removed ?? new KeyEntry(Keys.Find(walk.Key).Entry), sink, work);
        _isWithinValue = walk.Left > 0;
        if (!_isWithinValue)
        {
            sink.End(walk.Head);
            if (walk.Removed is null)
            {
                Unfollow(walk.Key);
            }

            _walks.Dequeue().Dispose();
            _keysLeft--;
        }

        return done;
    }
}
