using System.Collections.Concurrent;
using Trefoil.Rpc.Barriers.Messages;
using Trefoil.Sharding.Ranges;
using Trefoil.Wire.Grpc;

namespace Trefoil.Rpc.Barriers;

/// <summary>Serves <c>barriers.proto</c> for both data models.</summary>
internal sealed class BarrierService
{
    private static readonly GrpcStatus Closed = new(GrpcCode.Unavailable, "this data model is off, or still starting");
    private static readonly GrpcStatus Malformed = new(GrpcCode.InvalidArgument, "a node id must have 16 bytes");

    private readonly ConcurrentDictionary<uint, BarrierDriver> _models = [];

    public IReadOnlyList<RpcHandler> Handlers =>
    [
        RpcHandler.Dialogue(BarrierCodec.Poll, Poll),
        RpcHandler.Unary(BarrierCodec.Pass, PassAsync),
    ];

    public void Open(RangeKind model, BarrierDriver driver) => _models[(uint)model] = driver;

    public RpcAnswer<PollResponse> Poll(PollRequest request)
    {
        if (!_models.TryGetValue(request.Model, out var driver))
        {
            return Closed;
        }

        return BarrierCodec.Read(request) is { } poll ? BarrierCodec.Write(driver.Answer(poll)) : Malformed;
    }

    private async Task<RpcAnswer<PassResponse>> PassAsync(PassRequest request, CancellationToken ended)
    {
        if (!_models.TryGetValue(request.Model, out var driver))
        {
            return Closed;
        }

        return BarrierCodec.Read(request) is { } barrier
            ? BarrierCodec.Write(await driver.PassHereAsync(barrier).WaitAsync(ended))
            : Malformed;
    }
}
