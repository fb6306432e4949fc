using Xunit.Sdk;
using Xunit.v3;

namespace Trefoil.Cluster.Harness;

/// <summary>Starts the long classes first, so that none of them ends a run alone on an idle machine.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] Long =
    [
        typeof(Backup.S3DisasterTests), typeof(Backup.DisasterTests), typeof(Dashboard.BrowserTests),
        typeof(Shards.ScalingTests), typeof(Shards.OperatingTests), typeof(Shards.LossTests),
        typeof(Toolkit.SampleTests), typeof(Compatibility.MixedToolkitTests),
        typeof(Backup.ObjectStoreTests), typeof(Assertions.SharedClaimsTests), typeof(Scenarios.RedisCliReplicaTests),
        typeof(Lifecycle.RemovalTests), typeof(Lifecycle.RestartTests), typeof(Docs.ExampleTests),
        typeof(Security.TlsClientTests), typeof(Managed.MachineLossTests), typeof(Observability.ClusterMetricsTests),
        typeof(Managed.ManageTests), typeof(Security.RouteWalkTests), typeof(TimeSeries.ReplicationTests),
        typeof(Scenarios.LocalCommandTests), typeof(Managed.StartTests), typeof(Limits.MemoryTests),
        typeof(Migration.MigrationCrashTests), typeof(Assertions.DamageTests), typeof(Deploy.HelmTests),
        typeof(Security.RollingSwitchTests), typeof(Scenarios.RecoverTests),
        typeof(Failover.ManualFailoverTests), typeof(Failover.Network.PartitionTests),
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [.. testCollections.OrderBy(collection => (uint)Array.FindIndex(
            Long, type => collection.TestCollectionDisplayName.Contains(type.FullName!, StringComparison.Ordinal)))];
}
