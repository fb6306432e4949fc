using System.Globalization;
using System.Numerics;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>How a backup divides points into parts: by the source's shard, and by periods of time.</summary>
/// <remarks>
/// New points extend every series. Periods keep them out of the parts with older points, which therefore stay the
/// same from one backup to the next. Encoded as in <see cref="PlacementCodec"/>, then each bound as u64.
/// </remarks>
/// <param name="Placement">Null for a node without shards.</param>
/// <param name="Bounds">The first time of each period but the first, ascending.</param>
internal sealed record PointLayout(ShardPlacement? Placement, IReadOnlyList<long> Bounds)
{
    /// <summary>A period is halved while its parts have more values than this on average.</summary>
    private const long PartValues = 1 << 21;

    /// <summary>Reading a part looks at every series, which must stay a small share of its cost.</summary>
    private const long ValuesPerSeries = 64;

    private const int LongestBits = 62;

    /// <summary>Bounds are multiples of about 52 days, 6.5 days and 20 hours, as powers of two in nanoseconds.</summary>
    private static readonly int[] BoundBits = [52, 49, 46];

    public int Shards => Placement?.ShardCount ?? 1;

    public int Periods => Bounds.Count + 1;

    public static PointLayout At(ShardPlacement? placement, long nowNs) =>
        new(placement, [.. BoundBits.Select(bits => nowNs >> bits << bits).Distinct()]);

    public static PointLayout Read(ref ByteReader reader) =>
        new(
            PlacementCodec.Read(ref reader), BackupMessage.ReadAll(ref reader, static (ref reader) => (long)reader.UInt64()));

    /// <summary>Divides large periods further. The bounds follow from the data, so those in unchanged data stay.</summary>
    public PointLayout Dividing(IReadOnlyList<ExportSums> shards)
    {
        var perSeries = ValuesPerSeries << BitOperations.Log2((uint)shards.Max(shard => shard.Series));
        var mostValues = Shards * Math.Max(PartValues, perSeries);
        var periods = shards.SelectMany(shard => shard.Periods).ToList();
        var middles =
            from bits in Enumerable.Range(ExportSums.Bits + 1, LongestBits - ExportSums.Bits)
            from whole in periods.GroupBy(period => period.StartNs >> bits << bits, period => period.Sum.Count)
            where whole.Sum() > mostValues
            select whole.Key + (1L << (bits - 1));
        return this with { Bounds = [.. Bounds.Union(middles).Order()] };
    }

    public void Write(ByteWriter writer)
    {
        PlacementCodec.Write(writer, Placement);
        foreach (var bound in Bounds)
        {
            writer.UInt64((ulong)bound);
        }
    }

    /// <summary>The number of a point's part; see <see cref="ShardPlacement.ShardOf"/>.</summary>
    public int PartOf(ulong measurement, ulong series, long timeNs)
    {
        var period = Bounds.Count;
        while (period > 0 && timeNs < Bounds[period - 1])
        {
            period--;
        }

        return ((Placement?.ShardOf(measurement, series, timeNs) ?? 0) * Periods) + period;
    }

    public string NameOf(int part) =>
        string.Create(CultureInfo.InvariantCulture, $"shard-{part / Periods:D5}-{part % Periods}");

    public ExportRequest FirstPageOf(int part)
    {
        var (shard, period) = Math.DivRem(part, Periods);
        var (fromNs, toNs) =
            (period == 0 ? long.MinValue : Bounds[period - 1], period == Bounds.Count ? long.MaxValue : Bounds[period] - 1);
        return new(Placement, shard, fromNs, toNs, null);
    }
}
