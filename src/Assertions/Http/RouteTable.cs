using Trefoil.Assertions.Cluster;

namespace Trefoil.Assertions.Http;

/// <summary>What is where.</summary>
internal static class RouteTable
{
    /// <summary>The routes; without a service, those about health work and the others are never called.</summary>
    public static IReadOnlyList<Route> Of(AssertionApi? api, AssertionService? service, AssertionCluster? cluster, ApiMetrics metrics, CancellationToken stopping)
    {
        var write = new WriteRoutes(service!, cluster!);
        var read = new ReadRoutes(service!);
        var provenance = new ProvenanceRoutes(service!);
        var clusters = new ClusterRoutes(api!, service!, cluster!);
        var query = new QueryRoutes(service!);
        var operation = new OperationRoutes(api!);
        return
        [
            new("POST", "/v1/assertions", About.Content, write.PostAsync, "ack"),
            new("POST", "/v1/assert", About.Content, write.PostAsync, "ack"),
            new("POST", "/v1/assertions:batch", About.Content, new BatchRoute(service!, cluster!).PostAsync, "ack"),
            new("GET", "/v1/assertions/{id}", About.Claim, read.GetAsync, "state"),
            new("GET", "/v1/query", About.Subjects, query.QueryAsync, QueryRoutes.Every),
            new("GET", "/v1/skeptic", About.Subjects, query.SkepticAsync, QueryRoutes.WithoutLens),
            new("GET", "/v1/layered", About.Subjects, query.LayeredAsync, QueryRoutes.WithoutLens),
            new("GET", "/v1/assertions/{id}/proof", About.Claim, provenance.ProveAsync),
            new("GET", "/v1/concepts", About.Concepts, new ConceptRoutes(service!).BrowseAsync, "limit", "cursor"),
            new("GET", "/v1/concepts/{path}", About.Concepts, new ConceptRoutes(service!).BrowseAsync, "limit", "cursor"),
            new("GET", "/v1/trace/{id}", About.Claim, provenance.TraceAsync, "depth"),
            new("GET", "/v1/diff", About.Subjects, new DiffRoute(service!).CompareAsync, DiffRoute.Known),
            new("GET", "/v1/feed", About.Node, new FeedRoute(service!, metrics, stopping).FollowAsync, "since", "prefix", "limit"),
            new("POST", "/v1/votes", About.Content, write.VoteAsync),
            new("POST", "/v1/retractions", About.Content, write.RetractAsync),
            new("POST", "/v1/lifecycle", About.Content, write.StepAsync),
            new("GET", "/v1/cluster/status", About.Node, clusters.StatusAsync),
            new("GET", "/v1/cluster/members", About.Node, clusters.MembersAsync),
            new("GET", "/v1/cluster/shards", About.Node, ClusterRoutes.ShardsAsync),
            new("GET", "/v1/cluster/ranges", About.Node, clusters.RangesAsync),
            new("POST", "/v1/admin/sync", About.Node, clusters.SyncAsync),
            new("POST", "/v1/admin/split", About.Node, clusters.SplitAsync, "range", "key"),
            new("POST", "/v1/admin/merge", About.Node, clusters.MergeAsync, "left", "right"),
            new("POST", "/v1/admin/retract", About.Content, write.RetractForAllAsync),
            new("POST", "/v1/admin/redact", About.Content, write.RedactAsync),
            new("GET", "/healthz", About.Node, OperationRoutes.HealthAsync) { IsAlwaysOpen = true },
            new("GET", "/readyz", About.Node, operation.ReadyAsync) { IsAlwaysOpen = true },
            new("GET", "/metrics", About.Node, operation.MetricsAsync) { IsAlwaysOpen = true },
            new("GET", "/openapi.json", About.Node, OperationRoutes.OpenApiAsync) { IsAlwaysOpen = true },
        ];
    }
}
