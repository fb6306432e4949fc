using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Service;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>What is where.</summary>
internal static class RouteTable
{
    /// <summary>The routes; without a service, those about health work and the others are never called.</summary>
    public static IReadOnlyList<Route> Of(AssertionApi? api, AssertionService? service, AssertionCluster? cluster, ApiMetrics metrics, CancellationToken stopping)
    {
        var write = new WriteRoutes(service!, cluster!);
        var batch = new BatchRoute(service!, cluster!);
        var read = new ReadRoutes(service!);
        var provenance = new ProvenanceRoutes(service!);
        var clusters = new ClusterRoutes(api!, service!, cluster!);
        var query = new QueryRoutes(service!);
        var contested = new ContestedRoute(service!);
        var operation = new OperationRoutes(api!);
        var models = new ModelRoutes(service!, cluster!, stopping);
        var erasure = new ErasureRoutes(service!, cluster!);
        var feed = new FeedRoute(service!, cluster!, new(metrics, stopping));
        return
        [
            new("POST", "/v1/assertions", Need.WriteClaims, About.Content, write.PostAsync, "ack") { IsBlind = true },
            new("POST", "/v1/assert", Need.WriteClaims, About.Content, write.PostAsync, "ack") { IsBlind = true },
            new("POST", "/v1/assertions:batch", Need.WriteClaims, About.Content, batch.PostAsync, "ack") { IsBlind = true },
            new("GET", "/v1/assertions/{id}", Need.ReadClaims, About.Claim, read.GetAsync, "state"),
            new("GET", "/v1/query", Need.ReadClaims, About.Subjects, query.QueryAsync, QueryRoutes.Every),
            new("GET", "/v1/skeptic", Need.ReadClaims, About.Subjects, query.SkepticAsync, QueryRoutes.WithoutLens),
            new("GET", "/v1/layered", Need.ReadClaims, About.Subjects, query.LayeredAsync, QueryRoutes.WithoutLens),
            new("GET", ContestedRoute.Path, Need.ReadClaims, About.Subjects, contested.ListAsync, ContestedRoute.Known),
            new("GET", "/v1/assertions/{id}/proof", Need.ReadClaims, About.Claim, provenance.ProveAsync),
            new("GET", "/v1/concepts", Need.ReadClaims, About.Concepts, new ConceptRoutes(service!).BrowseAsync, "limit", "cursor"),
            new("GET", "/v1/concepts/{path}", Need.ReadClaims, About.Concepts, new ConceptRoutes(service!).BrowseAsync, "limit", "cursor"),
            new("GET", MergedTrace.Pattern, Need.ReadClaims, About.Claim, provenance.TraceAsync, "depth"),
            new("GET", "/v1/diff", Need.ReadClaims, About.Subjects, new DiffRoute(service!).CompareAsync, DiffRoute.Known),
            new("GET", "/v1/feed", Need.ReadClaims, About.Node, feed.FollowAsync, FeedRequest.Known),
            new("POST", "/v1/votes", Need.WriteClaims, About.Content, write.VoteAsync),
            new("POST", "/v1/retractions", Need.WriteClaims, About.Content, write.RetractAsync),
            new("POST", "/v1/lifecycle", Need.ReviewClaims, About.Content, write.StepAsync),
            new("GET", "/v1/models", Need.ReadClaims, About.Models, models.ListAsync, "prefix"),
            new("GET", "/v1/models/agents", Need.ReadClaims, About.Models, models.ShowAsync, "prefix"),
            new("POST", ModelRoutes.LearnPath, Need.WriteClaims, About.Models, models.LearnAsync, "prefix", "normalize"),
            new("POST", "/v1/models/forget", Need.WriteClaims, About.Models, models.ForgetAsync, "prefix"),
            new("GET", "/v1/keys", Need.Login, About.Node, operation.ByNodeAsync, "pattern", "limit", "cursor", "db") { IsAlwaysOpen = true },
            new("GET", "/v1/keys/value", Need.Login, About.Node, operation.ByNodeAsync, "key", "ref", "limit", "cursor", "db") { IsAlwaysOpen = true },
            new("GET", "/v1/cluster/status", Need.Admin, About.Node, clusters.StatusAsync),
            new("GET", "/v1/cluster/members", Need.Admin, About.Node, clusters.MembersAsync),
            new("GET", "/v1/cluster/shards", Need.Admin, About.Node, ClusterRoutes.ShardsAsync),
            new("GET", "/v1/cluster/ranges", Need.Admin, About.Node, clusters.RangesAsync),
            new("POST", "/v1/admin/sync", Need.Admin, About.Node, clusters.SyncAsync),
            new("POST", "/v1/admin/split", Need.Admin, About.Node, clusters.SplitAsync, "range", "key"),
            new("POST", "/v1/admin/merge", Need.Admin, About.Node, clusters.MergeAsync, "left", "right"),
            new("POST", "/v1/admin/retract", Need.AdminClaims, About.Content, write.RetractForAllAsync),
            new("POST", "/v1/admin/redact", Need.AdminClaims, About.Content, write.RedactAsync),
            erasure.Preview,
            new("POST", "/v1/admin/erase", Need.AdminClaims, About.Content, erasure.EraseAsync, "subject", "prefix") { IsBlind = true },
            new("POST", "/v1/admin/purge", Need.AdminClaims, About.Content, erasure.PurgeAsync) { IsBlind = true, IsWrite = false },
            new("POST", "/v1/backup/{path}", Need.Admin, About.Node, operation.ByNodeAsync) { IsAlwaysOpen = true, IsBulk = true },
            new("POST", "/v1/restore/{path}", Need.Admin, About.Node, operation.ByNodeAsync, "generation") { IsAlwaysOpen = true, IsBulk = true },
            new("GET", "/v1/overview", Need.Metrics, About.Node, operation.ByNodeAsync, "since") { IsAlwaysOpen = true },
            new("GET", "/v1/overview/feed", Need.Metrics, About.Node, operation.ByNodeAsync, "limit") { IsAlwaysOpen = true },
            new("GET", "/healthz", Need.Open, About.Node, OperationRoutes.HealthAsync) { IsAlwaysOpen = true },
            new("GET", "/readyz", Need.Open, About.Node, operation.ReadyAsync) { IsAlwaysOpen = true },
            new("GET", "/primary", Need.Open, About.Node, operation.ByNodeAsync) { IsAlwaysOpen = true },
            new("GET", "/active", Need.Open, About.Node, operation.ByNodeAsync) { IsAlwaysOpen = true },
            new("GET", "/metrics", Need.Metrics, About.Node, operation.MetricsAsync) { IsAlwaysOpen = true },
            new("GET", "/openapi.json", Need.Login, About.Node, OperationRoutes.OpenApiAsync) { IsAlwaysOpen = true },
            new("GET", "/ui", Need.Login, About.Node, operation.ByNodeAsync) { IsAlwaysOpen = true },
            new("GET", "/ui/{path}", Need.Login, About.Node, operation.ByNodeAsync) { IsAlwaysOpen = true },
        ];
    }
}
