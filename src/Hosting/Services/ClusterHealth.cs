using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Trefoil.Hosting.Services;

/// <summary>Unhealthy while Raft cannot serve this process, and degraded while it has seeds but is alone.</summary>
internal sealed class ClusterHealth(ICluster cluster, IOptions<ClusterOptions> options, RaftService? raft = null)
    : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        (raft?.Status.Problem, cluster.Members.Count) switch
        {
            ({ } problem, _) => HealthCheckResult.Unhealthy(problem),
            (_, 0) => HealthCheckResult.Unhealthy("the host is not running"),
            (_, 1) when options.Value.Seeds.Length > 0 => HealthCheckResult.Degraded("no other member is reachable"),
            var (_, count) => HealthCheckResult.Healthy($"{count} members"),
        });
}
