using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>What stands under an id as soon as there is any record of it.</summary>
/// <remarks>
/// A new id has none, so its lookup tells that neither the claim nor an act is there. The flags come first. A known
/// claim adds its arrival and its time, a redaction its arrival and its state, and a body its names. The state has a
/// length, so it can grow, and stand beside names.
/// </remarks>
internal readonly ref struct IdEntry
{
    private const byte ActsFlag = 1;
    private const byte ClaimFlag = 2;
    private const byte UpdateFlag = 4;
    private const byte RedactionFlag = 8;
    private const byte OnlySignedFlag = 16;

    private IdEntry(scoped ref ByteReader reader)
    {
        var flags = reader.Byte();
        (HasActRows, IsUpdate) = ((flags & ActsFlag) != 0, (flags & UpdateFlag) != 0);
        IsOnlySigned = (flags & OnlySignedFlag) != 0;
        if ((flags & ClaimFlag) != 0)
        {
            (Arrival, Ingested) = (reader.UInt64(), HybridTime.Read(ref reader));
        }

        if ((flags & RedactionFlag) != 0)
        {
            RedactionArrival = reader.Varint();
            RedactionState = reader.Bytes(byte.MaxValue);
        }

        Names = reader.Rest;
    }

    /// <summary>There may be rows in <see cref="StoreKeys.Acts"/>.</summary>
    public bool HasActRows { get; }

    /// <inheritdoc cref="KnownClaim.IsOnlySigned"/>
    public bool IsOnlySigned { get; }

    /// <summary>When the claim arrived last; 0 if it is not known.</summary>
    public ulong Arrival { get; }

    /// <summary>When the claim was accepted.</summary>
    public HybridTime Ingested { get; }

    public bool IsUpdate { get; }

    /// <summary>When the redaction in this entry arrived last; 0 if there is none.</summary>
    public ulong RedactionArrival { get; }

    /// <summary>As <see cref="RecordCodec.WriteState"/> wrote it; empty if the entry has no redaction.</summary>
    public ReadOnlySpan<byte> RedactionState { get; }

    /// <summary>Subject and predicate with a zero between them; empty if the claim has no body.</summary>
    public ReadOnlySpan<byte> Names { get; }

    public static void Write(ByteWriter writer, KnownClaim known)
    {
        var body = known.Claim is null ? [] : known.Claim.Body.Span;
        var flags = known.Claim is null ? 0 : ClaimFlag;
        flags |= known.HasActRows ? ActsFlag : 0;
        flags |= AssertionCodec.IsUpdate(body) ? UpdateFlag : 0;
        flags |= known.IsErased ? RedactionFlag : 0;
        flags |= known.IsOnlySigned ? OnlySignedFlag : 0;
        writer.Byte((byte)flags);
        if (known.Claim is { } claim)
        {
            writer.UInt64(known.Arrival);
            claim.Ingested.Write(writer);
        }

        if (known.Redaction is ({ } redaction, var arrival))
        {
            var state = new ByteWriter(HybridTime.Size);
            RecordCodec.WriteState(state, redaction);
            writer.Varint(arrival);
            writer.Bytes(state.Written);
        }

        if (!body.IsEmpty)
        {
            ClaimFields.Read(body).WriteNames(writer);
        }
    }

    /// <summary>The entry lives as long as the bytes; false if they are none.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out IdEntry entry)
    {
        var reader = new ByteReader(bytes);
        entry = new IdEntry(ref reader);
        return !reader.Failed;
    }

    /// <summary>The redaction in this entry; the default if there is none.</summary>
    public KnownAct RedactionOf(AssertionId id)
    {
        if (RedactionState.IsEmpty)
        {
            return default;
        }

        var key = new RecordKey(id, RecordKind.Redaction);
        var redaction = RecordCodec.TryReadState(key, RedactionState.ToArray());
        return new(redaction ?? throw RecordLookup.Damaged(key), RedactionArrival);
    }
}
