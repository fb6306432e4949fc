using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.Backup;

/// <summary>Stores the schema and the points of a standby's source, with their times and versions.</summary>
/// <remarks>They merge as a peer's do, so calls may be repeated. A point's schema must come before it.</remarks>
internal sealed class PointFollowing(NodeContext node, TimeSeriesApi api, TimeSeriesService service)
{
    private const int WritesAtOnce = TimeSeriesPump.WritesAtOnce / 4;

    private static readonly TimeSpan SchemaWait = TimeSpan.FromSeconds(1);

    /// <summary>Reads a list of <see cref="BackupMessage.WritePoints"/>.</summary>
    public static List<Write> ReadWrites(ref ByteReader reader) => BackupMessage.ReadAll(ref reader, static (ref reader) =>
    {
        var stored = BackupMessage.ReadPoints(ref reader);
        var batch = GroupBatch.Is(stored.Points.Span) ? DenseGroups.LastPoints(stored.Points) : Load(stored.Points.Span);
        if (batch is not { Count: > 0 })
        {
            reader.Fail();
        }

        return new Write(stored, batch!);
    });

    public async Task<ReadOnlyMemory<byte>> MergeSchemaAsync(List<SchemaRecord> records)
    {
        records.ForEach(record => RequireNotAhead(service, record.At.PhysicalMs));
        if (records.OfType<SchemaRecord.DeletePoints>().Any(delete => SeriesSelector.TryParse(delete.Series) is null))
        {
            throw BackupRefusal.Malformed("a DELETE has a condition that this version cannot read: upgrade the standby");
        }

        return await service.ChangeAsync(new StoreChange.Repeat(records)) is ChangeResult.Refused refused
            ? throw BackupRefusal.Busy(refused.Error)
            : BackupMessage.Write();
    }

    /// <summary>A copy also waits a little for the owners beyond the quorum, so that it does not outrun them.</summary>
    public async Task<ReadOnlyMemory<byte>> WriteAsync(List<Write> writes, bool isCopy)
    {
        writes.ForEach(
            write => RequireNotAhead(service, HybridTime.Unpack(write.Stored.Version, NodeId.None).PhysicalMs));
        foreach (var (database, policy) in writes.Select(write => (write.Stored.Database, write.Stored.Policy)).Distinct())
        {
            if (!await service.Queries.Lookup.AwaitAsync(database, policy))
            {
                throw BackupRefusal.Busy("this node does not know the database or retention policy yet");
            }
        }

        List<Task> released = [];
        foreach (var some in writes.Chunk(WritesAtOnce))
        {
            var pending = Array.ConvertAll(
                some, write => api.Coordinator.Repeat(write.Stored, write.Batch, WriteRoute.Deadline));
            released.AddRange(pending.Select(write => write.Released));
            foreach (var result in await Task.WhenAll(pending.Select(write => write.Done)))
            {
                var isDroppedSince = result is WriteResult.NoDatabase or WriteResult.NoPolicy;
                if (!isDroppedSince)
                {
                    PointRestore.RequireStored(result);
                }
            }
        }

        await Task.WhenAll(isCopy ? released : []).WaitAsync(PointRestore.Straggling, node.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return BackupMessage.Write();
    }

    /// <summary>Succeeds once all that this node has taken is in a store: it keeps no hints, and has the whole
    /// schema.</summary>
    public async Task<ReadOnlyMemory<byte>> SettleAsync() =>
        api.Coordinator.HintBytes() > 0 ? throw BackupRefusal.Busy("it still keeps hints of points for another node")
        : !await service.ReachesSchemaAsync(node.Cluster.Topology.Schema.Index, SchemaWait)
            ? throw BackupRefusal.Busy("it has not applied the newest change of the schema yet")
        : BackupMessage.Write();

    private static PointBatch? Load(ReadOnlySpan<byte> points) =>
        new PointBatch() is var batch && batch.TryLoad(points) ? batch : null;

    public static void RequireNotAhead(TimeSeriesService service, long ms)
    {
        if (ms - (service.NowNs / 1_000_000) is > PointCalls.MaxAheadMs and var aheadMs)
        {
            throw BackupRefusal.Malformed(
                $"a change was made {aheadMs / 1000} s ahead of this node's clock; set the clock");
        }
    }

    /// <summary>For groups, the batch has the last point of each.</summary>
    internal sealed record Write(VersionedPoints Stored, PointBatch Batch);
}
