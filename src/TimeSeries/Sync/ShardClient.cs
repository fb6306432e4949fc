using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Asks other nodes what a <see cref="ShardSession"/> wants to know of them. Any thread; one that is away, or busy, or refuses, is <see cref="ShardAnswer.Refused"/>.</summary>
/// <param name="calls">Is not disposed by this.</param>
/// <param name="self">Who asks.</param>
/// <param name="placement">What puts points into shards: only where it is the same are shards, too.</param>
internal sealed class ShardClient(RpcClient calls, NodeId self, ShardPlacement placement)
{
    /// <summary>How long an answer may take: a node without stored sums reads all points of a shard before it knows
    /// their digest.</summary>
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    private readonly string _placement = PlacementCodec.Describe(placement);

    /// <summary>Asks a peer.</summary>
    /// <param name="peer">Its <c>rpc_port</c>.</param>
    /// <param name="request">The question.</param>
    /// <param name="ended">Nobody wants to know any more: it throws.</param>
    public async Task<ShardAnswer> AskAsync(HostPort peer, ShardRequest request, CancellationToken ended)
    {
        switch (request)
        {
            case ShardRequest.GetDigests question:
                var digests = await calls.CallAsync(peer, PointMethods.GetDigests, ShardMessages.Write(question, self, _placement), Within, ended);
                return Answer(peer, digests.Status, digests.IsOk ? ShardMessages.Read(digests.Message) : null);

            case ShardRequest.GetGroups question:
                var groups =
                    await calls.CallAsync(peer, PointMethods.GetGroups, ShardMessages.Write(question), Within, ended);
                return Answer(peer, groups.Status, groups.IsOk ? ShardMessages.Read(groups.Message) : null);

            case ShardRequest.StorePoints question:
                var message = ShardMessages.Write(question, _placement);
                if (message.CalculateSize() > GrpcFrame.MaxMessageBytes)
                {
                    return new ShardAnswer.Refused($"a point is too long to send, so {peer} must fetch it");
                }

                var stored = await calls.CallAsync(peer, PointMethods.StorePoints, message, Within, ended);
                return Answer(peer, stored.Status, stored.IsOk ? ShardMessages.Read(stored.Message) : null);

            default:
                throw new ArgumentException($"{request?.GetType()} is nothing that a peer is asked", nameof(request));
        }
    }

    private static ShardAnswer Answer(HostPort peer, GrpcStatus status, ShardAnswer? answer) =>
        status.IsOk && answer is not null ? answer : new ShardAnswer.Refused(status.IsOk ? $"{peer} sent an invalid response" : status.Message);
}
