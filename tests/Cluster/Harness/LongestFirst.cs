using Xunit.Sdk;
using Xunit.v3;

namespace Trefoil.Cluster.Harness;

/// <summary>Starts the long classes first, so that none of them ends a run alone on an idle machine.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] Long =
    [
        typeof(Sharing.SharedClusterTest), typeof(Native.NativeApplicationTests), typeof(Dashboard.BrowserTests),
        typeof(Machines.SelfRepairTests), typeof(Machines.OldDirectoryTests), typeof(Machines.ColdStartClockTests),
        typeof(Machines.RandomSicknessTests), typeof(Machines.FindingTests), typeof(TimeSeries.ForgottenNodeTests),
        typeof(Docs.ExampleTests), typeof(Machines.ReplacementTests), typeof(Lifecycle.RestartTests),
        typeof(Toolkit.SampleTests), typeof(Machines.FullDiskTests), typeof(Native.ArchiveTests),
        typeof(Shards.ScalingTests), typeof(Security.TlsClientTests), typeof(Machines.MemoryLimitTests),
        typeof(Backup.S3DisasterTests), typeof(Backup.DisasterTests), typeof(Lifecycle.ClusterSizeTests),
        typeof(Shards.OperatingTests), typeof(Shards.RoomTests), typeof(Import.LiveImportTests),
        typeof(Assertions.ErasureTests), typeof(Compatibility.MixedToolkitTests), typeof(Assertions.SharedClaimsTests),
        typeof(Compatibility.ReleasedDataTests), typeof(Compatibility.ReleasedBackupTests),
        typeof(Scenarios.RedisCliReplicaTests),
        typeof(TimeSeries.ContinuousFailoverTests), typeof(Lifecycle.RemovalTests), typeof(Managed.StartTests),
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [.. testCollections.OrderBy(collection => (uint)Array.FindIndex(
            Long, type => collection.TestCollectionDisplayName.Contains(type.FullName!, StringComparison.Ordinal)))];
}
