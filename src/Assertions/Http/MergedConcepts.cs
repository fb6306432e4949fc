using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Lists a concept whose children are spread over several nodes.</summary>
/// <remarks>Any node may hold part of a child, so each page is built from all children, up to <see cref="MaxChildren"/>
/// per node. This limits browsing through a node that does not serve all ranges: beyond it, the response omits the last
/// children and reports that.</remarks>
internal sealed class MergedConcepts(AssertionCluster cluster)
{
    /// <summary>The maximum number of children fetched from one node.</summary>
    public const int MaxChildren = 2000;

    private const int PageSize = 200;

    public async Task AnswerAsync(Exchange exchange, Route route)
    {
        var map = exchange.Map;
        var here = await exchange.AnswerHereAsync(route, _ => true);
        if (here.Status != StatusCodes.Status200OK)
        {
            await exchange.PassOnAsync(here); // what is wrong with the question is wrong everywhere
            return;
        }

        var failed = new List<NodeId>();
        for (var turn = 0; turn < MergedReads.MaxTurns && Speakers.Choose(map, default, failed) is { } speakers; turn++)
        {
            var passage = new Passage(map.RangesVersion, speakers);
            var parts = await Task.WhenAll(speakers.Select(node => AskAsync(exchange, route, map, passage, node)));
            if (parts.All(part => part.Pages is not null))
            {
                await WriteAsync(exchange, [.. parts.Select(part => part.Pages!)]);
                return;
            }

            failed.AddRange(speakers.Where((_, i) => parts[i] is { Pages: null, Refusal: not { IsStaleRoute: true } }));
            map = parts.Any(part => part.Refusal is { IsStaleRoute: true }) ? await cluster.MapAfterAsync(map, [.. parts.Select(part => part.Refusal)], exchange.Aborted) : map;
        }

        await exchange.RefuseAsync(OwnerCalls.Unreachable("an owner of some of the ranges"));
    }

    /// <summary>Fetches all pages from one node; null if it refuses or does not reply.</summary>
    private async Task<(List<JsonElement>? Pages, PeerAnswer? Refusal)> AskAsync(Exchange exchange, Route route, ClusterMap map, Passage passage, NodeId node)
    {
        var pages = new List<JsonElement>();
        for (string? cursor = null; pages.Count < MaxChildren / PageSize; cursor = pages[^1].GetProperty("next").GetString())
        {
            var text = $"{exchange.Target.Path}?limit={PageSize}{(cursor is null ? "" : "&cursor=" + cursor)}";
            RequestTarget.TryRead(text, out var target);
            var answer = node == map.Self
                ? await exchange.AnswerHereAsync(route, MergedReads.RuleOf(map, passage), target)
                : await cluster.Http.AskAsync(map.Find(node)!.Api, OwnerCalls.RequestOf(exchange, passage, target: text), OwnerCalls.TurnOf(exchange), exchange.Aborted);
            if (answer is not { Status: StatusCodes.Status200OK })
            {
                return (null, answer);
            }

            pages.Add(JsonDocument.Parse(answer.Body).RootElement);
            if (!pages[^1].TryGetProperty("next", out _))
            {
                break;
            }
        }

        return (pages, null);
    }

    private static Task WriteAsync(Exchange exchange, IReadOnlyList<List<JsonElement>> parts)
    {
        var children = new Dictionary<Utf8Text, ConceptSummary>(); // ordered below
        foreach (var child in parts.SelectMany(pages => pages).SelectMany(page => page.GetProperty("children").EnumerateArray()).Select(Read))
        {
            children[child.Path] = children.TryGetValue(child.Path, out var known) ? Unite(known, child) : child;
        }

        var fingerprint = QueryRoutes.FingerprintOf(exchange);
        Parameters.Number(exchange, "limit", 1, int.MaxValue, ConceptRoutes.DefaultLimit, out var limit);
        QueryCursor.TryReadPlace(exchange.Parameter("cursor"), fingerprint, out var place);
        Utf8Text.TryCreate(place, out var after);
        var ordered = children.Values.OrderBy(PlaceOf).ToList();
        var rest = ordered.Skip(after.IsEmpty ? 0 : 1 + ordered.FindLastIndex(child => child.Path == after || PlaceOf(child) < after)).ToList();
        var first = parts.Select(pages => pages[0]).ToList();
        exchange.Context.Response.Headers.CacheControl = "no-cache";
        return exchange.AnswerAsync(200, json =>
        {
            json.WriteString("path", first[0].GetProperty("path").GetString());
            ConceptRoutes.WriteCount(json, new ClaimCount(first.Sum(page => page.GetProperty("claims").GetInt32()), first.Exists(page => page.TryGetProperty("moreClaims", out _))));

            // The concept itself is in a single range.
            json.WritePropertyName("predicates");
            first.MaxBy(page => page.GetProperty("predicates").GetArrayLength()).GetProperty("predicates").WriteTo(json);
            ConceptRoutes.WriteIf(json, "morePredicates", first.Exists(page => page.TryGetProperty("morePredicates", out _)));
            ConceptRoutes.WriteChildren(json, rest.Take((int)limit));
            ConceptRoutes.WriteIf(json, "moreChildren", parts.Any(pages => pages[^1].TryGetProperty("next", out _)));
            if (rest.Count > limit)
            {
                json.WriteString("next", QueryCursor.Write(fingerprint, rest[(int)limit - 1].Path.Span));
            }
        });
    }

    /// <summary>A child's position in a single-node scan: at its own claims, or else at those of its descendants, which
    /// sort after siblings such as a-b.</summary>
    private static Utf8Text PlaceOf(ConceptSummary child) =>
        child.HasOwn || child.Path.Span[^1] == (byte)'/' ? child.Path : Utf8Text.Of(child.Path + "/");

    private static ConceptSummary Read(JsonElement child) => new(
        Utf8Text.Of(child.GetProperty("path").GetString()!), child.GetProperty("hasClaims").GetBoolean(), child.GetProperty("hasChildren").GetBoolean(),
        new ClaimCount(child.GetProperty("claims").GetInt32(), child.TryGetProperty("moreClaims", out _)),
        (uint)(child.GetProperty("conflict").GetDecimal() * Ppm.One),
        child.TryGetProperty("verdict", out var verdict) ? Enum.Parse<Verdict>(verdict.GetString()!) : null,
        child.TryGetProperty("conflictIsPartial", out _));

    private static ConceptSummary Unite(ConceptSummary left, ConceptSummary right)
    {
        var worse = right.Verdict is not null && (left.Verdict is null || (right.ConflictPpm, right.Verdict.Value).CompareTo((left.ConflictPpm, left.Verdict.Value)) > 0) ? right : left;
        return new ConceptSummary(
            left.Path, left.HasOwn || right.HasOwn, left.HasBelow || right.HasBelow,
            new ClaimCount(left.Claims.Count + right.Claims.Count, left.Claims.HasMore || right.Claims.HasMore), worse.ConflictPpm, worse.Verdict, left.IsPartial || right.IsPartial);
    }
}
