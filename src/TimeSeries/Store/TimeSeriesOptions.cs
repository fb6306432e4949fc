using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Store;

/// <summary>Limits of a <see cref="TimeSeriesStore"/>.</summary>
internal sealed record TimeSeriesOptions
{
    /// <summary>Refusals of one batch that are told one by one; the rest are counted.</summary>
    public const int MaxRefusals = 100;

    /// <summary>Which shard a point is in; null for none. Fixed as long as there are series, since it says where their points are.</summary>
    public ShardPlacement? Placement { get; init; }

    /// <summary>Opens with the placement that the store has, and not with <see cref="Placement"/>: of a node that learns later what its cluster goes by, see <see cref="TimeSeriesStore.Place"/>.</summary>
    public bool KeepsPlacement { get; init; }

    /// <summary>Series of one database that are not cold; a point of one more is refused. InfluxDB's default.</summary>
    public int MaxSeriesPerDatabase { get; init; } = 1_000_000;

    /// <summary>One deletion may touch so many cold series, or <see cref="MaxSeriesPerDatabase"/> if that is more.</summary>
    internal int DeletableSeries { get; init; } = 1_000_000;

    /// <summary>Values of one tag in one measurement; a point with one more is refused. InfluxDB's default.</summary>
    public int MaxValuesPerTag { get; init; } = 100_000;

    /// <summary>Fields of one measurement; a point with one more is refused.</summary>
    public int MaxFieldsPerMeasurement { get; init; } = 10_000;

    /// <summary>
    /// Unpacked bytes of points that are not flushed; beyond it they are. More: larger groups where series get few points, and more of the log to replay
    /// after a crash (about 1.5 million points of four fields). A few busy series are flushed from a quarter of it on,
    /// and very many at up to four times as much. Values above 256 MiB count as that.
    /// </summary>
    public long SealBytes { get; init; } = 64 << 20;

    /// <summary>A flush writes what it changes of older points in batches of so many bytes, about. Larger: more memory, and no other gain.</summary>
    public int SealBatchBytes { get; init; } = 1 << 20;

    /// <summary>A segment of the log this long is closed. Smaller: the log is trimmed sooner.</summary>
    public long SegmentBytes { get; init; } = 64 << 20;

    /// <summary>A random number for a new log: records are clients' bytes, and must not pass for groups of it (<c>WalOptions.Salt</c>).</summary>
    public uint Salt { get; init; }

    /// <summary>Keeps flushed segments of the WAL for archives; null keeps none.</summary>
    internal Storage.Files.WalHold? Hold { get; init; }

    /// <summary>A series leaves memory when its last point is this much older than the newest of its policy.</summary>
    internal long ColdAfterNs { get; init; } = 24 * Model.RetentionPolicy.HourNs;
}
