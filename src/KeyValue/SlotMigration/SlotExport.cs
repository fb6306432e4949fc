using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.SlotMigration;

/// <summary>A slot that a migration is copying: its keys at one LSN, then the records written meanwhile.</summary>
/// <remarks>The WAL is read during the copy, or other writes would push these records out of the backlog.</remarks>
internal sealed class SlotExport : IDisposable
{
    /// <summary>A chunk starts with twice this capacity, so that only a large record makes it grow.</summary>
    private const int ChunkBytes = 32 << 10;

    private readonly SlotReader _reader;
    private readonly RecordSink _sink;
    private readonly ByteWriter _slice;
    private readonly Queue<ByteWriter> _held = [];
    private readonly long _maxHeldBytes;
    private ByteWriter? _open;
    private long _closedBytes;
    private bool _hasKeys = true;

    /// <summary>Records are held up to <paramref name="backlogBytes"/>, or the slot's size if that is more.</summary>
    public SlotExport(SlotTable table, SlotCopy copy, ByteWriter slice, long backlogBytes)
    {
        (Slot, _maxHeldBytes) = (table.Slot, Math.Max(backlogBytes, table.Bytes));
        _slice = slice;
        _reader = new SlotReader(table);
        _sink = new RecordSink(copy, Slot, _slice);
        Lsn = _reader.Lsn;
    }

    public int Slot { get; }

    /// <summary>The newest record of the slot that is in the copy.</summary>
    public ulong Lsn { get; private set; }

    /// <summary>The slot changes faster than it is sent.</summary>
    public bool IsOverrun => _closedBytes > _maxHeldBytes;

    /// <summary>Appends the next framed records. Returns whether there are more.</summary>
    public bool Write(ByteWriter target)
    {
        if (_hasKeys)
        {
            // The target buffer may have to grow by megabytes, which must not happen under the slot's lock.
            _hasKeys = _sink.Write(_reader);
            target.Raw(_slice.Written);
            _slice.Clear();
        }
        else if (_held.TryDequeue(out var chunk))
        {
            target.Raw(chunk.Written);
            _closedBytes -= chunk == _open ? 0 : chunk.Length;
        }

        return _hasKeys || _held.Count > 0;
    }

    /// <summary>The buffer for the slot's record with this LSN; null if the copy already includes it.</summary>
    public ByteWriter? Hold(ulong lsn)
    {
        if (lsn <= Lsn)
        {
            return null;
        }

        Lsn = lsn;
        if (_open is not { Length: < ChunkBytes })
        {
            _closedBytes += _open?.Length ?? 0;
            _held.Enqueue(_open = new ByteWriter(2 * ChunkBytes));
        }

        return _open;
    }

    public void Dispose() => _reader.Dispose();
}
