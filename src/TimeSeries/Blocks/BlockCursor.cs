using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Walks over the blocks of one column of a series, from partition to partition. One thread.</summary>
/// <remarks>The migration goes in the order of time, so blocks without a partition come after all others.</remarks>
internal sealed class BlockCursor(CursorPool pool, bool descending) : IDisposable
{
    private readonly byte[] _start = new byte[BlockKeys.Size + 1]; // The last byte makes it a key just above.
    private readonly byte[] _sought = new byte[Partition.KeyRoom];
    private Partition[] _partitions = [];
    private int _low; // The partitions from here to before _high are left.
    private int _high;
    private bool _hasUnpartitioned;
    private bool _isInPartition;
    private int _prefix;
    private long _fromNs;
    private long _toNs;
    private OrderedCursor? _partitioned;
    private OrderedCursor? _unpartitioned;
    private OrderedCursor _stored = null!;
    private byte[][]? _blocks; // of a short series
    private int _at;

    public bool IsDescending => descending;

    /// <summary>As in <see cref="BlockKeys"/>, without the partition.</summary>
    public ReadOnlySpan<byte> Key => _blocks is null ? _stored.Key[_prefix..] : _blocks[_at].AsSpan(0, BlockKeys.Size);

    public ReadOnlySpan<byte> Value => _blocks is null ? _stored.Value : _blocks[_at].AsSpan(BlockKeys.Size);

    /// <summary>When the block's group begins.</summary>
    public long StartNs { get; private set; }

    /// <summary>Goes before the blocks whose groups begin between two times, both included.</summary>
    public void Seek(StoredSeries series, int column, long fromNs, long toNs)
    {
        (_fromNs, _toNs) = (Math.Max(fromNs, series.FirstNs), Math.Min(toNs, series.LastNs));
        _partitions = _fromNs <= _toNs ? pool.Layout.Of(series.Policy) : [];
        _low = Partition.FirstAt(_partitions, _fromNs);
        _high = Partition.FirstAt(_partitions, _toNs);
        _high += _high < _partitions.Length && _partitions[_high].FirstNs <= _toNs ? 1 : 0;
        BlockKeys.Write(_start, series.Number, column, _toNs);
        _hasUnpartitioned = _fromNs <= _toNs && !pool.Layout.IsPartitioned(_start.AsSpan(0, BlockKeys.Size));
        BlockKeys.Write(_start, series.Number, column, descending ? _toNs : _fromNs);
        _isInPartition = false;
    }

    public bool MoveNext()
    {
        while (!(_isInPartition = _isInPartition && Step()))
        {
            if (NextPartition() is not { } partition)
            {
                return false;
            }

            Enter(partition);
        }

        return true;
    }

    /// <summary>Skips the partitions that the current group spans, in which no other can begin.</summary>
    public void NoteEnd(long lastNs)
    {
        while (!descending && _low < _high && Math.Min(_partitions[_low].LastNs, _toNs) <= lastNs)
        {
            _low++;
        }
    }

    public void Dispose()
    {
        _partitioned?.Dispose();
        _unpartitioned?.Dispose();
    }

    private Partition? NextPartition()
    {
        if (_hasUnpartitioned && (descending || _low >= _high))
        {
            _hasUnpartitioned = false;
            return Partition.None;
        }

        return _low < _high ? _partitions[descending ? --_high : _low++] : null;
    }

    private void Enter(Partition partition)
    {
        var start = _start.AsSpan(0, descending ? _start.Length : BlockKeys.Size);
        _isInPartition = true;
        _blocks = pool.BlocksOf(partition, start);
        if (_blocks is not null)
        {
            _at = ShortSeries.FirstAt(_blocks, start) - (descending ? 0 : 1);
            return;
        }

        _stored = partition.IsNone
            ? _unpartitioned ??= pool.Snapshot.Scan([BlockKeys.Table], [BlockKeys.Table + 1], descending)
            : _partitioned ??= pool.Snapshot.Scan([Partition.FirstByte], [], descending);
        var sought = partition.KeyOf(start, _sought);
        _prefix = sought.Length - start.Length;
        _stored.Seek(sought);
    }

    /// <summary>False if the current partition has no further block that is wanted.</summary>
    private bool Step()
    {
        var hasNext = _blocks is null
            ? _stored.MoveNext() && _stored.Key.StartsWith(_sought.AsSpan(0, _prefix))
            : (uint)(_at += descending ? -1 : 1) < (uint)_blocks.Length;
        var key = hasNext ? Key : [];
        if (!BlockKeys.IsOfColumn(key, _start))
        {
            return false;
        }

        StartNs = BlockKeys.TimeOf(key);
        return StartNs >= _fromNs && StartNs <= _toNs;
    }
}
