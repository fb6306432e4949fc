using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>The parts of a store that flushes work on.</summary>
internal sealed class StoreParts
{
    public StoreParts(IOrderedStore ordered, TimeSeriesOptions options, IStoreHost host)
    {
        Options = options;
        Host = host;
        Blocks = new BlockStore(ordered);
        Catalog = new Catalog(ordered, isPartitioned: () => Blocks.Layout.IsMigrated);
        Sums = new ShardSums(Catalog, Blocks);
        Migration = new PartitionMigration(Blocks, options, host);
        DroppedPolicies = new DroppedPolicies(Blocks, options.SealBatchBytes);
    }

    public TimeSeriesOptions Options { get; }

    public IStoreHost Host { get; }

    public BlockStore Blocks { get; }

    public Catalog Catalog { get; }

    public ShardSums Sums { get; }

    public PartitionMigration Migration { get; }

    public DroppedPolicies DroppedPolicies { get; }
}
