using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>What stands under an id as soon as there is any record of it: flags, and once the claim is known its arrival, its time and its names.</summary>
/// <remarks>A new id has none, so one lookup tells that neither the claim nor an act is there.</remarks>
internal readonly ref struct IdEntry
{
    private const byte ActsFlag = 1;
    private const byte ClaimFlag = 2;
    private const byte UpdateFlag = 4;

    private IdEntry(bool hasActs, ulong arrival, HybridTime ingested, ReadOnlySpan<byte> names)
    {
        (HasActs, Arrival, Ingested) = (hasActs, arrival, ingested);
        Names = names;
    }

    /// <summary>There are records of other kinds.</summary>
    public bool HasActs { get; }

    /// <summary>When the claim arrived last; 0 if it is not known.</summary>
    public ulong Arrival { get; }

    /// <summary>When the claim was accepted.</summary>
    public HybridTime Ingested { get; }

    public bool IsUpdate { get; private init; }

    /// <summary>Subject and predicate with a zero between them; empty if the claim has no body.</summary>
    public ReadOnlySpan<byte> Names { get; }

    /// <param name="writer">Where to.</param>
    /// <param name="claim">Null if it is not known.</param>
    /// <param name="arrival">Of the claim.</param>
    /// <param name="hasActs">There are records of other kinds.</param>
    public static void Write(ByteWriter writer, Record.Claim? claim, ulong arrival, bool hasActs)
    {
        var isUpdate = claim is not null && AssertionCodec.IsUpdate(claim.Body.Span);
        writer.Byte((byte)((claim is null ? 0 : ClaimFlag) | (hasActs ? ActsFlag : 0) | (isUpdate ? UpdateFlag : 0)));
        if (claim is not null)
        {
            writer.UInt64(arrival);
            claim.Ingested.Write(writer);
            if (!claim.Body.IsEmpty)
            {
                ClaimFields.Read(claim.Body.Span).WriteNames(writer);
            }
        }
    }

    /// <summary>The entry lives as long as the bytes; false if they are none.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out IdEntry entry)
    {
        var reader = new ByteReader(bytes);
        var flags = reader.Byte();
        var (arrival, ingested) = (0ul, default(HybridTime));
        if ((flags & ClaimFlag) != 0)
        {
            (arrival, ingested) = (reader.UInt64(), HybridTime.Read(ref reader));
        }

        entry = reader.Failed ? default : new IdEntry((flags & ActsFlag) != 0, arrival, ingested, bytes[^reader.Remaining..])
        {
            IsUpdate = (flags & UpdateFlag) != 0,
        };
        return !reader.Failed;
    }
}
