using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;

namespace Trefoil.Assertions.Http;

/// <summary>Browsing the tree of concepts.</summary>
internal sealed class ConceptRoutes(AssertionService service)
{
    /// <summary>Children of a page, where the client does not say.</summary>
    public const int DefaultLimit = 50;
    public const int MaxLimit = 200;

    public Task BrowseAsync(Exchange exchange)
    {
        var fingerprint = QueryRoutes.FingerprintOf(exchange);
        var (limit, place) = ((long)DefaultLimit, ReadOnlyMemory<byte>.Empty);
        var invalid = PathOf(exchange, out var path)
            ?? Parameters.Number(exchange, "limit", 1, MaxLimit, DefaultLimit, out limit)
            ?? QueryCursor.TryReadPlace(exchange.Parameter("cursor"), fingerprint, out place)
            ?? Valid(place, path.Span);
        if (invalid is not null)
        {
            return exchange.RefuseAsync(invalid);
        }

        Utf8Text.TryCreate(place, out var after);
        ConceptPage page;
        using (var reader = service.Read(exchange.Only))
        {
            page = AssertionEngine.Browse(
                reader, path, after, (int)limit, service.NowMs, exchange.Aborted, exchange.Reads);
        }

        exchange.Context.Response.Headers.CacheControl = "no-cache";
        return exchange.AnswerAsync(200, json => Write(json, path, page, fingerprint));
    }

    private static Invalid? PathOf(Exchange exchange, out Utf8Text path) =>
        (RequestTarget.DecodePath(exchange.Variable, out path) ?? QueryRoutes.Under(path, default, out _)) is { } invalid ? invalid with { Field = "/path" } : null;

    /// <summary>A cursor outside the path would show what the user may not read.</summary>
    private static Invalid? Valid(ReadOnlyMemory<byte> place, ReadOnlySpan<byte> path) => Utf8Text.TryCreate(place, out _)
        && (place.IsEmpty || (place.Span.StartsWith(path)
            && (path is [] or [.., (byte)'/'] || place.Span[path.Length..] is [(byte)'/', ..])))
        ? null
        : new Invalid(RefusalCodes.BadCursor, "?cursor", "invalid cursor: use the next field of a response");

    private static void Write(Utf8JsonWriter json, Utf8Text path, ConceptPage page, byte[] fingerprint)
    {
        json.WriteString("path", path.Span);
        WriteCount(json, page.Claims);
        json.WriteStartArray("predicates");
        foreach (var own in page.Own)
        {
            json.WriteStartObject();
            json.WriteString("predicate", own.Predicate.Span);
            json.WriteNumber("candidates", own.Answer.Candidates);
            WriteConflict(json, own.Answer.ConflictPpm, own.Answer.Verdict);
            WriteIf(json, "isPartial", own.IsPartial);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        WriteIf(json, "morePredicates", page.HasMoreOwn);
        WriteChildren(json, page.Below);
        if (!page.Next.IsEmpty)
        {
            json.WriteString("next", QueryCursor.Write(fingerprint, page.Next.Span));
        }
    }

    /// <summary>The children of a place.</summary>
    public static void WriteChildren(Utf8JsonWriter json, IEnumerable<ConceptSummary> children)
    {
        json.WriteStartArray("children");
        foreach (var child in children)
        {
            json.WriteStartObject();
            json.WriteString("path", child.Path.Span);
            json.WriteBoolean("hasClaims", child.HasOwn);
            json.WriteBoolean("hasChildren", child.HasBelow);
            WriteCount(json, child.Claims);
            WriteConflict(json, child.ConflictPpm, child.Verdict);
            WriteIf(json, "conflictIsPartial", child.IsPartial);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>How many claims a place has.</summary>
    public static void WriteCount(Utf8JsonWriter json, ClaimCount count)
    {
        json.WriteNumber("claims", count.Count);
        WriteIf(json, "moreClaims", count.HasMore);
    }

    /// <summary>Marks say that something is not whole; without them it is.</summary>
    public static void WriteIf(Utf8JsonWriter json, string name, bool marked)
    {
        if (marked)
        {
            json.WriteBoolean(name, true);
        }
    }

    private static void WriteConflict(Utf8JsonWriter json, uint conflictPpm, Verdict? verdict)
    {
        json.WriteNumber("conflict", Ppm.ToDecimal(conflictPpm));
        if (verdict is { } given)
        {
            json.WriteString("verdict", given.ToString());
        }
    }
}
