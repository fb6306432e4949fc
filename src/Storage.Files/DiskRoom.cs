namespace Trefoil.Storage.Files;

/// <summary>How full a disk is, by what it refuses. Each level also refuses what those before it do.</summary>
internal enum DiskLevel
{
    Ample,

    /// <summary>New claims and points of clients, unless enough other owners have room.</summary>
    NoRangeWrites,

    /// <summary>Claims and points from other nodes too.</summary>
    NoRangeCopies,

    /// <summary>Commands that add to the keys.</summary>
    NoKeyWrites,

    /// <summary>A primary's records, while its shard can do without this replica.</summary>
    NoKeyCopies,

    /// <summary>Deletions of keys too. What is left is for Raft.</summary>
    Exhausted,
}

/// <summary>Divides the free space of a node's disk among its writers. One thread measures, any thread asks.</summary>
/// <remarks>Deleting frees nothing until a snapshot or a compaction has been written, so their room is kept free too.</remarks>
internal sealed class DiskRoom
{
    /// <summary>More than one command writes, and than all writers do between two measurements.</summary>
    private const long Plenty = 2L << 30;

    private volatile DiskLevel _level;
    private volatile bool _isTight;
    private long _forKeys = long.MaxValue;
    private long _written;
    private long _rewritesStopAt = long.MaxValue; // a value of _written
    private long _spare = long.MaxValue;

    /// <summary>Each handler returns the bytes that the next snapshot of its keys has yet to write.</summary>
    public event Func<long>? SnapshotNeeds;

    /// <summary>Each handler returns the bytes that a compaction of its store has yet to write, at most.</summary>
    public event Func<long>? CompactionNeeds;

    /// <summary>Raised after each measurement, on its thread.</summary>
    public event Action? Measured;

    public DiskLevel Level => _level;

    /// <summary>The disk could fill before the next measurement, so writers of keys must ask.</summary>
    public bool IsTight => _isTight;

    /// <summary>Snapshots and compactions give up, and thereby free what they have written.</summary>
    public bool StopsRewrites => ForRewrites < 0;

    /// <summary>The bytes that can be written before anything is refused; negative after that.</summary>
    public long Spare => Interlocked.Read(ref _spare);

    /// <summary>The bytes that can be written before <see cref="StopsRewrites"/>.</summary>
    public long ForRewrites => Interlocked.Read(ref _rewritesStopAt) - Written;

    /// <summary>All bytes that writers have counted. The next measurement can come too late for a fast one.</summary>
    public long Written => Interlocked.Read(ref _written);

    /// <summary>The bytes that <see cref="WalHold"/>s may take before the disk is tight. Measuring thread only.</summary>
    public long ForHolds { get; private set; } = long.MaxValue;

    /// <summary><paramref name="held"/> bytes count as free: the caller cuts them to <see cref="ForHolds"/>.</summary>
    /// <remarks><paramref name="written"/> is <see cref="Written"/> from before the disk was asked.</remarks>
    public void Measure(long free, long reserve, long held = 0, long? written = null)
    {
        free += held;
        var (snapshots, compactions) = (Sum(SnapshotNeeds), Sum(CompactionNeeds));
        long[] floors =
        [
            (2 * reserve) + snapshots + compactions,
            (3 * reserve / 2) + snapshots + compactions,
            reserve + snapshots,
            (reserve / 2) + snapshots,
            reserve / 8,
        ];

        // A level ends only somewhat above its floor, so that it does not come and go with every write.
        _level = (DiskLevel)Math.Clamp((int)_level, LevelAt(free), LevelAt(free - (reserve / 8)));
        ForHolds = free - floors[0] - Plenty;
        _isTight = ForHolds < held;
        Interlocked.Exchange(ref _rewritesStopAt, (written ?? Written) + free - (reserve / 4));
        Interlocked.Exchange(ref _spare, free - floors[0]);
        Interlocked.Exchange(ref _forKeys, free - reserve - snapshots);
        Measured?.Invoke();

        int LevelAt(long bytes) => floors.Count(floor => bytes < floor);
    }

    /// <summary>Counts a command's bytes as written until the next measurement. False if they do not fit.</summary>
    public bool TryTakeForKeys(long bytes)
    {
        if (_level >= DiskLevel.NoKeyWrites || Interlocked.Read(ref _forKeys) < bytes)
        {
            return false;
        }

        Interlocked.Add(ref _forKeys, -bytes);
        Interlocked.Add(ref _written, bytes);
        return true;
    }

    /// <summary>Writes a part of a snapshot, and counts it.</summary>
    /// <exception cref="IOException">It is longer than <see cref="ForRewrites"/>, or the write has failed.</exception>
    public void Rewrite(IDiskFile file, long offset, ReadOnlySpan<byte> part)
    {
        if (part.Length > ForRewrites)
        {
            throw new IOException("the disk is full");
        }

        file.Write(offset, part);
        Interlocked.Add(ref _written, part.Length);
    }

    private static long Sum(Func<long>? needs)
    {
        var sum = 0L;
        foreach (var need in Delegate.EnumerateInvocationList(needs))
        {
            sum += need();
        }

        return sum;
    }
}
