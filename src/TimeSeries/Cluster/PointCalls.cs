using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Stores points that other nodes accepted.</summary>
internal sealed class PointCalls(TimeSeriesService service, Action<HybridTime> observe)
{
    /// <summary>Refuses versions further ahead of our clock (ms), since no later write could replace them.</summary>
    public const long MaxAheadMs = 10 * 60 * 1000;

    private const int MostKept = 64;
    private static readonly TimeSpan SchemaWait = TimeSpan.FromSeconds(8); // within the sender's timeout
    private readonly ConcurrentBag<PointBatch> _idle = []; // MostKept, about
    private readonly PromisedRoom _promised = new(service.Time);

    /// <summary>Stores each write independently. Writes that arrive together share a commit.</summary>
    public async Task<RpcAnswer<StorePointsResponse>> StoreAsync(StorePointsRequest request, CancellationToken ended)
    {
        if (PointMessages.Mismatch(request.Placement, service.Store.Placement) is { } mismatch)
        {
            return mismatch;
        }

        var batches = Math.Min(request.Writes.Count, TimeSeriesPump.WritesAtOnce);
        using var held = TryHold(request, batches);
        if (held is null)
        {
            var busy = new PointOutcome { Status = PointStatus.Busy };
            return new StorePointsResponse { Outcomes = { Enumerable.Repeat(busy, request.Writes.Count) } };
        }

        if (!await service.ReachesSchemaAsync(request.SchemaIndex, SchemaWait))
        {
            return new GrpcStatus(GrpcCode.Aborted, "it has not applied the newest change of the schema yet");
        }

        var answer = new StorePointsResponse();
        if (!request.Writes.Any(write => GroupBatch.Is(write.Points.Span)))
        {
            foreach (var writes in request.Writes.Chunk(TimeSeriesPump.WritesAtOnce))
            {
                answer.Outcomes.Add(await Task.WhenAll(writes.Select(StoreAsync)));
            }

            return answer;
        }

        // One at a time, so that clients' writes get their turn in between.
        foreach (var write in request.Writes)
        {
            ended.ThrowIfCancellationRequested();
            answer.Outcomes.Add(await (GroupBatch.Is(write.Points.Span) ? StoreGroupsAsync(write) : StoreAsync(write)));
        }

        return answer;
    }

    /// <summary>Tells the coordinator of a write which of its points exceed a limit here.</summary>
    public async Task<RpcAnswer<PointOutcome>> AdmitAsync(PointWrite write, CancellationToken ended)
    {
        var batch = new PointBatch();
        using var held = TryHold(write, batches: 1);
        if (held is null)
        {
            return new PointOutcome { Status = PointStatus.Busy };
        }

        if (!batch.TryBorrow(MemoryMarshal.AsMemory(write.Points.Memory)))
        {
            return new PointOutcome { Status = PointStatus.Malformed };
        }

        var reserved = service.Store.Memory.Reserve();
        var admitted = await service.Pump.AdmitAsync(write.Database, write.RetentionPolicy, [batch], reserved);
        if (admitted is not [var refusals])
        {
            return new PointOutcome { Status = PointStatus.Busy };
        }

        if (!reserved.IsEmpty)
        {
            _ = _promised.KeepAsync(write.Database, write.Points.Length, reserved);
        }

        var first = refusals.Take(TimeSeriesOptions.MaxRefusals);
        var outcome = PointMessages.Write(new WriteResult.Stored(0, refusals.Count, [.. first]));
        outcome.Excess.Add(refusals.Select(refusal => (uint)refusal.Point));
        outcome.Room = (uint)service.Store.RoomIn(write.Database);
        return outcome;
    }

    /// <summary>Whether a peer's write has a version too far ahead of <paramref name="nowMs"/>, the wall
    /// clock.</summary>
    public static bool IsAhead(PointWrite write, long nowMs) =>
        HybridTime.Unpack(write.Version, NodeId.None).PhysicalMs > nowMs + MaxAheadMs;

    /// <summary>Lends a peer's write to <paramref name="batch"/>, or returns why it is refused.
    /// <paramref name="nowMs"/> is the wall clock.</summary>
    public static PointStatus Load(PointWrite write, long nowMs, PointBatch batch) =>
        IsAhead(write, nowMs) ? PointStatus.ClockAhead
        : PointMessages.TryLoad(write, batch) ? PointStatus.Stored
        : PointStatus.Malformed;

    /// <summary>Counts the buffer that a call has come in, and the batches that refer to it.</summary>
    private MemoryLease? TryHold(IMessage request, int batches) => service.Host.Memory.TryHoldCopy(
        Buffers.RentedLength(request.CalculateSize()) + ((long)batches * PointBatch.QueuedSize(0)));

    private async Task<PointOutcome> StoreGroupsAsync(PointWrite write)
    {
        if (IsAhead(write, service.NowNs / 1_000_000))
        {
            return new PointOutcome { Status = PointStatus.ClockAhead };
        }

        observe(HybridTime.Unpack(write.Version, NodeId.None));
        return OutcomeOf(write, await service.Pump.MergeGroupsAsync(PointMessages.Read(write)));
    }

    private async Task<PointOutcome> StoreAsync(PointWrite write)
    {
        var batch = _idle.TryTake(out var idle) ? idle : new PointBatch();
        if (Load(write, service.NowNs / 1_000_000, batch) is not PointStatus.Stored and var refusal)
        {
            return new PointOutcome { Status = refusal };
        }

        observe(HybridTime.Unpack(write.Version, NodeId.None));
        var result = await service.Pump.MergeAsync(write.Database, write.RetentionPolicy, batch, write.Version);
        _promised.Stored(write);
        if (_idle.Count < MostKept)
        {
            batch.Clear();
            _idle.Add(batch);
        }

        return OutcomeOf(write, result);
    }

    private PointOutcome OutcomeOf(PointWrite write, WriteResult? result)
    {
        var outcome = PointMessages.Write(result);
        outcome.SchemaIndex = service.Store.SchemaIndex;
        outcome.Room = (uint)service.Store.RoomIn(write.Database);
        return PointMessages.Journaled(write, outcome, service.Journal);
    }
}
