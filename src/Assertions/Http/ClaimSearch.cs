using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Assertions.Http;

/// <summary>Finds a claim by id, which hides its subject: locally, else on one owner per range in parallel.</summary>
internal sealed class ClaimSearch(AssertionCluster cluster, AssertionService service)
{
    private readonly OwnerCalls _owners = new(cluster);
    private readonly QuorumReads _quorum = new(cluster);

    /// <summary>Serves a request about one claim.</summary>
    public async Task AnswerAsync(Exchange exchange, Route route)
    {
        if (exchange.Id(out var id) is not null || IsAnsweredHere(exchange.Map, id, out var subject)
            || (subject is { } here && !ClaimRights.May(exchange, here.Span)))
        {
            await route.Handle(exchange);
            return;
        }

        var (answer, problem) = subject is { } known ? await _owners.AskAsync(exchange, known) : await AskAllAsync(exchange, OwnerCalls.RequestOf(exchange, new Passage(exchange.Map.RangesVersion, [])));
        if (subject is null && exchange.Map.Readers is not null && SubjectIn(answer) is { } found && !AreAllOwners(exchange.Map, found))
        {
            // A former owner may have answered, from a copy without the later votes and retractions.
            (answer, problem) = await _owners.AskAsync(exchange, found);
        }

        await (answer is not null ? exchange.PassOnAsync(answer) : problem is not null ? exchange.RefuseAsync(problem) : route.Handle(exchange));
    }

    /// <summary>A claim's subject; null if unknown or removed. A problem if some range could not be queried.</summary>
    public async Task<(ConceptPath? Subject, Invalid? Problem)> SubjectOfAsync(Exchange exchange, AssertionId id)
    {
        var (subject, problem) = await SearchAsync(exchange, id);
        var mayActHere =
            subject is null || exchange.Map.RangeOf(subject.Value.Span)?.IsOwnedBy(exchange.Map.Self) != false;
        if (problem is not null || !mayActHere || IsHere(id))
        {
            return (subject, problem);
        }

        // The act would be refused as one on an unknown claim, which only owners with all acknowledged claims may say.
        if (await _quorum.FindReadersAsync(exchange, rule: null) is { } refusal)
        {
            return (null, refusal);
        }

        var isBehind = exchange.IsPassedOn && !exchange.Map.MayRead(exchange.Map.Self);
        return isBehind ? (null, QuorumReads.NoQuorum)
            : exchange.Map.Readers is null ? (subject, null)
            : await SearchAsync(exchange, id);
    }

    private bool IsHere(AssertionId id)
    {
        using var reader = service.Read();
        return reader.Contains(id);
    }

    private async Task<(ConceptPath? Subject, Invalid? Problem)> SearchAsync(Exchange exchange, AssertionId id)
    {
        if (SubjectHere(id) is { } here)
        {
            return (here, null);
        }

        var request = new PeerRequest("GET", "/v1/assertions/" + id,
        [
            new(Passage.Header, new Passage(exchange.Map.RangesVersion, []).ToString()), OwnerCalls.Forwarding(exchange),
            .. OwnerCalls.Barrier(exchange),
            .. SearchCredentials(exchange).Select(value => KeyValuePair.Create("Authorization", value!)),
        ]);
        var (answer, problem) = default((PeerAnswer?, Invalid?));
        if (exchange.Home is { } home)
        {
            // The claim may have just been written there and not be replicated here yet.
            answer = await cluster.AskAsync(home, request, OwnerCalls.TurnOf(exchange), exchange.Aborted);
        }

        if (answer is null && (exchange.Home is not null || exchange.KeptToken is not null))
        {
            // That node is unreachable, and another owner may be the only one that has the session's writes.
            if (!await cluster.CatchUpAsync(exchange.TimeLeft, exchange.Aborted))
            {
                return (null, OwnerCalls.Unreachable("the node that has this session's writes"));
            }

            if (SubjectHere(id) is { } repaired)
            {
                return (repaired, null);
            }
        }

        if (answer is not { Status: StatusCodes.Status200OK } && !exchange.Map.ServesAll && !exchange.IsPassedOn)
        {
            (answer, problem) = await AskAllAsync(exchange, request);
        }

        return (SubjectIn(answer), problem);
    }

    private static ConceptPath? SubjectIn(PeerAnswer? answer) =>
        answer is { Status: StatusCodes.Status200OK, Body.Span: [(byte)'{', ..] }
        && JsonElement.Parse(answer.Body.Span).TryGetProperty("subject", out var text)
        && ConceptPath.TryCreate(Utf8Text.Of(text.GetString()!), out var subject) is null
            ? subject
            : null;

    private static bool AreAllOwners(ClusterMap map, ConceptPath subject) =>
        map.Readers!.All(node => node == map.Self || map.RangeOf(subject.Span)!.IsServedBy(node));

    private ConceptPath? SubjectHere(AssertionId id)
    {
        using var reader = service.Read();
        return reader.Claim(id)?.Subject;
    }

    /// <summary>The client's, or the node's if it may change claims it cannot read. Only the subject is used.</summary>
    private static StringValues SearchCredentials(Exchange exchange) =>
        exchange.Identity is { User: var user, Access.NodePassword: { } password }
        && user.Claims.Any(grant => !user.MayOnClaims(Rights.Read, grant.Bytes))
            ? Credentials.Basic(User.NodeName, password)
            : exchange.Context.Request.Headers.Authorization;

    /// <summary>Whether this node can answer by itself. The subject is set only if the claim is stored here.</summary>
    private bool IsAnsweredHere(ClusterMap map, AssertionId id, out ConceptPath? subject)
    {
        subject = null;
        using var reader = service.Read();
        if (reader.Claim(id) is not { } claim)
        {
            return map.ServesAll || reader.Contains(id);
        }

        subject = claim.Subject;
        return map.Answers(map.RangeOf(claim.Subject.Span));
    }

    /// <summary>Queries all ranges. Prefers removed over found; not found needs a reply for every range.</summary>
    private async Task<(PeerAnswer? Answer, Invalid? Problem)> AskAllAsync(Exchange exchange, PeerRequest request)
    {
        var failed = new List<Primitives.NodeId>();
        while (Speakers.Choose(exchange.Map, default, failed) is { } speakers)
        {
            var asked = speakers.Where(node => node != exchange.Map.Self).ToList();
            var answers = await Task.WhenAll(asked.Select(node => cluster.AskAsync(exchange.Map.Find(node)!, request, OwnerCalls.TurnOf(exchange), exchange.Aborted)));
            var best = answers.Where(answer => answer is { Status: < 500 }).MinBy(answer => answer!.Status switch
            {
                StatusCodes.Status410Gone => 0, // whoever still has the content has not heard yet that it was removed
                < 400 => 1,
                StatusCodes.Status404NotFound => 3,
                _ => 2,
            });
            var silent = asked.Where((_, i) => answers[i] is null or { Status: >= 500 }).ToList();
            if (silent.Count == 0 || best is not null and not { Status: StatusCodes.Status404NotFound })
            {
                return (best, null);
            }

            failed.AddRange(silent);
        }

        return (null, OwnerCalls.Unreachable("an owner of some of the ranges"));
    }
}
