using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Keeps an ordered store and its <see cref="BlockLayout"/> in step. A flush writes, and any thread reads.</summary>
internal sealed class BlockStore(IOrderedStore ordered)
{
    private readonly Lock _gate = new();
    private volatile BlockLayout _layout = new([], []);
    private long _writes;

    public IOrderedStore Ordered => ordered;

    public BlockLayout Layout => _layout;

    /// <summary>The number of calls of <see cref="Write"/> that have ended.</summary>
    public long Writes => Interlocked.Read(ref _writes);

    /// <summary>Call it once, when the store is known to have a format of this version.</summary>
    public void Load() => _layout = BlockLayout.Load(ordered);

    /// <summary>Takes a snapshot. See <see cref="CursorPool"/> for the parameters.</summary>
    public CursorPool Read(bool readsOnce = false, int firstUnflushed = int.MaxValue)
    {
        lock (_gate)
        {
            return new CursorPool(ordered.Snapshot(), _layout, readsOnce, firstUnflushed);
        }
    }

    /// <summary>Readers wait for the write only if it changes the layout.</summary>
    public void Write(OrderedBatch batch, BlockLayout layout)
    {
        if (ReferenceEquals(layout, _layout))
        {
            ordered.Write(batch);
        }
        else
        {
            lock (_gate)
            {
                ordered.Write(batch);
                _layout = layout;
            }
        }

        Interlocked.Increment(ref _writes);
    }

    /// <summary>Takes a partition out of the layout if it has no block, and says whether it did.</summary>
    public bool TryForget(Partition partition)
    {
        var (from, to) = partition.Keys();
        using var cursor = ordered.Scan(from, to, reverse: true); // Deletions begin at the other end.
        if (cursor.MoveNext())
        {
            return false;
        }

        lock (_gate)
        {
            _layout = _layout.Without(partition);
            return true;
        }
    }
}
