namespace Trefoil.TimeSeries.Store;

/// <summary>What a <see cref="TimeSeriesStore"/> needs to know of its node. Any thread.</summary>
internal interface IStoreHost
{
    /// <summary>Whether the feature level allows <see cref="WriteResult.Stored.LostTo"/>.</summary>
    bool ReportsRivals { get; }

    /// <summary>Whether the feature level allows <see cref="Blocks.VersionPlace.InlineIfFew"/>.</summary>
    bool MayInlineVersions { get; }

    /// <summary>Whether other nodes may compare their points with this store, which needs its sums.</summary>
    bool HasPeers { get; }

    /// <summary>Whether blocks may move into partitions now: the cluster is raised, and the disk has room.</summary>
    bool MayMigrate { get; }

    /// <summary>The memory that series, measurements and fields may take now.</summary>
    long CatalogLimit { get; }

    /// <summary>The size at which a memtable must be flushed now, however many series it has. Cheap.</summary>
    long MemtableLimit { get; }

    /// <summary>Whether a compaction is running or due.</summary>
    bool IsReclaiming { get; }

    /// <summary>Memtables take so many more bytes, or fewer. A flushed one lives on while a reader holds it.</summary>
    void CountMemtable(long bytes);
}
