using System.Buffers.Binary;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>What is known of an assertion. The default: nothing.</summary>
/// <param name="Claim">Null if it is not known.</param>
/// <param name="Arrival">Its last; 0 if it is not known.</param>
/// <param name="HasActRows">There may be rows in <see cref="StoreKeys.Acts"/>.</param>
/// <param name="Redaction">The redaction that its id's row has. In format 2, a redaction has an act's row.</param>
internal readonly record struct KnownClaim(
    Record.Claim? Claim, ulong Arrival, bool HasActRows, KnownAct Redaction = default)
{
    /// <summary>Its id stands in <see cref="StoreKeys.Erased"/>.</summary>
    public bool IsErased => Redaction.Act is not null;

    /// <summary>Its only row of an act is its author's signature, so a lens need not read it. From format 3.</summary>
    public bool IsOnlySigned { get; init; }
}

/// <summary>An act as it is stored.</summary>
/// <param name="Act">Null if there is none.</param>
/// <param name="Arrival">Its last.</param>
internal readonly record struct KnownAct(Record? Act, ulong Arrival);

/// <summary>Finds records by their keys: in the store for who writes it, in a snapshot for who reads.</summary>
internal sealed class RecordLookup(IOrderedReader pairs)
{
    private const byte ActsFlag = 1, OnlySignedFlag = 2; // of a claim's value
    private readonly ByteWriter _key = new();
    private readonly ByteWriter _value = new();
    private readonly ByteWriter _entry = new();

    /// <summary>A snapshot does not change, so the last id's row and claim are kept for further questions.</summary>
    private (AssertionId Id, KnownClaim? Known)? _last;

    /// <summary>The value of a claim that has a body.</summary>
    public static void WriteClaim(ByteWriter writer, KnownClaim known)
    {
        writer.Byte((byte)((known.HasActRows ? ActsFlag : 0) | (known.IsOnlySigned ? OnlySignedFlag : 0)));
        writer.Raw(known.Claim!.Body.Span);
    }

    /// <summary>What a place of the index of subjects tells of its claim, which excludes the arrival.</summary>
    public static KnownClaim ReadKnown(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        new(ReadClaim(key, value, out var hasActs), 0, hasActs) { IsOnlySigned = (value[0] & OnlySignedFlag) != 0 };

    /// <summary>Whether there are records of other kinds than the claim with this value.</summary>
    public static bool HasActs(ReadOnlySpan<byte> value) => (value[0] & ActsFlag) != 0;

    /// <summary>Length of the body in a claim's value.</summary>
    public static int BodyLengthOf(ReadOnlySpan<byte> value) => value.Length - 1;

    /// <summary>The time of acceptance and the id of the claim at a place of the index of subjects.</summary>
    public static (HybridTime At, AssertionId Id) ReadPlace(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var reader = new ByteReader(key[^(StoreKeys.SubjectTail - 1)..]);
        var (at, id) = (HybridTime.Read(ref reader), AssertionId.Read(ref reader));
        var isUpdate = value is [_, .. var body] && AssertionCodec.IsUpdate(body);
        return (isUpdate ? at with { PhysicalMs = at.PhysicalMs & ~StoreKeys.UpdateOffsetMs } : at, id);
    }

    public static AgentKey AuthorOf(ReadOnlySpan<byte> value) => AgentKey.Read(ClaimFields.Read(value[1..]).Agent);

    public static AgentKey AuthorOf(Record.Claim claim) => AgentKey.Read(ClaimFields.Read(claim.Body.Span).Agent);

    /// <summary>The claim that stands at a place of the index of subjects.</summary>
    public static Record.Claim ReadClaim(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out bool hasActs)
    {
        var (at, id) = ReadPlace(key, value);
        if (value.Length is < 2 or > 1 + AssertionCodec.MaxBytes)
        {
            throw Damaged(new RecordKey(id, RecordKind.Assertion));
        }

        hasActs = HasActs(value);
        return new Record.Claim(id, at, value[1..].ToArray());
    }

    /// <summary>The value of an act.</summary>
    public static void WriteAct(ByteWriter writer, Record act, ulong arrival)
    {
        writer.UInt64(arrival);
        RecordCodec.WriteState(writer, act);
    }

    public static KnownAct ReadAct(RecordKey key, ReadOnlySpan<byte> value)
    {
        var act = value.Length < sizeof(ulong) ? null : RecordCodec.TryReadState(key, value[sizeof(ulong)..].ToArray());
        return act is null ? throw Damaged(key) : new KnownAct(act, BinaryPrimitives.ReadUInt64LittleEndian(value));
    }

    /// <summary>The models, forgotten ones too, in the order of their ids.</summary>
    /// <param name="snapshot">The store.</param>
    /// <param name="from">The first id, or its beginning.</param>
    public static IEnumerable<Record.Learned> Models(OrderedSnapshot snapshot, byte[] from)
    {
        byte[] start = [StoreKeys.Models, .. from];
        using var cursor = snapshot.Scan(start, [StoreKeys.Models + 1]);
        while (cursor.MoveNext())
        {
            yield return ReadModel(cursor);
        }
    }

    /// <summary>The model at which a cursor stands.</summary>
    public static Record.Learned ReadModel(OrderedCursor cursor)
    {
        var key = new RecordKey(AssertionId.Read(cursor.Key[1..]), RecordKind.Model);
        return (Record.Learned)ReadAct(key, cursor.Value).Act!;
    }

    public KnownClaim Claim(AssertionId id)
    {
        if (_last is (var last, { } kept) && last == id)
        {
            return kept;
        }

        if (!TryEntry(id, out var entry))
        {
            return default;
        }

        var claim = entry.Arrival == 0 ? null
            : entry.Names.IsEmpty ? new Record.Claim(id, entry.Ingested, default)
            : WithBody(id, entry);
        var known = new KnownClaim(claim, entry.Arrival, entry.HasActRows, entry.RedactionOf(id))
        {
            IsOnlySigned = entry.IsOnlySigned,
        };
        Keep(id, known);
        return known;
    }

    /// <summary>Takes the row of an id that a cursor has found, so that it need not be looked up.</summary>
    public void Expect(AssertionId id, ReadOnlySpan<byte> row)
    {
        _entry.Clear();
        _entry.Raw(row);
        Keep(id, null);
    }

    /// <summary>Whether the claim itself is known, redacted or not.</summary>
    public bool HasClaim(AssertionId id) => TryEntry(id, out var entry) && entry.Arrival != 0;

    public KnownAct Act(RecordKey key)
    {
        if (key.Kind == RecordKind.Redaction && TryEntry(key.Id, isErased: true, out var entry))
        {
            return entry.RedactionOf(key.Id);
        }

        _value.Clear();
        return pairs.TryGet(StoreKeys.Act(_key, key), _value) ? ReadAct(key, _value.Written) : default;
    }

    /// <summary>What stands under an id; valid until the next lookup. False if nothing is known of it.</summary>
    public bool TryEntry(AssertionId id, out IdEntry entry) =>
        (_last?.Id == id && IdEntry.TryRead(_entry.Written, out entry))
        || TryEntry(id, isErased: false, out entry)
        || TryEntry(id, isErased: true, out entry);

    public static OrderedStoreFailure Damaged(RecordKey key) =>
        new($"The record {key.Kind} of {key.Id} is corrupt: suspect the disk, and restore this node from a replica.", isCorruption: true);

    private bool TryEntry(AssertionId id, bool isErased, out IdEntry entry)
    {
        entry = default;
        _last = null;
        _entry.Clear();
        if (!pairs.TryGet(StoreKeys.Id(_key, id, isErased), _entry))
        {
            return false;
        }

        Keep(id, null);
        return IdEntry.TryRead(_entry.Written, out entry) ? true : throw Damaged(new RecordKey(id, RecordKind.Assertion));
    }

    private void Keep(AssertionId id, KnownClaim? known) => _last = pairs is OrderedSnapshot ? (id, known) : null;

    private Record.Claim WithBody(AssertionId id, IdEntry entry)
    {
        _value.Clear();
        var place = StoreKeys.Claim(_key, entry.Names, StoreKeys.PlaceTime(entry.Ingested, entry.IsUpdate), id);
        return pairs.TryGet(place, _value)
            ? ReadClaim(place, _value.Written, out _)
            : throw Damaged(new RecordKey(id, RecordKind.Assertion));
    }
}
