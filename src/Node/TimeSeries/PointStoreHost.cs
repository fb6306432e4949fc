using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.TimeSeries;

/// <summary>A node as its store of points sees it.</summary>
internal sealed class PointStoreHost(NodeContext node, Reclaimer reclaimer) : IStoreHost
{
    public bool ReportsRivals => node.Level >= FeatureLevel.Restamps;

    public bool MayInlineVersions => node.Level >= FeatureLevel.InlineVersions;

    public bool HasPeers => node.Cluster.Topology.Machines.Count > 1;

    public bool MayMigrate => node.Level >= FeatureLevel.Oldest && node.Status.Room.Disk.Level == DiskLevel.Ample;

    public long CatalogLimit => MemoryBudget.OfProcess.CatalogLimit(SlabHeap.AllocatedBytes);

    public long MemtableLimit => node.Memory.All.Limit / 8;

    public bool IsReclaiming => reclaimer.IsBusy;

    public void CountMemtable(long bytes) => node.Memory.All.Take(bytes);
}
