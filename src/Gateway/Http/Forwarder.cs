using System.Runtime.ExceptionServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Gateway.Http;

/// <summary>Takes a request to a node that can answer it, and its answer back, both as they are.</summary>
internal sealed class Forwarder(
    Route route, Func<SeenCluster> cluster, MemoryShare memory, Prng random, Deadlines deadlines, TimeProvider time,
    TlsDialer? tls) : IDisposable
{
    /// <summary>Nodes that one request is sent to at most, one after the other.</summary>
    public const int MostAttempts = 3;

    private const string InDoubt = "; the outcome is unknown";

    private volatile Nodes _nodes = new(SeenCluster.Empty, []);

    public Route Route => route;

    /// <summary>What it knows of the nodes from earlier requests.</summary>
    public NodeCalls Calls { get; } = new(route.Probe, random, deadlines, tls);

    /// <summary>Answers one request.</summary>
    /// <param name="context">Of the client.</param>
    /// <param name="timeout">Until the answer begins, from the end of what is held of the request.</param>
    public async Task ForwardAsync(HttpContext context, TimeSpan timeout)
    {
        var target = TargetOf(context);
        using var body = await RequestBody.ReadAsync(context, memory, route.MostHeld, route.LimitOf(context.Request));
        var isRead = body?.IsWhole != false && route.IsRead(context.Request, body); // what flows through can be sent to one node only
        var request = new NodeRequest(context, target, body)
        {
            IsRead = isRead,
            IsLong = route.IsLong(context.Request),
            Left = timeout,
        };
        using var attempt = await AskAsync(context, request, body, target);
        if (request.ClientFault is { } fault)
        {
            ExceptionDispatchInfo.Throw(fault);
        }

        context.RequestAborted.ThrowIfCancellationRequested();
        if (request.IsInDoubt && attempt is { IsRefusal: true })
        {
            await route.RefuseAsync(context, Problem.NotReady, $"{attempt.Node} refused a second attempt{InDoubt}");
            return;
        }

        if (attempt?.Answer is null)
        {
            var problem = attempt is null || !attempt.WasSent ? Problem.NoNode : attempt.IsLate ? Problem.TimedOut : Problem.Unreachable;
            var detail = attempt?.Failure ?? "the gateway has not discovered any node yet";
            await route.RefuseAsync(context, problem, request.IsInDoubt ? detail + InDoubt : detail);
            return;
        }

        await NodeAnswer.PassAsync(attempt, Calls, context);
    }

    /// <inheritdoc/>
    public void Dispose() => Calls.Dispose();

    /// <summary>As the client wrote it; clients that take the gateway for a proxy write the whole address.</summary>
    private static string TargetOf(HttpContext context)
    {
        var target = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        if (target.StartsWith('/'))
        {
            return target;
        }

        var path = target.IndexOf('/', target.IndexOf("://", StringComparison.Ordinal) + 3);
        return path < 0 ? "/" + context.Request.QueryString : target[path..];
    }

    /// <summary>Asks one node after the other while that makes sense; the last attempt, null if there is no node.</summary>
    private async Task<Attempt?> AskAsync(HttpContext context, NodeRequest request, RequestBody? body, string target)
    {
        var (began, timeout, nodes) = (time.GetTimestamp(), request.Left, NodesNow());
        var owners = route.OwnersOf(nodes.Of.Topology, nodes.All, request.IsRead, target, body);
        bool? mayRepeat = request.IsRead ? true : request.IsLong ? null : await route.IsRepeatableAsync(context.Request, body);
        Calls.Begin();
        List<HostPort> tried = [];
        Attempt? last = null;
        while ((Calls.Choose(Untried(owners, tried)) ?? Calls.Choose(Untried(nodes.All, tried)) ?? Calls.Choose(nodes.All) ?? Calls.ChooseDead(nodes.All)) is { } node)
        {
            tried.Add(node);
            var share = mayRepeat == true && !request.IsLong ? request.Left / (MostAttempts + 1 - tried.Count) : request.Left; // A frozen node must leave time for another.
            last = request.IsRead
                ? await Calls.AskReadAsync(node, () => Untried(owners, tried), request, share)
                : await Calls.AskAsync(node, request, share);
            request.IsInDoubt |= !request.IsRead && last is { Answer: null, WasSent: true };
            if (last.Answer is { } answer && route.IsTooOld(context.Request, answer)
                && tried.Count < Math.Min(MostAttempts, nodes.All.Count))
            {
                tried[^1] = last.Node; // it may be the node of a hedged read
                last.Dispose();
                continue;
            }

            if ((last.Answer is not null && !last.IsRefusal) || request.Gone.IsCancellationRequested || tried.Count == MostAttempts || body?.IsThere == false)
            {
                break;
            }

            // What surely did not reach a node may be sent to another; what may have, only if twice is as good as once.
            if (last.WasSent && !last.MetHungDisk
                && !(mayRepeat ??= await route.IsRepeatableAsync(context.Request, body)))
            {
                break;
            }

            if (Calls.TryRetry(tried.Count) is not { } pause || pause >= timeout - time.GetElapsedTime(began))
            {
                break;
            }

            last.Dispose();
            await Task.Delay(pause, time, request.Gone);
            request.Left = timeout - time.GetElapsedTime(began);
        }

        return last;
    }

    private static IReadOnlyList<HostPort> Untried(IReadOnlyList<HostPort> nodes, List<HostPort> tried) => tried.Count == 0 ? nodes : [.. nodes.Except(tried)];

    private Nodes NodesNow()
    {
        var (known, now) = (_nodes, cluster());
        if (!ReferenceEquals(known.Of, now))
        {
            _nodes = known = new Nodes(now, route.NodesOf(now.Topology));
            Calls.Keep(known.All, [.. now.Dead.Select(now.Topology.Find).OfType<NodeRecord>().Select(route.PortOf)]);
        }

        return known;
    }

    /// <summary>The nodes that one view of the cluster names.</summary>
    private sealed record Nodes(SeenCluster Of, IReadOnlyList<HostPort> All);
}
