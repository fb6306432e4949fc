using Xunit.Sdk;
using Xunit.v3;

namespace Trefoil.Cluster.Harness;

/// <summary>Starts the long classes first, so that none of them ends a run alone on an idle machine.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] Long =
    [
        typeof(Backup.S3DisasterTests), typeof(Backup.DisasterTests),
        typeof(Dashboard.BrowserTests), typeof(Backup.ObjectStoreTests),
        typeof(Assertions.SharedClaimsTests), typeof(Scenarios.RedisCliReplicaTests), typeof(Managed.MachineLossTests),
        typeof(Failover.Network.PartitionTests),
        typeof(Scenarios.CrashTests), typeof(TimeSeries.GatheredQuestionTests), typeof(TimeSeries.MovedShardsTests),
        typeof(Failover.ManualFailoverTests), typeof(Migration.MigrationCrashTests), typeof(Managed.NuGetClientTests),
        typeof(Managed.ManageTests), typeof(Managed.StartTests), typeof(Scenarios.StockClientsWhileSlotsMoveTests),
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [.. testCollections.OrderBy(collection => (uint)Array.FindIndex(
            Long, type => collection.TestCollectionDisplayName.Contains(type.FullName!, StringComparison.Ordinal)))];
}
