using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Reads all blocks of a short series from one table in one pass, and keeps them. One thread.</summary>
/// <remarks>
/// A lookup or a seek visits every level of the ordered store, and costs as much as dozens of steps of a cursor. Short
/// series that are read in the order of their numbers need none at all.
/// </remarks>
internal sealed class ShortSeries(OrderedSnapshot stored, byte table, bool readsOnce, int firstUnsealed) : IDisposable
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
    private int _pause; // series that are not tried, after long ones
    private int _lastPause;

    /// <summary>The blocks in order, each its key and its value; null if they are to be looked up one by one.</summary>
    public byte[][]? Of(int series)
    {
        if (series >= firstUnsealed)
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
        ReadOnlySpan<byte> from = [table], to = [(byte)(table + 1)];
        _cursor ??= readsOnce ? stored.ScanOnce(from, to) : stored.Scan(from, to);
        var isAhead = series > _behind;
        _behind = int.MaxValue;
        if (!isAhead || series - _at > MaxGap || !TryPass(series - 1, into: null))
        {
            Span<byte> first = stackalloc byte[BlockKeys.Size];
            BlockKeys.Write(first, series, BlockKeys.Times, long.MinValue);
            first[0] = table;
            _cursor.Seek(first);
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
            if (blocks > MaxBlocks || (bytes += value.Length) > MaxBytes || _cursor.Key.Length != BlockKeys.Size)
            {
                return false;
            }

            into?.Add([.. _cursor.Key, .. value]);
        }

        return true;
    }

    private void Step() => _at = _cursor!.MoveNext() ? BlockKeys.SeriesOf(_cursor.Key) : int.MaxValue;
}
