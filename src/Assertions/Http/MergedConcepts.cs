using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Lists a concept whose children are spread over several nodes.</summary>
internal sealed class MergedConcepts(AssertionCluster cluster)
{
    public async Task AnswerAsync(Exchange exchange, Route route)
    {
        var map = exchange.Map;
        var here = await exchange.AnswerHereAsync(route, _ => true);
        if (here.Status != StatusCodes.Status200OK)
        {
            await exchange.PassOnAsync(here); // what is wrong with the question is wrong everywhere
            return;
        }

        Parameters.Number(exchange, "limit", 1, ConceptRoutes.MaxLimit, ConceptRoutes.DefaultLimit, out var limit);
        QueryCursor.TryReadPlace(exchange.Parameter("cursor"), QueryRoutes.FingerprintOf(exchange), out var place);
        Utf8Text.TryCreate(place, out var after);
        var failed = new List<NodeId>();
        for (var turn = 0; turn < MergedReads.MaxTurns && Speakers.Choose(map, default, failed) is { } speakers; turn++)
        {
            var passage = new Passage(map.RangesVersion, speakers);
            var parts = speakers.Select(node => PartOn(exchange, route, map, passage, node)).ToList();
            var (children, hasMore) = await new ConceptMerge(parts).PageAsync(after, (int)limit);
            if (!parts.Exists(part => part.HasFailed))
            {
                await WriteAsync(exchange, parts, children, hasMore);
                return;
            }

            failed.AddRange(speakers.Where((_, i) => parts[i] is { HasFailed: true, Refusal: not { IsStaleRoute: true } }));
            map = parts.Any(part => part.Refusal is { IsStaleRoute: true }) ? await cluster.MapAfterAsync(map, [.. parts.Select(part => part.Refusal)], exchange.Aborted) : map;
        }

        await exchange.RefuseAsync(OwnerCalls.Unreachable("an owner of some of the ranges"));
    }

    private ConceptPart PartOn(Exchange exchange, Route route, ClusterMap map, Passage passage, NodeId node) =>
        new(async (after, limit) =>
        {
            var cursor = after.IsEmpty ? "" : $"&cursor={QueryCursor.Write(QueryRoutes.FingerprintOf(exchange), after.Span)}";
            var text = $"{exchange.Target.Path}?limit={limit}{cursor}";
            RequestTarget.TryRead(text, out var target);
            return node == map.Self
                ? await exchange.AnswerHereAsync(route, MergedReads.RuleOf(map, passage), target)
                : await cluster.AskAsync(map.Find(node)!, OwnerCalls.RequestOf(exchange, passage, target: text), OwnerCalls.TurnOf(exchange), exchange.Aborted);
        });

    private static Task WriteAsync(Exchange exchange, List<ConceptPart> parts, List<ConceptSummary> children, bool hasMore)
    {
        var pages = parts.ConvertAll(part => part.Page);
        exchange.Context.Response.Headers.CacheControl = "no-cache";
        return exchange.AnswerAsync(200, json =>
        {
            json.WriteString("path", pages[0].GetProperty("path").GetString());
            ConceptRoutes.WriteCount(json, new ClaimCount(pages.Sum(page => page.GetProperty("claims").GetInt32()), pages.Exists(page => page.TryGetProperty("moreClaims", out _))));

            // The concept itself is in a single range.
            json.WritePropertyName("predicates");
            pages.MaxBy(page => page.GetProperty("predicates").GetArrayLength()).GetProperty("predicates").WriteTo(json);
            ConceptRoutes.WriteIf(json, "morePredicates", pages.Exists(page => page.TryGetProperty("morePredicates", out _)));
            ConceptRoutes.WriteChildren(json, children);
            if (hasMore)
            {
                json.WriteString("next", QueryCursor.Write(QueryRoutes.FingerprintOf(exchange), children[^1].Path.Span));
            }
        });
    }
}
