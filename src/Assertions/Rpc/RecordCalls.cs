using Google.Protobuf;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Storage.Files;
using Trefoil.Wire.Grpc;

namespace Trefoil.Assertions.Rpc;

/// <summary>The RPCs between members, which carry records of every kind in their stored form.</summary>
internal sealed class RecordCalls(
    AssertionService service, BarrierDriver barriers, Action<HybridTime> observe,
    Func<NodeId, IReadOnlyList<Record>, Task<bool>>? keep = null, SyncTurns? turns = null)
{
    /// <summary>Stores records from other members. Each is validated; an invalid one does not block the rest.</summary>
    public async Task<RpcAnswer<StoreRecordsResponse>> StoreAsync(StoreRecordsRequest request, CancellationToken ended)
    {
        if (request.Records.Count > CallLimits.Records)
        {
            return TooMany("records", request.Records.Count, CallLimits.Records);
        }

        var needed = ClaimCost.OfMessage(request.CalculateSize(), request.Records.Count);
        using var held = service.Host.Memory.TryHoldCopy(needed);
        if (held is null)
        {
            return new GrpcStatus(GrpcCode.ResourceExhausted, WorkingMemory.Busy);
        }

        var (answer, records, latest) = (new StoreRecordsResponse(), new List<Record>(request.Records.Count), default(HybridTime));
        var indexes = new List<int>(request.Records.Count);
        for (var i = 0; i < request.Records.Count; i++)
        {
            if (Check(request.Records[i].Memory, out var record) is { } invalid)
            {
                answer.Errors.Add(new RecordError { Index = (uint)i, Code = invalid.Code, Reason = invalid.Reason });
                continue;
            }

            records.Add(record!);
            indexes.Add(i);
            latest = TimeRules.TimeOf(record!) is { } at && at > latest ? at : latest;
        }

        if (!request.HintFor.IsEmpty)
        {
            if (request.HintFor.Length != NodeId.Size || keep is null || !await keep(NodeId.Read(request.HintFor.Span), records))
            {
                return new GrpcStatus(GrpcCode.ResourceExhausted, "the hint store for that member is full: no hint was stored");
            }
        }
        else if (records.Count > 0)
        {
            observe(latest);
            foreach (var (index, rival) in service.RivalsOf(records))
            {
                answer.Overtaken[(uint)indexes[index]] = rival;
            }

            var result = await service.Pump.PostAsync(records);
            if (result is not PostResult.Stored stored)
            {
                return NotTaken(result);
            }

            answer.Changed = (uint)stored.Outcomes.Count(outcome => outcome != RecordOutcome.Unchanged);
        }

        answer.Accepted = (uint)records.Count;
        return Journal(answer.Errors.Count == 0 ? request.Tags : [], answer);
    }

    private RpcAnswer<StoreRecordsResponse> Journal(IEnumerable<ByteString> tags, StoreRecordsResponse answer)
    {
        foreach (var tag in tags.Select(tag => WriteTag.Decode(tag.Span)).DefaultIfEmpty())
        {
            if (barriers.Stored(tag) is not { } version)
            {
                return new GrpcStatus(GrpcCode.FailedPrecondition, "the write is for another node that had this address");
            }

            answer.MapVersion = version;
        }

        return answer;
    }

    /// <summary>Returns what is below the given nodes of a range's Merkle tree.</summary>
    public async Task<RpcAnswer<SubtreeResponse>> GetSubtreeAsync(SubtreeRequest request, CancellationToken ended)
    {
        if (request.Nodes.Count > SyncLimits.NodesPerRequest)
        {
            return TooMany("nodes", request.Nodes.Count, SyncLimits.NodesPerRequest);
        }

        if (SyncMessages.Read(request) is not { } question)
        {
            return new GrpcStatus(GrpcCode.InvalidArgument, $"level is at most {DigestTree.Levels}, a node at most {ushort.MaxValue}");
        }

        if (!question.IsFor(service.Self))
        {
            return new GrpcStatus(GrpcCode.FailedPrecondition, $"this is node {service.Self}, not {question.Addressee}");
        }

        var isCopying = false;
        if (turns is not null && !question.Beginner.IsNone)
        {
            var pair = new SyncPair(request.RangeId, question.Beginner);
            await turns.AwaitAsync(pair, ended);
            turns.Offered?.Invoke(pair, question.BeginnerRecords);
            isCopying = turns.TakesAllOf(pair.Set);
        }

        return await AnswerAsync(question, ended) switch
        {
            // A half-finished copy counts as none, so that no other owner lists the rest and sends it too.
            SyncAnswer.Subtree answer when isCopying => SyncMessages.Write(answer with { Count = 0 }),
            SyncAnswer.Subtree answer => SyncMessages.Write(answer),
            var refused => Refused(refused, request.RangeId),
        };
    }

    /// <summary>Streams the requested records in pages. No snapshot is held while a page is being sent.</summary>
    public async Task<GrpcStatus> FetchAsync(FetchRecordsRequest request, Func<FetchRecordsResponse, ValueTask> send, CancellationToken ended)
    {
        if (request.Leaves.Count > CallLimits.Records)
        {
            return TooMany("records", request.Leaves.Count, CallLimits.Records);
        }

        if (SyncMessages.Read(request) is not { } question)
        {
            return new GrpcStatus(GrpcCode.InvalidArgument, $"there are {request.Leaves.Count} leaves and {request.Digests.Count} digests; each record has one of both, and a leaf is at most {ushort.MaxValue}");
        }

        for (var pages = 0u; question.Records.Count > 0 && (pages < request.MaxPages || request.MaxPages == 0); pages++)
        {
            var answer = await AnswerAsync(question, ended);
            if (answer is not SyncAnswer.Fetched fetched)
            {
                return Refused(answer, request.RangeId);
            }

            await send(SyncMessages.Write(fetched));
            question = question with { Records = [.. question.Records.Skip(fetched.Looked)] };
        }

        return GrpcStatus.Ok;
    }

    /// <summary>Returns one page of a range's records.</summary>
    public async Task<RpcAnswer<ScanRecordsResponse>> ScanAsync(ScanRecordsRequest request, CancellationToken ended) =>
        await AnswerAsync(SyncMessages.Read(request), ended) switch
        {
            SyncAnswer.Scanned page => SyncMessages.Write(page),
            var refused => Refused(refused, request.RangeId),
        };

    internal static GrpcStatus TooMany(string what, int count, int most) =>
        new(GrpcCode.InvalidArgument, $"{count} {what}; the limit per call is {most}");

    /// <summary>The error for a call of which nothing was stored.</summary>
    internal static GrpcStatus NotTaken(PostResult result) => result is PostResult.Full
        ? new GrpcStatus(GrpcCode.ResourceExhausted, "the write queue or the disk is full: nothing was stored, retry in a second")
        : new GrpcStatus(GrpcCode.Unavailable, "the server is shutting down: nothing was stored");

    private Task<SyncAnswer> AnswerAsync(SyncRequest question, CancellationToken ended)
    {
        ended.ThrowIfCancellationRequested();
        return DedicatedThreads.Background.ComputeAsync(() => service.Answers.Answer(question));
    }

    private GrpcStatus Refused(SyncAnswer answer, ulong range) => AssertionCalls.Find(range, service, out _)
        ?? new GrpcStatus(GrpcCode.FailedPrecondition, answer is SyncAnswer.Refused refused ? refused.Reason : $"there is no answer to this: {answer.GetType().Name}");

    private Invalid? Check(ReadOnlyMemory<byte> bytes, out Record? record)
    {
        record = RecordCodec.TryRead(bytes);
        return record is null ? new Invalid(InvalidCodes.EncodingMalformed, "", "the record is malformed")
            : service.CheckReceived(record) ?? TimeRules.Check(record, service.NowMs);
    }
}
