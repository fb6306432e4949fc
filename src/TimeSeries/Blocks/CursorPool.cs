using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The way to the blocks of a snapshot. One thread.</summary>
/// <remarks>Cursors are used again: to make one costs ten times what it costs to move it to another series.</remarks>
/// <param name="stored">The snapshot, which is disposed with this.</param>
/// <param name="layout">Of that snapshot.</param>
/// <param name="readsOnce">Series are read in order and to be replaced: short ones stay out of the cache.</param>
/// <param name="firstUnflushed">Series from this number on are not looked for. A seek for one would step over all that
/// a flush has written since the snapshot.</param>
internal sealed class CursorPool(
    OrderedSnapshot stored, BlockLayout layout, bool readsOnce = false, int firstUnflushed = int.MaxValue) : IDisposable
{
    /// <summary>Bounds the memory of a reader, since each keeps a cursor and the blocks of a series.</summary>
    private const int MostShortSeries = 256;

    private readonly List<BlockCursor> _all = [];
    private readonly Stack<BlockCursor> _ascending = new();
    private readonly Stack<BlockCursor> _descending = new();
    private readonly Dictionary<Partition, ShortSeries> _blocks = [];
    private readonly Dictionary<Partition, ShortSeries> _versions = [];

    public OrderedSnapshot Snapshot => stored;

    public BlockLayout Layout => layout;

    /// <summary>A cursor that stands anywhere: seek first.</summary>
    public BlockCursor Rent(bool descending)
    {
        if (!Free(descending).TryPop(out var cursor))
        {
            _all.Add(cursor = new BlockCursor(this, descending));
        }

        return cursor;
    }

    public void Return(BlockCursor cursor) => Free(cursor.IsDescending).Push(cursor);

    /// <summary>Appends the block of a key; false if there is none.</summary>
    public bool TryGet(uint policy, ReadOnlySpan<byte> key, ByteWriter value)
    {
        if (layout.Find(policy, key) is not { } partition)
        {
            return false;
        }

        if (BlocksOf(partition, key) is not { } blocks)
        {
            return stored.TryGet(partition.KeyOf(key, stackalloc byte[Partition.KeyRoom]), value);
        }

        var at = ShortSeries.FirstAt(blocks, key);
        var isThere = at < blocks.Length && blocks[at].AsSpan().StartsWith(key);
        value.Raw(isThere ? blocks[at].AsSpan(BlockKeys.Size) : []);
        return isThere;
    }

    /// <summary>What a partition has of a key's table and series: see <see cref="ShortSeries.Of"/>.</summary>
    public byte[][]? BlocksOf(Partition partition, ReadOnlySpan<byte> key)
    {
        var (series, known) = (BlockKeys.SeriesOf(key), key[0] == BlockKeys.Table ? _blocks : _versions);
        if (series >= firstUnflushed)
        {
            return [];
        }

        if (!known.TryGetValue(partition, out var reader) && known.Count < MostShortSeries)
        {
            // A query of one series gains nothing from a cursor in each of its partitions.
            known[partition] = reader = new ShortSeries(stored, partition, key[0], readsOnce, skipsFirst: known.Count > 0);
        }

        return reader?.Of(series);
    }

    /// <summary>Also closes cursors that a failed read has not returned. They would keep the store locked.</summary>
    public void Dispose()
    {
        foreach (var cursor in _all.Concat<IDisposable>(_blocks.Values).Concat(_versions.Values))
        {
            cursor.Dispose();
        }

        stored.Dispose();
    }

    private Stack<BlockCursor> Free(bool descending) => descending ? _descending : _ascending;
}
