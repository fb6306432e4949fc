using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Export;

/// <summary>One record in a backup or an archive.</summary>
/// <remarks>
/// Stored format: the byte 1, <paramref name="AcceptedMs"/> as a varint, a varint length and the subject (left empty
/// for a claim, whose body has it), then the record as <see cref="RecordCodec"/> writes it.
/// </remarks>
/// <param name="Record">The record, with its original time.</param>
/// <param name="Subject">Of its claim. Empty if that is redacted or unknown: every node then gets the record.</param>
/// <param name="AcceptedMs">A restore to an earlier Unix time leaves it out. 0 in a backup.</param>
internal readonly record struct ClaimEntry(Record Record, ReadOnlyMemory<byte> Subject, long AcceptedMs = 0)
{
    public const int MaxBytes = 16 + ConceptPath.MaxBytes + RecordCodec.MaxAnyBytes;

    private const byte Version = 1;

    /// <summary>1 for a claim that has its content, which is what backups count; otherwise 0.</summary>
    public int Items => Record is Record.Claim { Body.IsEmpty: false } ? 1 : 0;

    /// <summary>Reads without copying, and checks the form only. Null if the bytes are no entry.</summary>
    public static ClaimEntry? TryRead(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes.Span);
        var (version, acceptedMs) = (reader.Byte(), reader.Varint());
        var subject = ClaimMessages.Slice(bytes, ref reader, ConceptPath.MaxBytes);
        if (reader.Failed || version != Version || acceptedMs > HybridTime.MaxPhysicalMs)
        {
            return null;
        }

        return RecordCodec.TryRead(bytes[^reader.Remaining..]) switch
        {
            null => null,
            Record.Claim when !subject.IsEmpty => null,
            Record.Claim { Body.IsEmpty: false } claim => ClaimFields.AreIn(claim.Body.Span)
                ? new ClaimEntry(claim, SubjectOf(claim), (long)acceptedMs)
                : null,
            var record => new ClaimEntry(record, subject, (long)acceptedMs),
        };
    }

    /// <summary>Empty if the claim is unknown or has no body.</summary>
    public static ReadOnlyMemory<byte> SubjectOf(Record.Claim? claim)
    {
        if (claim is not { Body: { IsEmpty: false } body })
        {
            return default;
        }

        var reader = new ByteReader(body.Span[1..]);
        return ClaimMessages.Slice(body, ref reader, ConceptPath.MaxBytes);
    }

    public void Write(ByteWriter writer)
    {
        writer.Byte(Version);
        writer.Varint((ulong)AcceptedMs);
        writer.Bytes(Record is Record.Claim ? [] : Subject.Span);
        RecordCodec.Write(writer, Record);
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        Write(writer);
        return writer.ToArray();
    }
}
