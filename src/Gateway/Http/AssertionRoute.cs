using System.Net;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Gateway.Http;

/// <summary>The HTTP API of nodes.</summary>
internal sealed class AssertionRoute(HttpLimits limits) : Route
{
    private static readonly TimeSpan ForReads = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ForWrites = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ForLearning = TimeSpan.FromMinutes(5);

    /// <summary>Claims are named by what they say: posting one again stores nothing twice.</summary>
    private static readonly string[] Repeatable = ["/v1/assertions", "/v1/assert", "/v1/assertions:batch"];

    public override string Probe => "/healthz";

    public override int MostHeld => 64 << 10;

    public override bool IsLong(HttpRequest request) => request.Path.Value == "/v1/models/learn";

    /// <summary>The margin lets the longest single claim pass, and a node refuse a batch with its own code.</summary>
    public override BodyLimit LimitOf(HttpRequest request) =>
        new(limits.MaxBatchBytes + (1 << 20), "max_batch_size plus 1 MiB");

    public override Load LoadOf(HttpRequest request) => HttpMethods.IsPost(request.Method) ? Load.Write : Load.Read;

    public override TimeSpan TimeFor(HttpRequest request) =>
        IsLong(request) ? ForLearning : IsRead(request, null) ? ForReads : ForWrites;

    public override IReadOnlyList<HostPort> NodesOf(Topology topology)
    {
        var keeping = topology.Machines.Where(node => node.KeepsAssertions).ToList();
        return [.. (keeping.Count > 0 ? keeping : topology.Machines).Select(PortOf)];
    }

    public override HostPort PortOf(NodeRecord node) => new(node.Endpoints.Host, node.Endpoints.ApiPort);

    public override IReadOnlyList<HostPort> OwnersOf(Topology topology, IReadOnlyList<HostPort> all, bool isRead, string target, RequestBody? body)
    {
        var subject = isRead ? Subjects.InQuery(target) : body is null ? null : Subjects.InBody(body.Beginning.Span);
        if (subject is null || topology.Ranges.Find(subject) is not { } range)
        {
            return all;
        }

        var owners = new List<HostPort>(range.Owners.Count);
        foreach (var owner in range.Owners)
        {
            if (owner.IsServing && topology.Find(owner.Node) is { } node)
            {
                owners.Add(PortOf(node));
            }
        }

        return owners;
    }

    public override bool IsRead(HttpRequest request, RequestBody? body) => HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    public override ValueTask<bool> IsRepeatableAsync(HttpRequest request, RequestBody? body) => ValueTask.FromResult(IsRead(request, body) || Repeatable.Contains(request.Path.Value));

    /// <summary>A node of 0.5.0 does not know the parameter that allows stale answers.</summary>
    public override bool IsTooOld(HttpRequest request, HttpResponseMessage answer) =>
        answer.StatusCode == HttpStatusCode.BadRequest && IsRead(request, null)
        && request.Query.ContainsKey(IncompleteAnswer.Stale);

    public override Task RefuseAsync(HttpContext context, Problem problem, string detail) => problem.AnswerAsync(context, detail);
}
