using Google.Protobuf;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Ranges;
using Trefoil.Wire.Grpc;

namespace Trefoil.Assertions.Rpc;

/// <summary>The five RPCs that handle only assertions. Clients may call them too, since input is validated by
/// content.</summary>
/// <remarks>An assertion received here is stamped with the local clock, never the sender's time, which would let any
/// caller backdate a claim. Member RPCs deliver the true time later, and it wins because it is earlier.</remarks>
/// <param name="service">The local store.</param>
/// <param name="cluster">The other owners.</param>
/// <param name="observe">Receives the acceptance times of other nodes.</param>
internal sealed class AssertionCalls(AssertionService service, AssertionCluster cluster, Action<HybridTime> observe)
{
    /// <summary>The timeout for other owners, unless the caller's deadline is earlier.</summary>
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromSeconds(10);

    private readonly AssertionRoot _root = new(service);

    /// <summary>Stores an assertion on its subject's owners; accepted once a majority of them have it.</summary>
    public async Task<RpcAnswer<GossipResponse>> GossipAsync(GossipRequest request, CancellationToken ended)
    {
        var body = request.AssertionData.Memory;
        if ((Check(request, out var id, out var at) ?? RecordRules.CheckBody(id, body) ?? CheckAuthor(body)) is { } invalid)
        {
            return Refused(invalid);
        }

        using var write = service.Host.Role.BeginWrite();
        if (write.Refusal is { } role)
        {
            return new GrpcStatus(GrpcCode.Unavailable, role);
        }

        var map = cluster.Map;
        var range = map.RangeOf(ClaimFields.Read(body.Span).Subject);
        if (range?.IsOwnedBy(service.Self) == false && !request.PassedOn)
        {
            return await PassOnAsync(map.OwnersOf(range), request, ended);
        }

        if (cluster.Host.NotJoined is { } reason)
        {
            return new GrpcStatus(GrpcCode.Unavailable, reason);
        }

        // A retry may find the only copy here, so a node with peers writes it again.
        if (map is { IsAlone: true, MinCopies: <= 1 } && Contains(id))
        {
            return new GossipResponse { Accepted = true };
        }

        if (cluster.ClockProblem is { } problem)
        {
            return Refused(new Invalid(ProblemCodes.ClockOff, "", problem));
        }

        if (cluster.RoomProblem(map, AckLevel.Quorum, range) is { } full)
        {
            return new GrpcStatus(GrpcCode.ResourceExhausted, full.Reason);
        }

        observe(at);
        void Make(Func<HybridTime> clock, List<Record> records) => records.Add(new Record.Claim(id, clock(), body));
        var outcome =
            await cluster.Writer.WriteAsync(map, AckLevel.Quorum, [new RangeWrite(range, Make)], CopyTimeout, ended);
        return outcome.Result is not PostResult.Stored ? RecordCalls.NotTaken(outcome.Result)
            : outcome.IsEnough ? new GossipResponse { Accepted = true }
            : new GrpcStatus(GrpcCode.Unavailable, "stored, but not yet on a majority of the owners: retry");
    }

    /// <summary>Returns the first successful reply from an owner. One hop is enough and prevents loops: the receiver
    /// stores the assertion even if it does not consider itself an owner.</summary>
    private async Task<RpcAnswer<GossipResponse>> PassOnAsync(IReadOnlyList<ClusterPeer> owners, GossipRequest request, CancellationToken ended)
    {
        RpcAnswer<GossipResponse> answer = new GrpcStatus(GrpcCode.Unavailable, "no owner of the subject is reachable");
        for (var i = 0; i < owners.Count && !answer.IsOk; i++)
        {
            answer = await cluster.Records.PassOnAsync(owners[i].Rpc, request, CopyTimeout, ended);
        }

        return answer;
    }

    public async Task<RpcAnswer<RootExchangeResponse>> ExchangeRootsAsync(RootExchangeRequest request, CancellationToken ended)
    {
        if (request.MerkleRoot.Length != Blake3.HashSize)
        {
            return new GrpcStatus(GrpcCode.InvalidArgument, $"merkle_root has {request.MerkleRoot.Length} bytes, not {Blake3.HashSize}");
        }

        if ((Find(request.RangeId, service, out var range) ?? ReadRefusal()) is { } refusal)
        {
            return refusal;
        }

        var (root, count) = await _root.GetAsync(range, ended);
        return new RootExchangeResponse
        {
            MerkleRoot = ByteString.CopyFrom(root),
            AssertionCount = (ulong)count,
            RootsMatch = request.MerkleRoot.Span.SequenceEqual(root),
        };
    }

    public Task<RpcAnswer<FetchResponse>> FetchAsync(FetchRequest request, CancellationToken ended)
    {
        if (request.Hashes.Count > CallLimits.Hashes)
        {
            return Task.FromResult<RpcAnswer<FetchResponse>>(RecordCalls.TooMany("hashes", request.Hashes.Count, CallLimits.Hashes));
        }

        if (ReadRefusal() is { } refusal)
        {
            return Task.FromResult<RpcAnswer<FetchResponse>>(refusal);
        }

        using var reader = service.Read();
        var (answer, bytes) = (new FetchResponse(), 0);
        for (var i = 0; i < request.Hashes.Count && bytes < CallLimits.MessageBytes; i++)
        {
            var hash = request.Hashes[i];
            if (hash.Length != AssertionId.Size)
            {
                return Task.FromResult<RpcAnswer<FetchResponse>>(
                    new GrpcStatus(GrpcCode.InvalidArgument, $"hashes[{i}] has {hash.Length} bytes, not {AssertionId.Size}"));
            }

            if (reader.Find(new RecordKey(AssertionId.Read(hash.Span), RecordKind.Assertion)) is Record.Claim { Body.IsEmpty: false } claim)
            {
                answer.Assertions.Add(new AssertionData { Hash = hash, Data = UnsafeByteOperations.UnsafeWrap(claim.Body) });
                bytes += claim.Body.Length;
            }
            else
            {
                answer.Missing.Add(hash);
            }
        }

        return Task.FromResult<RpcAnswer<FetchResponse>>(answer);
    }

    public async Task<RpcAnswer<PingResponse>> PingAsync(PingRequest request, CancellationToken ended)
    {
        // What a node had not delivered before a restart is known only once it has caught up.
        var canTell = request.AwaitsWrites && request.NodeId.Length == NodeId.Size && cluster.AnswersAlone;
        var hasDelivered = canTell && await cluster.Backlog.DeliverAsync(NodeId.Read(request.NodeId.Span));
        return new PingResponse
        {
            NodeId = SyncMessages.Write(service.Self),
            AssertionCount = (ulong)service.Counts.Claims,
            ClockMs = (ulong)service.WallClock.GetUtcNow().ToUnixTimeMilliseconds(),
            AcceptedThroughMs = (ulong)service.AcceptedThroughMs,
            HasDelivered = hasDelivered,
        };
    }

    public Task<RpcAnswer<GetLeavesResponse>> GetLeavesAsync(GetLeavesRequest request, CancellationToken ended)
    {
        AssertionId? after = null;
        if (request.Cursor.Length != 0)
        {
            if (request.Cursor.Length != AssertionId.Size)
            {
                return Task.FromResult<RpcAnswer<GetLeavesResponse>>(new GrpcStatus(
                    GrpcCode.InvalidArgument, $"cursor has {request.Cursor.Length} bytes, not {AssertionId.Size}: it is the last leaf of the page before"));
            }

            after = AssertionId.Read(request.Cursor.Span);
        }

        if ((Find(request.RangeId, service, out var range) ?? ReadRefusal()) is { } refusal)
        {
            return Task.FromResult<RpcAnswer<GetLeavesResponse>>(refusal);
        }

        var most = request.MaxLeaves is 0 or > CallLimits.Leaves ? CallLimits.Leaves : (int)request.MaxLeaves;
        var answer = new GetLeavesResponse();
        using var reader = service.Read();
        reader.VisitClaims(after, SubjectsOf(range, service), id =>
        {
            answer.Truncated = answer.Leaves.Count == most;
            if (!answer.Truncated)
            {
                var leaf = new byte[AssertionId.Size];
                id.Write(leaf);
                answer.Leaves.Add(UnsafeByteOperations.UnsafeWrap(leaf));
            }

            return !answer.Truncated;
        }, ended);
        return Task.FromResult<RpcAnswer<GetLeavesResponse>>(answer);
    }

    /// <summary>Finds a range by id, where 0 means no range. Returns an error for an unknown id.</summary>
    internal static GrpcStatus? Find(ulong id, AssertionService service, out RangeDescriptor? range)
    {
        range = id == 0 ? null : service.Ranges.Map.Find(id);
        return id == 0 || range is not null ? null : new GrpcStatus(GrpcCode.NotFound, $"there is no range {id}; 0 is all that the node has");
    }

    /// <summary>A predicate for the subjects in a range; null for all subjects.</summary>
    internal static Func<ReadOnlySpan<byte>, bool>? SubjectsOf(RangeDescriptor? range, AssertionService service)
    {
        var shards = service.Ranges.Map.ShardCount;
        return range is null ? null : subject => range.Contains(subject) && SubjectShard.Of(subject, shards) == range.Shard;
    }

    /// <summary>Gossip carries no signature, so it cannot name an agent where one is required.</summary>
    private Invalid? CheckAuthor(ReadOnlyMemory<byte> body) =>
        AssertionCodec.TryDecode(body, out var claim)
            ?? service.Signatures.CheckUnsigned(claim!.Agent) ?? service.CheckUpdate(claim!);

    private GrpcStatus? ReadRefusal() =>
        service.Host.Role.ReadRefusal() is { } reason ? new GrpcStatus(GrpcCode.Unavailable, reason) : null;

    private bool Contains(AssertionId id)
    {
        using var reader = service.Read();
        return reader.Contains(id);
    }

    private Invalid? Check(GossipRequest request, out AssertionId id, out HybridTime at)
    {
        (id, at) = (default, default);
        if (request.AssertionHash.Length != AssertionId.Size)
        {
            return new Invalid(RefusalCodes.BadId, "", $"assertion_hash has {request.AssertionHash.Length} bytes, not {AssertionId.Size}");
        }

        if (request.HlcNodeId.Length != NodeId.Size || request.HlcCounter > ushort.MaxValue || request.HlcTime > HybridTime.MaxPhysicalMs)
        {
            return new Invalid(
                InvalidCodes.TimeOutOfRange, "", $"hlc_time is in ms since 1970, hlc_counter at most {ushort.MaxValue}, hlc_node_id has {NodeId.Size} bytes");
        }

        id = AssertionId.Read(request.AssertionHash.Span);
        at = new HybridTime((long)request.HlcTime, (ushort)request.HlcCounter, NodeId.Read(request.HlcNodeId.Span));
        return TimeRules.Check(at, service.NowMs);
    }

    private static GossipResponse Refused(Invalid invalid) => new() { Accepted = false, Error = $"{invalid.Code}: {invalid.Reason}" };
}
