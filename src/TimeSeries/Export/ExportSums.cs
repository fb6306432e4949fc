using Trefoil.Primitives;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>The sums of a shard by periods of about 20 hours, which show a backup what has not changed.</summary>
/// <param name="IsReady">False if the node is still rebuilding them. Asking again continues that.</param>
/// <param name="Series">How many the node has in all shards.</param>
/// <param name="Periods">Those that have values, each with its first time.</param>
internal sealed record ExportSums(bool IsReady, int Series, List<(long StartNs, DigestSum Sum)> Periods)
{
    public const int Bits = 46;

    public static ExportSums Of(TimeSeriesStore store, ExportRequest request, CancellationToken timeout)
    {
        try
        {
            // A node that is alone now exports everything as one shard, but its store may still have several.
            using var view = store.ViewSums(request.Placement is null ? null : request.Shard, timeout);
            var shards = request.Placement is null ? view.Shards : [request.Shard];
            var sums = shards.SelectMany(shard => view.Sums(new(shard, Bits, ulong.MaxValue, timeout)));
            return new(IsReady: true, store.SeriesCount, [.. sums.Select(sum => (sum.Key, sum.Value))]);
        }
        catch (OperationCanceledException)
        {
            return new(IsReady: false, 0, []);
        }
    }

    public static ExportSums Read(ref ByteReader reader) => new(
        reader.Bool(), reader.Count(int.MaxValue),
        BackupMessage.ReadAll(ref reader, static (ref reader) => ((long)reader.UInt64(), DigestSum.Read(ref reader))));

    public void Write(ByteWriter writer)
    {
        writer.Bool(IsReady);
        writer.Varint((ulong)Series);
        foreach (var (startNs, sum) in Periods)
        {
            writer.UInt64((ulong)startNs);
            sum.Write(writer);
        }
    }

    /// <summary>The sum of the periods that begin between two times, both included.</summary>
    public DigestSum Between(long fromNs, long toNs) => DigestSum.Of(
        Periods.Where(period => period.StartNs >= fromNs && period.StartNs <= toNs).Select(period => period.Sum));
}
