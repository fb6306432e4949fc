using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>What the indexes need of a canonical body, without decoding the rest of it or allocating.</summary>
internal readonly ref struct ClaimFields
{
    private const int AgentField = 4; // These two count from the field after the object.
    private const int ParentsField = 8;
    private const int ParentBytes = AssertionId.Size + 1;
    private const int MaxParentsBytes = Assertion.MaxParents * ParentBytes;

    private readonly ReadOnlySpan<byte> _rest; // from the object on

    private ClaimFields(ReadOnlySpan<byte> body)
    {
        var reader = new ByteReader(body);
        var version = reader.Byte();
        Subject = reader.Bytes(ConceptPath.MaxBytes);
        Predicate = reader.Bytes(Assertion.MaxPredicateBytes);
        var isKnown = !reader.Failed && version is AssertionCodec.Version or AssertionCodec.UpdateVersion;
        _rest = isKnown ? reader.Raw(reader.Remaining) : [];
    }

    public ReadOnlySpan<byte> Subject { get; }

    public ReadOnlySpan<byte> Predicate { get; }

    public ReadOnlySpan<byte> Agent => ReaderAt(AgentField).Bytes(AgentKey.Size);

    public int ParentCount => Parents.Length / ParentBytes;

    /// <summary>33 bytes each: id and kind.</summary>
    private ReadOnlySpan<byte> Parents => ReaderAt(ParentsField).Bytes(MaxParentsBytes);

    /// <summary>Reads only the names at once. The body must have passed <see cref="Check"/>.</summary>
    public static ClaimFields Read(ReadOnlySpan<byte> body) => new ClaimFields(body) is { _rest.IsEmpty: false } fields
        ? fields
        : throw NotCanonical();

    /// <summary>Whether all fields that the indexes need can be read.</summary>
    public static bool AreIn(ReadOnlySpan<byte> body)
    {
        var reader = new ClaimFields(body).ReaderAt(ParentsField);
        reader.Bytes(MaxParentsBytes);
        return !reader.Failed;
    }

    /// <summary>The body must have been checked when it was received; another one is misuse and throws.</summary>
    public static void Check(ReadOnlySpan<byte> body)
    {
        if (!AreIn(body))
        {
            throw NotCanonical();
        }
    }

    /// <summary>Subject and predicate, with a zero between them.</summary>
    public void WriteNames(ByteWriter writer)
    {
        writer.Raw(Subject);
        writer.Byte(0);
        writer.Raw(Predicate);
    }

    public AssertionId ParentId(int index) => AssertionId.Read(Parents[(index * ParentBytes)..]);

    public byte ParentKind(int index) => Parents[(index * ParentBytes) + AssertionId.Size];

    private static ArgumentException NotCanonical() =>
        new("the body is not canonical: check records before they are stored");

    private ByteReader ReaderAt(int field)
    {
        var reader = new ByteReader(_rest);
        reader.Bytes(ClaimObject.MaxBytes);
        for (; field > 0; field--)
        {
            reader.Bytes(Assertion.MaxSourceUriBytes);
        }

        return reader;
    }
}
