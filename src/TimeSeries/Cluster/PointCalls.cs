using System.Collections.Concurrent;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Takes points that other nodes accepted.</summary>
internal sealed class PointCalls(TimeSeriesService service, ShardPlacement? placement, Action<HybridTime> observe)
{
    /// <summary>What was accepted further ahead of our clock, in ms, is refused: nothing written later could replace it.</summary>
    public const long MaxAheadMs = 10 * 60 * 1000;

    private const int MostKept = 64;
    private readonly string _placement = PlacementCodec.Describe(placement);
    private readonly ConcurrentBag<PointBatch> _idle = []; // MostKept, about

    /// <summary>Stores each write for itself; all that come together share a commit.</summary>
    public async Task<RpcAnswer<StorePointsResponse>> StoreAsync(StorePointsRequest request, CancellationToken ended)
    {
        if (request.Placement != _placement)
        {
            return new GrpcStatus(GrpcCode.FailedPrecondition, $"the sender has {request.Placement}, this node {_placement}: they must be the same on all nodes");
        }

        var answer = new StorePointsResponse();
        answer.Outcomes.Add(await Task.WhenAll(request.Writes.Select(StoreAsync)));
        return answer;
    }

    /// <summary>Reads what another node sent; why it cannot be taken, if it cannot.</summary>
    /// <param name="write">As it came.</param>
    /// <param name="nowMs">The wall clock.</param>
    /// <param name="batch">Gets the points.</param>
    public static PointStatus Load(PointWrite write, long nowMs, PointBatch batch) =>
        HybridTime.Unpack(write.Version, NodeId.None).PhysicalMs > nowMs + MaxAheadMs ? PointStatus.ClockAhead
        : batch.TryLoad(write.Points.Span) ? PointStatus.Stored
        : PointStatus.Malformed;

    private async Task<PointOutcome> StoreAsync(PointWrite write)
    {
        var batch = _idle.TryTake(out var idle) ? idle : new PointBatch();
        if (Load(write, service.NowNs / 1_000_000, batch) is not PointStatus.Stored and var refusal)
        {
            return new PointOutcome { Status = refusal };
        }

        observe(HybridTime.Unpack(write.Version, NodeId.None));
        var outcome = PointMessages.Write(await service.Pump.MergeAsync(write.Database, write.RetentionPolicy, batch, write.Version));
        if (_idle.Count < MostKept)
        {
            batch.Clear();
            _idle.Add(batch);
        }

        return outcome;
    }
}
