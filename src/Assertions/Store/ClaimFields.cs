using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>What the indexes need of a canonical body, without decoding the rest of it or allocating.</summary>
internal readonly ref struct ClaimFields
{
    private const int FieldsBetween = 8; // from the predicate to the parents
    private const int AgentField = 4; // among those
    private const int ParentBytes = AssertionId.Size + 1;

    private ClaimFields(ReadOnlySpan<byte> subject, ReadOnlySpan<byte> predicate, ReadOnlySpan<byte> parents)
    {
        Subject = subject;
        Predicate = predicate;
        Parents = parents;
    }

    public ReadOnlySpan<byte> Subject { get; }

    public ReadOnlySpan<byte> Predicate { get; }

    public ReadOnlySpan<byte> Agent { get; private init; }

    /// <summary>33 bytes each: id and kind.</summary>
    private ReadOnlySpan<byte> Parents { get; }

    public int ParentCount => Parents.Length / ParentBytes;

    /// <summary>The body must have been checked when it was received; another one is misuse and throws.</summary>
    public static ClaimFields Read(ReadOnlySpan<byte> body) => TryRead(body, out var fields)
        ? fields
        : throw new ArgumentException("the body is not canonical: check records before they are stored", nameof(body));

    public static bool TryRead(ReadOnlySpan<byte> body, out ClaimFields fields)
    {
        var reader = new ByteReader(body);
        var version = reader.Byte();
        var subject = reader.Bytes(ConceptPath.MaxBytes);
        var predicate = reader.Bytes(Assertion.MaxPredicateBytes);
        reader.Bytes(ClaimObject.MaxBytes);
        ReadOnlySpan<byte> agent = [];
        for (var field = 0; field < FieldsBetween; field++)
        {
            var bytes = reader.Bytes(Assertion.MaxSourceUriBytes);
            agent = field == AgentField ? bytes : agent;
        }

        var parents = reader.Bytes(Assertion.MaxParents * ParentBytes);
        fields = new ClaimFields(subject, predicate, parents) { Agent = agent };
        return !reader.Failed && version is AssertionCodec.Version or AssertionCodec.UpdateVersion;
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
}
