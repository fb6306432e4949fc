using System.Text.Json;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Sharding;

namespace Trefoil.Assertions.Http;

/// <summary>Counts and redacts all claims of a subject or prefix, and tells how far each node has purged its
/// files.</summary>
/// <remarks>Every node redacts what it holds, whether it owns it or not, because former owners and hints have
/// copies too.</remarks>
internal sealed class ErasureRoutes(AssertionService service, AssertionCluster cluster)
{
    /// <summary>The most claims that a node redacts for one request.</summary>
    private const int StepClaims = 4000;

    private static readonly Invalid Unowned = OwnerCalls.Unreachable("an owner of some of the ranges");

    private static readonly Invalid NoSecondCopy = new(
        ProblemCodes.TooFewCopies, "", $"an erasure needs a second node: nothing was erased. {Refusals.MissingNode}");

    private static readonly Invalid Unconfirmed = OwnerCalls.Unreachable("a second node to store the erasure");

    private readonly MergedReads _merged = new(cluster);

    public Route Preview =>
        field ??= new("GET", "/v1/admin/erase", Need.AdminClaims, About.Content, CountAsync, "subject", "prefix");

    /// <summary>Redacts some claims. Nodes take turns and send their redactions to all, so few are
    /// made twice.</summary>
    public async Task EraseAsync(Exchange exchange)
    {
        var refusal = Select(exchange, out var selection) ?? CheckOwners(exchange, selection);
        var needsPeer = !exchange.IsPassedOn && exchange.Map.MinCopies > 1;
        refusal ??= needsPeer && exchange.Map.LacksSecondCopy ? NoSecondCopy : null;

        // Erasing what can be reached does no harm. The mark says that nodes which are down may have further claims.
        refusal ??= exchange.IsPassedOn
            ? null
            : await new QuorumReads(cluster).FindReadersAsync(exchange, ReadRule.Stale);
        (var redacted, refusal) = refusal is null ? await RedactHereAsync(exchange, selection) : (0, refusal);
        if (refusal is not null)
        {
            await exchange.RefuseAsync(refusal);
            return;
        }

        List<Reply> answers = [];
        foreach (var peer in PeersToAsk(exchange).TakeWhile(_ => redacted < StepClaims))
        {
            var reply = await AskAsync(exchange, peer);
            redacted += reply.Answer?.GetProperty("redacted").GetInt32() ?? 0;
            answers.Add(reply);
        }

        exchange.Identity.AuditAdmin($"{redacted} claims"); // The subject itself must not reach a log.
        if (needsPeer && answers.Count > 0 && answers.TrueForAll(reply => reply.Answer is null))
        {
            await exchange.RefuseAsync(Unconfirmed);
            return;
        }

        await exchange.AnswerAsync(200, json =>
        {
            json.WriteNumber("redacted", redacted);
            json.WriteBoolean("more", redacted >= StepClaims);
            json.WriteNumber(
                "rangeBounds", exchange.Map.Ranges.Ranges.Count(range => selection.Includes(range.Start.Span)));
            WriteNodes(json, exchange.Map, answers);
            WriteSkipped(json, answers);
        });
    }

    /// <summary>Hurries the purge of every node, and reports its progress.</summary>
    public async Task PurgeAsync(Exchange exchange)
    {
        if (Problem() is { } problem)
        {
            await exchange.RefuseAsync(problem);
            return;
        }

        service.Purger!.Hurry();
        var answers = await Task.WhenAll(PeersToAsk(exchange).Select(peer => AskAsync(exchange, peer)));
        await exchange.AnswerAsync(200, json => WriteNodes(json, exchange.Map, answers));
    }

    /// <summary>Without ranges, as in a static cluster, each node has claims of its own.</summary>
    private static bool SharesClaims(ClusterMap map, ClusterPeer peer) =>
        peer.KeepsAssertions && map.Ranges.ShardCount > 0;

    /// <summary>All members, because one with assertions off may have stored some before.</summary>
    private static IEnumerable<ClusterPeer> PeersToAsk(Exchange exchange) =>
        exchange.IsPassedOn ? [] : exchange.Map.Peers;

    /// <summary>Names the members that may have such claims on disk, but that this node cannot make erase
    /// them.</summary>
    private static void WriteSkipped(Utf8JsonWriter json, IEnumerable<Reply> answers)
    {
        json.WriteStartArray("skipped");
        foreach (var reply in answers.Where(reply => reply is { IsOff: true, HasNoStore: false }))
        {
            json.WriteStartObject();
            json.WriteString("address", reply.Peer.Api.ToString());
            json.WriteString("reason", ProblemCodes.AssertionsOff);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static long Sum(IEnumerable<JsonElement> counts, string name) =>
        counts.Sum(part => part.GetProperty(name).GetInt64());

    private static Invalid? CheckOwners(Exchange exchange, KeySelection selection) =>
        exchange.IsPassedOn || exchange.Map.IsAlone || Speakers.Choose(exchange.Map, selection.Path.Span, []) is not null
            ? null
            : Unowned;

    private static Task AnswerCountsAsync(Exchange exchange, long claims, long subjects)
    {
        exchange.Context.Response.Headers.CacheControl = "no-store";
        return exchange.AnswerAsync(200, json =>
        {
            json.WriteNumber("claims", claims);
            json.WriteNumber("subjects", subjects);
        });
    }

    private async Task CountAsync(Exchange exchange)
    {
        if (Select(exchange, out var selection) is { } invalid)
        {
            await exchange.RefuseAsync(invalid);
        }
        else if (exchange.Only is not null || exchange.IsPassedOn || exchange.Map.IsAlone)
        {
            await CountSeparateAsync(exchange, selection);
        }
        else if (await _merged.GatherAsync(exchange, Preview, selection.Path, exchange.Target) is { } parts)
        {
            var counts = parts.Select(part => JsonElement.Parse(part.Body.Span)).ToList();
            await AnswerCountsAsync(exchange, Sum(counts, "claims"), Sum(counts, "subjects"));
        }
    }

    /// <summary>Counts here, and on the members that keep claims of their own.</summary>
    private async Task CountSeparateAsync(Exchange exchange, KeySelection selection)
    {
        var separate = PeersToAsk(exchange).Where(_ => exchange.Map.Ranges.ShardCount == 0);
        var replies = await Task.WhenAll(separate.Select(peer => AskAsync(exchange, peer)));
        if (Array.Find(replies, reply => reply is { Answer: null, HasNoStore: false }) is { } uncounted)
        {
            if (!exchange.Rule.AllowsMark(cluster.Barriers.AllowsStaleReads))
            {
                await exchange.RefuseAsync(OwnerCalls.Unreachable($"the claims of {uncounted.Peer.Api}"));
                return;
            }

            exchange.Context.Response.Headers[IncompleteAnswer.Header] = IncompleteAnswer.Warning;
        }

        var (claims, subjects) = CountHere(exchange, selection);
        var counts = replies.Select(reply => reply.Answer).OfType<JsonElement>().ToList();
        await AnswerCountsAsync(exchange, claims + Sum(counts, "claims"), subjects + Sum(counts, "subjects"));
    }

    private (long Claims, long Subjects) CountHere(Exchange exchange, KeySelection selection)
    {
        using var reader = service.Read(exchange.Only);
        var (claims, subjects) = (0L, 0L);
        foreach (var (_, isFirst) in reader.IdsUnder(selection))
        {
            exchange.Aborted.ThrowIfCancellationRequested();
            (claims, subjects) = (claims + 1, subjects + (isFirst ? 1 : 0));
        }

        return (claims, subjects);
    }

    private Invalid? Problem() => service.Purger is null
        ? new(ProblemCodes.NotOnOneNode, "", "only a Trefoil node can purge its files")
        : null;

    private Invalid? Select(Exchange exchange, out KeySelection selection)
    {
        if (QueryRoutes.Select(exchange, required: false, out selection) is { } invalid)
        {
            return invalid;
        }

        return selection.Path.IsEmpty
            ? new(RefusalCodes.MissingParameter, "?subject", "name a subject, or a prefix that is not empty")
            : ClaimRights.OnSubject(exchange, selection.Path.Span) ?? Problem();
    }

    private async Task<(int Redacted, Invalid? Refusal)> RedactHereAsync(Exchange exchange, KeySelection selection)
    {
        if (cluster.ClockProblem is { } problem)
        {
            return (0, new(ProblemCodes.ClockOff, "", problem));
        }

        if (FindHere(selection) is not [_, ..] ids)
        {
            return (0, null);
        }

        List<Record> redactions = [];
        var (result, _) = await service.WriteAsync((clock, records) =>
            (redactions = records).AddRange(ids.Select(id => new Record.Redaction(id, clock()))));
        if (result is not PostResult.Stored)
        {
            return (0, cluster.RefusalOf(result));
        }

        // A peer that misses these finds its own copies in its turn.
        var tags = cluster.JournalForAll();
        var sharing = exchange.Map.Peers.Where(peer => peer.IsAlive && SharesClaims(exchange.Map, peer));
        await Task.WhenAll(sharing.Select(peer => cluster.Records.StoreAsync(
            peer.Rpc, redactions, tags, hintFor: default, exchange.TimeLeft / 2, CancellationToken.None)));
        return (ids.Count, null);
    }

    private List<AssertionId> FindHere(KeySelection selection)
    {
        using var reader = service.Read();
        List<AssertionId> stored = [.. reader.IdsUnder(selection).Take(StepClaims).Select(claim => claim.Id)];
        return stored.Count == StepClaims ? stored : [.. stored.Union(service.Purger!.Hinted(selection)).Take(StepClaims)];
    }

    private async Task<Reply> AskAsync(Exchange exchange, ClusterPeer peer)
    {
        var request = OwnerCalls.RequestOf(exchange, new Passage(exchange.Map.RangesVersion, []));
        var answer = peer.IsAlive
            ? await cluster.Http.AskAsync(peer.Api, request, OwnerCalls.TurnOf(exchange), exchange.Aborted)
            : null;
        return answer switch
        {
            null => new(peer),
            { Status: 200 } => new(peer, JsonElement.Parse(answer.Body.Span)),
            _ => new(peer, Refusal: DetailOf(answer.Body.Span) ?? $"status {answer.Status}"),
        };
    }

    private static string? DetailOf(ReadOnlySpan<byte> problem)
    {
        try
        {
            return JsonElement.Parse(problem).TryGetProperty("detail", out var detail) ? detail.GetString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private void WriteNodes(Utf8JsonWriter json, ClusterMap map, IEnumerable<Reply> answers)
    {
        var own = map.Topology.Find(map.Self)?.Endpoints;
        json.WriteStartArray("nodes");
        json.WriteStartObject();
        json.WriteString("node", map.Self.ToString());
        json.WriteString("address", own is null ? "" : new Primitives.HostPort(own.Host, own.ApiPort).ToString());
        json.WriteString("state", "up");
        json.WriteNumber("redactions", service.Counts.Redactions);
        json.WriteNumber("purged", service.Purger!.Purged);
        json.WriteEndObject();
        foreach (var (peer, answer, refusal) in answers.Where(reply => !reply.IsOff))
        {
            if (answer is { } given)
            {
                given.GetProperty("nodes")[0].WriteTo(json);
                continue;
            }

            json.WriteStartObject();
            json.WriteString("node", peer.Id.ToString());
            json.WriteString("address", peer.Api.ToString());
            var mayAnswerLater = refusal is not null || (peer.IsAlive && SharesClaims(map, peer));
            json.WriteString("state", mayAnswerLater ? "silent" : "down");
            if (refusal is not null)
            {
                json.WriteString("refusal", refusal);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private sealed record Reply(ClusterPeer Peer, JsonElement? Answer = null, string? Refusal = null)
    {
        public bool IsOff => Refusal?.EndsWith(ProblemCodes.OffRemedy, StringComparison.Ordinal) == true;

        public bool HasNoStore => Refusal?.EndsWith(ProblemCodes.OffWithoutStore, StringComparison.Ordinal) == true;
    }
}
