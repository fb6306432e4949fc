using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>A snapshot for one replica, made from memory a little ahead of what it has acknowledged.</summary>
/// <remarks>It needs no file, and no thread while the link is slow or broken: a job in the background writes the next
/// piece whenever there is room. The core's driver calls it.</remarks>
internal sealed class StreamedSnapshot : IDisposable
{
    /// <summary>So many pieces may wait to be acknowledged.</summary>
    private const int MostPieces = 3;

    private readonly Lock _lock = new();
    private readonly SnapshotBuffer _buffer = new();
    private readonly Keyspace _keys;
    private readonly int _pieceBytes;
    private readonly SnapshotWriter _writer;
    private readonly IEnumerator<int> _steps;
    private readonly Action<Action> _run;
    private readonly Action _grown;
    private StreamExtent? _extent;
    private bool _isWriting;
    private bool _isDropped;

    /// <param name="keys">What is sent.</param>
    /// <param name="pieceBytes">What one job writes.</param>
    /// <param name="covered">The LSN that it covers, and the epochs up to there.</param>
    /// <param name="nowMs">Its creation time, in Unix milliseconds.</param>
    /// <param name="run">Starts a job in the background.</param>
    /// <param name="grown">Called when a job has ended.</param>
    public StreamedSnapshot(
        Keyspace keys, int pieceBytes, (ulong Lsn, EpochHistory History) covered, long nowMs, Action<Action> run,
        Action grown)
    {
        (_keys, _pieceBytes, _run, _grown) = (keys, pieceBytes, run, grown);
        _writer = new SnapshotWriter(_buffer, keys) { History = covered.History, IsShipped = true, FlushBytes = pieceBytes / 16 };
        _steps = _writer.Steps(covered.Lsn, nowMs).GetEnumerator();
        _extent = new StreamExtent(0, 1);
    }

    /// <summary>See <see cref="IRecoverableLog.Advance"/>.</summary>
    public StreamExtent? Advance(long acknowledged)
    {
        _buffer.Release(acknowledged);
        lock (_lock)
        {
            if (!_isWriting && _extent is var (available, length) && available < length
                && available - acknowledged < (MostPieces - 1L) * _pieceBytes)
            {
                _isWriting = true;
                _run(WritePiece);
            }

            return _extent;
        }
    }

    /// <summary>See <see cref="IReplicatedLog.ReadSnapshot"/>.</summary>
    public int Read(long offset, int maxBytes, ByteWriter target) => _buffer.Read(offset, maxBytes, target);

    public void Dispose()
    {
        lock (_lock)
        {
            _isDropped = true;
            if (_isWriting)
            {
                return; // The job frees it.
            }
        }

        Free();
    }

    private void WritePiece()
    {
        var extent = TryWritePiece();
        bool isDropped;
        lock (_lock)
        {
            (_extent, _isWriting, isDropped) = (extent, false, _isDropped);
        }

        if (isDropped)
        {
            Free();
        }
        else
        {
            _grown();
        }
    }

    private StreamExtent? TryWritePiece()
    {
        try
        {
            for (var end = _buffer.Length + _pieceBytes; _buffer.Length < end && !Volatile.Read(ref _isDropped);)
            {
                if (!_steps.MoveNext())
                {
                    return new StreamExtent(_buffer.Length, _buffer.Length);
                }
            }
        }
        catch (Exception failure) when (failure is OutOfMemoryException or IOException)
        {
            return null;
        }

        // Large keys at the start would exaggerate it, and a replica refuses a snapshot that seems not to fit.
        var estimate = Math.Min((double)_buffer.Length / Math.Max(1, _writer.Keys) * _keys.TotalCount, _keys.Bytes);
        return new StreamExtent(_buffer.Length, Math.Max((long)estimate, _buffer.Length + 1));
    }

    private void Free()
    {
        _steps.Dispose();
        _writer.Dispose();
        _buffer.Dispose();
    }
}
