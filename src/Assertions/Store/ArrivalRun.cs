using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>How an entry of a run names its record. The numbers are stored.</summary>
internal enum ArrivalForm : byte
{
    /// <summary>A claim, by the start of its id in <see cref="StoreKeys.Ids"/>.</summary>
    Claim = 0,

    /// <summary>A claim, by the start of its id in <see cref="StoreKeys.Erased"/>.</summary>
    ErasedClaim = 1,

    /// <summary>A redaction, by the start of its id in <see cref="StoreKeys.Erased"/>.</summary>
    Redaction = 2,

    /// <summary>Any other act, by its whole key.</summary>
    Act = 3,
}

/// <summary>Reads a run: the one row for 64 consecutive arrivals.</summary>
/// <remarks>
/// An entry is a byte with its form (2 bits) and its place in the run (6 bits), followed by the record's name. Entries
/// ascend, and a record that has left has none. Ids can start alike, so the arrival in an id's row decides.
/// </remarks>
internal ref struct ArrivalRun(ReadOnlySpan<byte> row)
{
    /// <summary>The bits of an arrival that are its place in a run.</summary>
    public const int PlaceMask = (1 << PlaceBits) - 1;

    public const int IdStartBytes = 5;

    private const int PlaceBits = 6;

    private ByteReader _reader = new(row);

    public int Place { get; private set; }

    public ArrivalForm Form { get; private set; }

    /// <summary>The start of an id, or the key of an act.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>The bytes after the current entry.</summary>
    public readonly int Remaining => _reader.Remaining;

    /// <summary>The highest arrival that the run of an arrival can have. It is that run's key.</summary>
    public static ulong EndOf(ulong arrival) => arrival | PlaceMask;

    /// <summary>Encodes an entry into a buffer that has a byte more than <see cref="RecordKey.MaxSize"/>.</summary>
    public static ReadOnlySpan<byte> Encode(Arrival arrival, bool isErased, Span<byte> buffer)
    {
        var form = arrival.Key.Kind switch
        {
            RecordKind.Assertion => isErased ? ArrivalForm.ErasedClaim : ArrivalForm.Claim,
            RecordKind.Redaction => ArrivalForm.Redaction,
            _ => ArrivalForm.Act,
        };
        buffer[0] = (byte)(((int)form << PlaceBits) | (int)(arrival.Number & PlaceMask));
        var keyBytes = arrival.Key.Write(buffer[1..]);
        return buffer[..(1 + (form == ArrivalForm.Act ? keyBytes : IdStartBytes))];
    }

    public static OrderedStoreFailure Damaged() =>
        new("The list of arrivals is corrupt: suspect the disk, and restore this node from a replica.", true);

    public bool MoveNext()
    {
        if (_reader.Remaining == 0)
        {
            return false;
        }

        var head = _reader.Byte();
        (Form, Place) = ((ArrivalForm)(head >> PlaceBits), head & PlaceMask);
        var ahead = _reader;
        Name = _reader.Raw(Form == ArrivalForm.Act ? RecordKey.Read(ref ahead).Size : IdStartBytes);
        return _reader.Failed || ahead.Failed ? throw Damaged() : true;
    }
}
