using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;

namespace Trefoil.Assertions.Http;

/// <summary>A trace whose claims are in any ranges: asks one owner of each, once for each generation of parents.</summary>
internal sealed class MergedTrace(AssertionCluster cluster)
{
    public const string Pattern = Path + "{id}";

    private const string Path = "/v1/trace/";

    private readonly MergedReads _reads = new(cluster);

    public async Task AnswerAsync(Exchange exchange, Route route)
    {
        AssertionId id = default;
        if ((ProvenanceRoutes.DepthOf(exchange, out var depth) ?? exchange.Id(out id)) is { } invalid)
        {
            await exchange.RefuseAsync(invalid);
            return;
        }

        var known = new Dictionary<AssertionId, ClaimState?>(); // looked up, never walked
        if (await FetchAsync(exchange, route, [id], known) is not { } children)
        {
            return;
        }

        if (known[id] is not { } state)
        {
            await route.Handle(exchange); // Every node knows whether it was redacted.
            return;
        }

        var limits = exchange.Reads;
        while (true)
        {
            var (claims, isCut) = AssertionEngine.Ancestors(id, state, (int)depth, limits, known.GetValueOrDefault);
            var missing = claims.Select(claim => claim.Id).Where(each => !known.ContainsKey(each));
            if (missing.Take(TracePart.MaxIds).ToList() is not [_, ..] next)
            {
                var trace = new Trace(claims, [.. children.Take(limits.Children)], isCut || children.Count > limits.Children);
                await ProvenanceRoutes.WriteAsync(exchange, trace);
                return;
            }

            if (await FetchAsync(exchange, route, next, known) is null)
            {
                return;
            }
        }
    }

    /// <summary>Adds claims to those known, and returns the children of the first. Null if the client has got a refusal.</summary>
    private async Task<List<ParentLink>?> FetchAsync(
        Exchange exchange, Route route, List<AssertionId> ids, Dictionary<AssertionId, ClaimState?> known)
    {
        RequestTarget.TryRead(Path + string.Join(TracePart.IdSeparator, ids), out var target);
        if (await _reads.GatherAsync(exchange, route, default, target) is not { } answers)
        {
            return null;
        }

        var parts = answers.Select(answer => TracePart.Decode(answer.Body.Span)).OfType<TracePart>().ToList();
        if (parts.Count < answers.Count)
        {
            await exchange.RefuseAsync(ProblemCodes.Internal, "another node sent a malformed part of the trace");
            return null;
        }

        ids.ForEach(id => known[id] = null);
        foreach (var state in parts.SelectMany(part => part.States))
        {
            known[state.Id] = state;
        }

        return [.. parts.SelectMany(part => part.Children).DistinctBy(child => child.Id).OrderBy(child => child.Id)];
    }
}
