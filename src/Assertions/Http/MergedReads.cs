using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Scatter-gather for multi-subject queries: asks one node per range and merges the results.</summary>
internal sealed class MergedReads(AssertionCluster cluster)
{
    /// <summary>The maximum number of attempts when a node does not reply or the ranges change.</summary>
    public const int MaxTurns = 3;

    /// <summary>Selects the subjects that this node covers in a scatter-gather query.</summary>
    public static SubjectRule RuleOf(ClusterMap map, Passage passage)
    {
        var ranges = passage.SpokenFor(map.Self, map.Ranges);
        return subject => map.RangeOf(subject) is { } range && ranges.Contains(range.Id);
    }

    /// <summary>Answers a route whose answer is a page of subjects and predicates.</summary>
    public async Task AnswerAsync(Exchange exchange, Route route, Utf8Text prefix)
    {
        if (await GatherAsync(exchange, route, prefix, exchange.Target) is { } answers)
        {
            await (answers is [var only] ? exchange.PassOnAsync(only) : WriteAsync(exchange, answers));
        }
    }

    /// <summary>The answers of nodes that cover the prefix together; null if the client has got a refusal.</summary>
    public async Task<IReadOnlyList<PeerAnswer>?> GatherAsync(
        Exchange exchange, Route route, Utf8Text prefix, RequestTarget target)
    {
        var (map, failed) = (exchange.Map, new List<NodeId>());
        PeerAnswer? behind = null;
        for (var turn = 0; turn < MaxTurns && Speakers.Choose(map, prefix.Span, failed) is { } speakers; turn++)
        {
            var passage = new Passage(map.RangesVersion, speakers);
            var others = speakers.Where(node => node != map.Self).ToList();

            // Run locally first: a query that is invalid here is invalid on every node.
            var here = await exchange.AnswerHereAsync(route, RuleOf(map, passage), target);
            if (here.Status != StatusCodes.Status200OK)
            {
                await exchange.PassOnAsync(here);
                return null;
            }

            var request = OwnerCalls.RequestOf(exchange, passage, target: target.Raw);
            var answers = await Task.WhenAll(others.Select(node => cluster.AskAsync(map.Find(node)!, request, OwnerCalls.TurnOf(exchange), exchange.Aborted)));
            if (answers.All(answer => answer is { Status: StatusCodes.Status200OK }))
            {
                return [here, .. answers!];
            }

            if (answers.FirstOrDefault(answer => answer is { Status: >= 400 and < 500, IsStaleRoute: false }) is { } refusal)
            {
                await exchange.PassOnAsync(refusal);
                return null;
            }

            behind ??= answers.FirstOrDefault(IsBehind);
            failed.AddRange(others.Where((_, i) => answers[i] is null or { Status: >= 500 }));
            map = answers.Any(answer => answer is { IsStaleRoute: true }) ? await cluster.MapAfterAsync(map, answers, exchange.Aborted) : map;
        }

        // Clients wait longer for an owner that is catching up than for one that is gone.
        await (behind is not null
            ? exchange.PassOnAsync(behind)
            : exchange.RefuseAsync(OwnerCalls.Unreachable("an owner of some of the ranges")));
        return null;
    }

    private static bool IsBehind(PeerAnswer? answer) => answer is { Status: StatusCodes.Status503ServiceUnavailable }
        && answer.Body.Span.IndexOf(Encoding.ASCII.GetBytes($"\"{ProblemCodes.NotCaughtUp}\"")) >= 0;

    private static Task WriteAsync(Exchange exchange, IReadOnlyList<PeerAnswer> answers)
    {
        exchange.Memory.Hold(2 * answers.Sum(answer => (long)answer.Body.Length)); // with their parsed form
        var pages = answers.Select(answer => JsonDocument.Parse(answer.Body).RootElement).ToList();
        var list = pages[0].TryGetProperty("changes", out _) ? "changes" : "answers";
        var fingerprint = QueryRoutes.FingerprintOf(exchange);
        Parameters.Number(exchange, "limit", 1, int.MaxValue, QueryRoutes.DefaultLimit, out var limit);
        var (items, next) = PageMerge.Merge(
            [.. pages.Select(page => (page.GetProperty(list).EnumerateArray().ToList(), ThroughOf(page, fingerprint)))],
            exchange.Target.Path == ContestedRoute.Path ? ContestedRoute.RankOf : static _ => [], (int)limit);
        exchange.Context.Response.Headers.CacheControl = "no-cache";
        return exchange.AnswerAsync(200, json =>
        {
            foreach (var member in pages[0].EnumerateObject().Where(member => member.Name != "next"))
            {
                json.WritePropertyName(member.Name);
                if (member.Name == list)
                {
                    json.WriteStartArray();
                    foreach (var item in items)
                    {
                        item.WriteTo(json);
                    }

                    json.WriteEndArray();
                }
                else if (member.Name == "stableThrough")
                {
                    json.WriteNumberValue(pages.Min(page => page.GetProperty(member.Name).GetInt64()));
                }
                else if (member.Name == "mayChange")
                {
                    json.WriteBooleanValue(pages.Any(page => page.GetProperty(member.Name).GetBoolean()));
                }
                else
                {
                    member.Value.WriteTo(json);
                }
            }

            if (next is not null)
            {
                json.WriteString("next", QueryCursor.Write(fingerprint, next));
            }
        });
    }

    private static byte[]? ThroughOf(JsonElement page, byte[] fingerprint) =>
        page.TryGetProperty("next", out var next)
        && QueryCursor.TryReadPlace(Utf8Text.Of(next.GetString()!), fingerprint, out var place) is null
            ? place.ToArray()
            : null;
}
