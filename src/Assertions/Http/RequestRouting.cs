using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Http;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Decides where a request is served: locally, on an owner of its subject, or by scatter-gather.</summary>
internal sealed class RequestRouting(AssertionCluster cluster, AssertionService service)
{
    private readonly OwnerCalls _owners = new(cluster);
    private readonly MergedReads _merged = new(cluster);
    private readonly MergedConcepts _concepts = new(cluster);
    private readonly ClaimSearch _search = new(cluster, service);
    private readonly MergedTrace _trace = new(cluster);
    private readonly SessionBarrier _barrier = new(cluster);
    private readonly QuorumReads _quorum = new(cluster);

    public AssertionCluster Cluster => cluster;

    public Task RunAsync(Exchange exchange, Route route) =>
        exchange.Within > RequestDeadline.ForWrites && route.About != About.Node
            ? RunLongAsync(exchange, route)
            : RouteAsync(exchange, route);

    private async Task RunLongAsync(Exchange exchange, Route route)
    {
        cluster.LongRequests[exchange] = cluster.Map.RangesVersion;
        try
        {
            await RouteAsync(exchange, route);
        }
        finally
        {
            cluster.LongRequests.TryRemove(exchange, out _);
        }
    }

    private async Task RouteAsync(Exchange exchange, Route route)
    {
        exchange.Map = cluster.Map;
        if (route.About == About.Node)
        {
            await route.Handle(exchange);
            return;
        }

        var stall = cluster.Host.Disk.Enter(exchange.Context, out var entry);
        using var entered = entry;
        using var write = route.IsWrite ? service.Host.Role.BeginWrite() : default;
        if ((stall ?? cluster.Host.NotJoined) is { } reason)
        {
            await exchange.RefuseAsync(new Invalid(ProblemCodes.Starting, "", reason));
        }
        else if ((write.Refusal ?? service.Host.Role.ReadRefusal()) is { } role)
        {
            await exchange.RefuseAsync(new Invalid(ProblemCodes.NotActive, "", role));
        }
        else if (exchange.Context.Request.Headers[Passage.Header] is [{ } passed])
        {
            await AnswerPassedAsync(exchange, route, passed);
        }
        else if (Session(exchange, route, out var elsewhere) is { } refusal)
        {
            await exchange.RefuseAsync(refusal);
        }
        else if (await _barrier.PassAsync(exchange, route) is { } behind)
        {
            await exchange.RefuseAsync(behind);
        }
        else if (elsewhere is not null)
        {
            await WhereWrittenAsync(exchange, route, elsewhere);
        }
        else
        {
            await AnswerAsync(exchange, route);
        }
    }

    private Task AnswerAsync(Exchange exchange, Route route)
    {
        exchange.Subject = route.About == About.Subjects ? exchange.Parameter("subject") : null;
        return route.IsRead
            ? _quorum.AnswerAsync(exchange, () => DispatchAsync(exchange, route))
            : DispatchAsync(exchange, route);
    }

    private Task DispatchAsync(Exchange exchange, Route route) => exchange.Map.IsAlone || (exchange.Map.ServesAll && route.About != About.Content) ? route.Handle(exchange) : route.About switch
    {
        About.Subjects => SubjectsAsync(exchange, route),
        About.Concepts => _concepts.AnswerAsync(exchange, route),
        About.Claim when route.Pattern == MergedTrace.Pattern && exchange.Map.IsSpread => _trace.AnswerAsync(exchange, route),
        About.Claim => _search.AnswerAsync(exchange, route),
        _ => route.Handle(exchange), // What is written says in its body what it is about.
    };

    private async Task SubjectsAsync(Exchange exchange, Route route)
    {
        if (exchange.Parameter("subject") is not { } text)
        {
            await _merged.AnswerAsync(exchange, route, exchange.Parameter("prefix") ?? default);
            return;
        }

        // An invalid subject goes to the local handler, which refuses it like any other node.
        var isSubject = ConceptPath.TryCreate(text, out var subject) is null;
        var (answer, problem) = isSubject ? await _owners.AskAsync(exchange, subject) : default;
        await (answer is not null ? exchange.PassOnAsync(answer) : problem is not null ? exchange.RefuseAsync(problem) : route.Handle(exchange));
    }

    /// <summary>Serves a forwarded request from local data, using the sender's version of the ranges.</summary>
    private async Task AnswerPassedAsync(Exchange exchange, Route route, string passed)
    {
        if (Passage.TryRead(passed) is not { } passage)
        {
            await exchange.RefuseAsync(new Invalid(RefusalCodes.BadParameter, Passage.Header, "this header is reserved for requests forwarded between nodes"));
            return;
        }

        exchange.Passage = passage;
        exchange.Map = await cluster.MapSinceAsync(passage.RangesVersion, exchange.Aborted);
        if (route.Method == "GET" && !exchange.Map.AnswersAlone)
        {
            // The sender tries another owner. Data removed while this node was unreachable must not reappear.
            await exchange.RefuseAsync(new Invalid(ProblemCodes.NotCaughtUp, "", $"this node ({service.Self}) was unreachable and is catching up by anti-entropy repair"));
            return;
        }

        if (passage.Among.Count > 0)
        {
            if (exchange.Map.RangesVersion != passage.RangesVersion)
            {
                await exchange.RefuseStaleAsync();
                return;
            }

            exchange.Only = MergedReads.RuleOf(exchange.Map, passage);
        }
        else if (route.About == About.Subjects && exchange.Parameter("subject") is { } subject && exchange.Map.RangeOf(subject.Span) is { } range && !range.IsOwnedBy(exchange.Map.Self))
        {
            await exchange.RefuseStaleAsync();
            return;
        }

        exchange.BarrierToken = exchange.Context.Request.Headers[Exchange.SessionHeader];
        await (await _barrier.PassAsync(exchange, route) is { } behind ? exchange.RefuseAsync(behind) : route.Handle(exchange));
    }

    /// <summary>Read-your-writes: the session token names a record by its acceptance time and node.</summary>
    private Invalid? Session(Exchange exchange, Route route, out ClusterPeer? elsewhere)
    {
        elsewhere = null;
        if (exchange.Context.Request.Headers[Exchange.SessionHeader] is not [{ } token])
        {
            return null;
        }

        if (!SessionToken.TryRead(token, out var min))
        {
            return new Invalid(ProblemCodes.BadSessionToken, Exchange.SessionHeader, "use the X-Trefoil-Hlc of an earlier response: milliseconds-counter-node");
        }

        // The token names one node, which holds only some of the session's writes.
        exchange.BarrierToken = exchange.Map.IsSpread ? token : null;
        if (exchange.BarrierToken is not null && route.Method == "GET")
        {
            return null;
        }

        // What this node acknowledged is visible here.
        if (min.Node == service.Self && min <= service.Visible)
        {
            return null;
        }

        // A client may outlive the node that its token names. Repair has brought that node's writes here.
        var home = exchange.Map.Find(min.Node);
        if (home is null && !exchange.Map.IsAlone && min.PhysicalMs <= service.StableThroughMs)
        {
            return null;
        }

        // The client may also have moved here from this standby's source.
        if (home is null && min.PhysicalMs <= service.Host.SourceThroughMs)
        {
            return null;
        }

        if (route.Method == "GET")
        {
            elsewhere = home;
        }
        else if (home is { IsAlive: true })
        {
            exchange.Home = home;
        }
        else
        {
            // Write locally. The kept token names an unreachable node, so the next read repairs with all owners.
            exchange.KeepToken();
        }

        return home is not null ? null : NotCaughtUp(min);
    }

    /// <summary>Reads through the node that accepted the write or, if it is unreachable, here after repair.</summary>
    private async Task WhereWrittenAsync(Exchange exchange, Route route, ClusterPeer writer)
    {
        SessionToken.TryRead(exchange.Context.Request.Headers[Exchange.SessionHeader].ToString(), out var min);
        if (writer.IsAlive && await AskWriterAsync(exchange, route, writer) is { } answer)
        {
            await exchange.PassOnAsync(answer);
        }
        else if (await cluster.CatchUpAsync(exchange.TimeLeft, exchange.Aborted))
        {
            await AnswerAsync(exchange, route);
        }
        else
        {
            await exchange.RefuseAsync(NotCaughtUp(min));
        }
    }

    /// <summary>That node passes the read barrier, so it is told what this one would do if that fails.</summary>
    private async Task<PeerAnswer?> AskWriterAsync(Exchange exchange, Route route, ClusterPeer writer)
    {
        var target = exchange.Target;
        if (!route.IsRead)
        {
            return await AskAsync(target.Raw);
        }

        if (!exchange.Rule.AllowsMark(cluster.Barriers.AllowsStaleReads))
        {
            return await AskAsync(target.With(IncompleteAnswer.Quorum));
        }

        // A node of 0.5.0 refuses the parameter, and marks its answer without it.
        var answer = await AskAsync(target.With(IncompleteAnswer.Stale));
        return answer is { Status: StatusCodes.Status400BadRequest } ? await AskAsync(target.Raw) : answer;

        // Sent without a forwarding context, so that the node routes it onward if it is not an owner.
        async Task<PeerAnswer?> AskAsync(string raw) => await cluster.AskAsync(
            writer, OwnerCalls.RequestOf(exchange, passage: null, target: raw), OwnerCalls.TurnOf(exchange),
            exchange.Aborted);
    }

    private Invalid NotCaughtUp(HybridTime min) => new(
        ProblemCodes.NotCaughtUp, Exchange.SessionHeader, $"this node ({service.Self}) does not have the record accepted at {SessionToken.Write(min)}");
}
