using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Reads all blocks of a short series from one table of a partition in one pass, and keeps them. One thread.</summary>
/// <remarks>
/// A lookup or a seek visits every level of the ordered store, and costs as much as dozens of steps of a cursor. Short
/// series that are read in the order of their numbers need none at all.
/// </remarks>
internal sealed class ShortSeries(OrderedSnapshot stored, Partition partition, byte table, bool readsOnce, bool skipsFirst)
    : IDisposable
{
    private const int MaxBlocks = 48;
    private const int MaxBytes = 8 << 10;
    private const int MaxGap = 4; // series that are stepped over
    private const int MaxPause = 255;

    private readonly List<byte[]> _read = [];
    private OrderedCursor? _cursor;
    private int _behind = int.MaxValue; // the cursor is at the first block after this series
    private int _at; // that block's series
    private int _series = -1;
    private byte[][]? _blocks;
    private (int First, int Next) _gap; // the widest known run of series without a block
    private int _pause = skipsFirst ? 1 : 0; // series that are not tried, after long ones
    private int _lastPause;

    private ReadOnlySpan<byte> Key => _cursor!.Key[(partition.IsNone ? 0 : Partition.PrefixSize)..];

    /// <summary>The index of the first of a series' blocks that is not below a key.</summary>
    public static int FirstAt(byte[][] blocks, ReadOnlySpan<byte> key)
    {
        var at = 0;
        while (at < blocks.Length && blocks[at].AsSpan(0, BlockKeys.Size).SequenceCompareTo(key) < 0)
        {
            at++;
        }

        return at;
    }

    /// <summary>The blocks in order, each its key and its value; null if they are to be looked up one by one.</summary>
    public byte[][]? Of(int series)
    {
        // A gap may be full of deleted or newer keys, which each seek would have to step over.
        if (series >= _gap.First && series < _gap.Next)
        {
            return [];
        }

        if (series == _series)
        {
            return _blocks;
        }

        (_series, _blocks) = (series, null);
        if (_pause > 0)
        {
            _pause--;
        }
        else if (TryRead(series))
        {
            (_blocks, _behind, _lastPause) = (_read.ToArray(), series, 0);
            _gap = _at - series > _gap.Next - _gap.First ? (series + 1, _at) : _gap;
        }
        else
        {
            _pause = _lastPause = Math.Min((2 * _lastPause) + 1, MaxPause);
        }

        return _blocks;
    }

    public void Dispose() => _cursor?.Dispose();

    private bool TryRead(int series)
    {
        if (_cursor is null)
        {
            byte[] from = partition.KeyOf([table]), to = partition.KeyOf([(byte)(table + 1)]);
            _cursor = readsOnce ? stored.ScanOnce(from, to) : stored.Scan(from, to);
        }

        var isAhead = series > _behind;
        _behind = int.MaxValue;
        if (!isAhead || series - _at > MaxGap || !TryPass(series - 1, into: null))
        {
            Span<byte> first = stackalloc byte[BlockKeys.Size];
            BlockKeys.Write(first, series, BlockKeys.Times, long.MinValue);
            first[0] = table;
            _cursor.Seek(partition.KeyOf(first, stackalloc byte[Partition.KeyRoom]));
            Step();
        }

        _read.Clear();
        return TryPass(series, _read);
    }

    /// <summary>Steps behind a series; false if that is too far.</summary>
    private bool TryPass(int series, List<byte[]>? into)
    {
        for (var (blocks, bytes) = (1, 0); _at <= series; blocks++, Step())
        {
            var value = _cursor!.Value;
            if (blocks > MaxBlocks || (bytes += value.Length) > MaxBytes || Key.Length != BlockKeys.Size)
            {
                return false;
            }

            into?.Add([.. Key, .. value]);
        }

        return true;
    }

    private void Step() => _at = _cursor!.MoveNext() ? BlockKeys.SeriesOf(Key) : int.MaxValue;
}
