using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The way to the blocks of a snapshot. One thread.</summary>
/// <remarks>Cursors are used again: to make one costs ten times what it costs to move it to another series.</remarks>
/// <param name="stored">The snapshot.</param>
/// <param name="readsOnce">Series are read in order and to be replaced: short ones stay out of the cache.</param>
/// <param name="firstUnsealed">Series from this number on are not looked for. A seek for one would step over all that
/// a seal has written since the snapshot.</param>
internal sealed class CursorPool(OrderedSnapshot stored, bool readsOnce = false, int firstUnsealed = int.MaxValue)
    : IDisposable
{
    private readonly Stack<OrderedCursor> _ascending = new();
    private readonly Stack<OrderedCursor> _descending = new();
    private readonly ShortSeries _blocks = new(stored, BlockKeys.Table, readsOnce, firstUnsealed);
    private readonly ShortSeries _versions = new(stored, BlockKeys.VersionTable, readsOnce, firstUnsealed);

    /// <summary>A cursor that stands anywhere: seek first. It may end with the series that was sought.</summary>
    public OrderedCursor Rent(bool descending) =>
        Free(descending).TryPop(out var cursor) ? cursor : new Cursor(stored, _blocks, descending);

    public void Return(OrderedCursor cursor, bool descending) => Free(descending).Push(cursor);

    /// <summary>Appends the block of a key; false if there is none.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, ByteWriter value)
    {
        if ((key[0] == BlockKeys.Table ? _blocks : _versions).Of(BlockKeys.SeriesOf(key)) is not { } blocks)
        {
            return stored.TryGet(key, value);
        }

        var at = FirstAt(blocks, key);
        var isThere = at < blocks.Length && blocks[at].AsSpan().StartsWith(key);
        value.Raw(isThere ? blocks[at].AsSpan(BlockKeys.Size) : []);
        return isThere;
    }

    public void Dispose()
    {
        _blocks.Dispose();
        _versions.Dispose();
        foreach (var cursor in _ascending.Concat(_descending))
        {
            cursor.Dispose();
        }
    }

    private Stack<OrderedCursor> Free(bool descending) => descending ? _descending : _ascending;

    private static int FirstAt(byte[][] blocks, ReadOnlySpan<byte> key)
    {
        var at = 0;
        while (at < blocks.Length && blocks[at].AsSpan(0, BlockKeys.Size).SequenceCompareTo(key) < 0)
        {
            at++;
        }

        return at;
    }

    /// <summary>Walks over the blocks of a short series in memory, and over others in the store.</summary>
    private sealed class Cursor(OrderedSnapshot stored, ShortSeries series, bool descending) : OrderedCursor
    {
        private OrderedCursor? _stored;
        private byte[][]? _blocks;
        private int _at;

        public override ReadOnlySpan<byte> Key =>
            _blocks is null ? _stored!.Key : _blocks[_at].AsSpan(0, BlockKeys.Size);

        public override ReadOnlySpan<byte> Value =>
            _blocks is null ? _stored!.Value : _blocks[_at].AsSpan(BlockKeys.Size);

        public override bool MoveNext() =>
            _blocks is null ? _stored!.MoveNext() : (uint)(_at += descending ? -1 : 1) < (uint)_blocks.Length;

        public override void Seek(ReadOnlySpan<byte> key)
        {
            _blocks = series.Of(BlockKeys.SeriesOf(key));
            if (_blocks is null)
            {
                (_stored ??= stored.Scan([BlockKeys.Table], [BlockKeys.Table + 1], descending)).Seek(key);
            }
            else
            {
                _at = FirstAt(_blocks, key) - (descending ? 0 : 1);
            }
        }

        protected override void Dispose(bool disposing) => _stored?.Dispose();
    }
}
