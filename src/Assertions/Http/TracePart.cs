using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>What one node knows of some claims of a trace, whose ids the request lists in place of one.</summary>
/// <param name="States">The claims in its ranges that the client may read.</param>
/// <param name="Children">The first that refer to the first id, one more than the limit at most.</param>
internal sealed record TracePart(List<ClaimState> States, List<ParentLink> Children)
{
    public const char IdSeparator = ',';
    public const int MaxIds = 64;

    public static Task AnswerAsync(Exchange exchange, AssertionService service)
    {
        var ids = new List<AssertionId>();
        foreach (var text in exchange.Variable.Split(IdSeparator))
        {
            if (!AssertionId.TryParse(text.AsSpan(), out var id) || ids.Count == MaxIds)
            {
                return exchange.RefuseAsync(RefusalCodes.BadId, $"another node may ask for 1 to {MaxIds} ids");
            }

            ids.Add(id);
        }

        return exchange.AnswerAsync(200, "application/octet-stream", Encode(exchange, service, ids));
    }

    /// <summary>Null if it is malformed.</summary>
    public static TracePart? Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var (part, records) = (new TracePart([], []), new List<Record?>());
        for (var left = reader.Varint(); left > 0 && !reader.Failed; left--)
        {
            part.Children.Add(new ParentLink(AssertionId.Read(ref reader), (ParentKind)reader.Byte()));
        }

        while (reader.Remaining > 0 && !reader.Failed)
        {
            records.Add(RecordCodec.TryRead(reader.Bytes(bytes.Length).ToArray()));
        }

        var claims = records.OfType<Record>().GroupBy(record => record.Id);
        part.States.AddRange(claims.Select(claim => ClaimState.Of([.. claim])).OfType<ClaimState>());
        return reader.Failed || records.Contains(null) ? null : part;
    }

    private static ReadOnlyMemory<byte> Encode(Exchange exchange, AssertionService service, List<AssertionId> ids)
    {
        using var reader = service.Read();
        var writer = new ByteWriter();
        var children = reader.Children(ids[0], null, exchange.Limits.Reads.Children + 1)
            .Where(child => ClaimRights.May(exchange, []) || SubjectOf(child.Id) is not null).ToList();
        writer.Varint((ulong)children.Count);
        foreach (var child in children)
        {
            child.Id.Write(writer);
            writer.Byte((byte)child.Kind);
        }

        var spoken = ids.Where(id => SubjectOf(id) is { } subject && exchange.Only!(subject.Span));
        foreach (var record in spoken.SelectMany(reader.RecordsOf))
        {
            writer.Bytes(RecordCodec.Encode(record));
        }

        return writer.WrittenMemory;

        ConceptPath? SubjectOf(AssertionId id) =>
            reader.Claim(id) is { } claim && ClaimRights.May(exchange, claim.Subject.Span) ? claim.Subject : null;
    }
}
