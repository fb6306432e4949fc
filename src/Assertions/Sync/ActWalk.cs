using System.Buffers.Binary;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Sync;

/// <summary>Walks over the acts on one assertion after the other, as bytes. One cursor serves all: to seek is cheaper than to begin.</summary>
internal sealed class ActWalk(OrderedSnapshot snapshot) : IDisposable
{
    private const int RedactionKeySize = AssertionId.Size + 1;

    private readonly OrderedCursor _cursor = snapshot.Scan([StoreKeys.Acts], [StoreKeys.Acts + 1]);
    private readonly ByteWriter _prefix = new();
    private readonly ByteWriter _redaction = new(); // its key and its state
    private bool _isInRows;
    private bool _redactionFollows;

    /// <summary>The record's key, as <see cref="RecordKey.Write(ByteWriter)"/> wrote it.</summary>
    public ReadOnlySpan<byte> Key => _isInRows ? _cursor.Key[1..] : _redaction.Written[..RedactionKeySize];

    /// <summary>Its state, as <see cref="RecordCodec.WriteState"/> wrote it.</summary>
    public ReadOnlySpan<byte> State =>
        _isInRows ? _cursor.Value[sizeof(ulong)..] : _redaction.Written[RedactionKeySize..];

    /// <summary>Its last arrival; null for the redaction, whose id's entry has it.</summary>
    public ulong? Arrival => _isInRows ? BinaryPrimitives.ReadUInt64LittleEndian(_cursor.Value) : null;

    public RecordKind Kind => (RecordKind)Key[AssertionId.Size];

    /// <param name="id">The assertion.</param>
    /// <param name="hasRows">Its <see cref="IdEntry.HasActRows"/>.</param>
    /// <param name="redaction">Its <see cref="IdEntry.RedactionState"/>, which comes last.</param>
    public void Begin(AssertionId id, bool hasRows, ReadOnlySpan<byte> redaction = default)
    {
        (_isInRows, _redactionFollows) = (hasRows, !redaction.IsEmpty);
        if (hasRows)
        {
            _cursor.Seek(StoreKeys.ActsOn(_prefix, id));
        }

        if (_redactionFollows)
        {
            _redaction.Clear();
            new RecordKey(id, RecordKind.Redaction).Write(_redaction);
            _redaction.Raw(redaction);
        }
    }

    public bool MoveNext()
    {
        _isInRows = _isInRows && _cursor.MoveNext() && _cursor.Key.StartsWith(_prefix.Written);
        if (_isInRows)
        {
            return true;
        }

        (var isAtRedaction, _redactionFollows) = (_redactionFollows, false);
        return isAtRedaction;
    }

    public void Dispose() => _cursor.Dispose();
}
