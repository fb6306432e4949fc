using System.Buffers.Binary;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Effects;

/// <summary>The single-table records in a record: its parts if it spans tables, else the record itself.</summary>
/// <remarks>
/// <code>record = [65532 or 65530 u16][part] ...    part = [varint length][an ordinary record]</code>
/// After 65532, a table has at most one part. No part depends on another, so each is applied or skipped by its own
/// table's LSN. After 65530, some parts are a <see cref="KeyMove"/>. A table may then have several, in their order.
/// </remarks>
internal ref struct RecordParts
{
    /// <summary>Take the place of the table number of other records.</summary>
    public const ushort Spanning = 65532, Moving = 65530;

    private readonly bool _spans;
    private ByteReader _rest;
    private bool _hasBegun;

    public RecordParts(ReadOnlySpan<byte> record)
    {
        record = RecordNote.Strip(record);
        _spans = Spans(record);
        _rest = new(_spans ? record[sizeof(ushort)..] : record);
    }

    /// <summary>A malformed part is empty, which is no valid record.</summary>
    public ReadOnlySpan<byte> Current { get; private set; }

    public static bool Spans(ReadOnlySpan<byte> record) => TableOf(record) is Spanning or Moving;

    public static bool HasMoves(ReadOnlySpan<byte> record) => TableOf(RecordNote.Strip(record)) == Moving;

    /// <summary>A record's leading number; <see cref="Tables.Count"/> or more if it is not single-table.</summary>
    public static int TableOf(ReadOnlySpan<byte> record) =>
        BinaryPrimitives.TryReadUInt16LittleEndian(record, out var table) ? table : int.MaxValue;

    public readonly RecordParts GetEnumerator() => this;

    public bool MoveNext()
    {
        if (_hasBegun && (_rest.Failed || _rest.Remaining == 0))
        {
            return false;
        }

        _hasBegun = true;
        var part = _spans ? _rest.Bytes(int.MaxValue) : _rest.Raw(_rest.Remaining);
        Current = _spans && TableOf(part) >= Tables.Count ? default : part;
        return true;
    }
}
