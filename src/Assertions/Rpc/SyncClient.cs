using Google.Protobuf;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc.Messages;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Wire.Grpc;

namespace Trefoil.Assertions.Rpc;

/// <summary>Gives records to other members, and compares theirs with ours. Any thread; a peer that is away is an outcome, not an exception.</summary>
/// <param name="calls">Is not disposed by this.</param>
internal sealed class SyncClient(RpcClient calls)
{
    /// <summary>Hands records over; completes when they are durable there. What does not fit one call goes in several at once.</summary>
    /// <param name="peer">Its <c>rpc_port</c>.</param>
    /// <param name="records">They are checked there.</param>
    /// <param name="within">How long the answer may take.</param>
    /// <param name="cancellation">Nobody wants to know any more: it throws.</param>
    /// <param name="hintFor">The peer keeps them for this member, which is away; none: for itself.</param>
    public Task<StoreOutcome> StoreAsync(HostPort peer, IReadOnlyList<Record> records, TimeSpan within, CancellationToken cancellation, NodeId hintFor = default) =>
        StoreAsync(peer, records, tags: [], hintFor, within, cancellation);

    /// <summary>
    /// The same. If the peer takes all records, it also enters the tags of their writes into its journal.
    /// </summary>
    internal async Task<StoreOutcome> StoreAsync(
        HostPort peer, IReadOnlyList<Record> records, IReadOnlyList<WriteTag> tags, NodeId hintFor, TimeSpan within,
        CancellationToken cancellation)
    {
        var encodedTags = tags.Select(tag => UnsafeByteOperations.UnsafeWrap(tag.Encode()));
        var parts = new List<Task<StoreOutcome>>();
        for (var next = 0; next < records.Count;)
        {
            var first = next;
            var request = Take(records, ref next);
            request.HintFor = SyncMessages.Write(hintFor);
            if (first == 0 && next == records.Count)
            {
                request.Tags.Add(encodedTags);
                if (request.CalculateSize() <= GrpcFrame.MaxMessageBytes)
                {
                    return await StoreAsync(peer, request, first, within, cancellation);
                }

                request.Tags.Clear();
            }

            parts.Add(StoreAsync(peer, request, first, within, cancellation));
        }

        var outcome = Sum(await Task.WhenAll(parts));
        return tags.Count == 0 || !outcome.IsCopy ? outcome : Sum(
            [outcome, await StoreAsync(peer, new StoreRecordsRequest { Tags = { encodedTags } }, 0, within, cancellation)]);
    }

    /// <summary>Asks a peer what a <see cref="SyncSession"/> wants to know of it. That it is away, or busy, or refuses, is <see cref="SyncAnswer.Refused"/>.</summary>
    /// <param name="peer">Its <c>rpc_port</c>.</param>
    /// <param name="request">The question.</param>
    /// <param name="within">How long the answer may take.</param>
    /// <param name="cancellation">Nobody wants to know any more: it throws.</param>
    public async Task<SyncAnswer> AskAsync(HostPort peer, SyncRequest request, TimeSpan within, CancellationToken cancellation)
    {
        switch (request)
        {
            case SyncRequest.GetSubtree question:
                var subtree = await calls.CallAsync(peer, SyncMethods.GetSubtree, SyncMessages.Write(question), within, cancellation);
                return Answer(peer, subtree.Status, subtree.IsOk ? SyncMessages.Read(subtree.Message) : null);

            case SyncRequest.FetchRecords question:
                SyncAnswer? page = null;
                var status = await calls.StreamAsync(
                    peer, SyncMethods.FetchRecords, SyncMessages.Write(question, maxPages: 1), message => page = SyncMessages.Read(message), within, cancellation);
                return Answer(peer, status, page);

            case SyncRequest.ScanRecords question:
                var scanned = await calls.CallAsync(
                    peer, SyncMethods.ScanRecords, SyncMessages.Write(question), within, cancellation);
                return Answer(peer, scanned.Status, scanned.IsOk ? SyncMessages.Read(scanned.Message) : null);

            case SyncRequest.StoreRecords question:
                var message = new StoreRecordsRequest { Records = { question.Records.Select(UnsafeByteOperations.UnsafeWrap) } };
                var stored = await calls.CallAsync(peer, SyncMethods.StoreRecords, message, within, cancellation);
                return Answer(peer, stored.Status, stored.IsOk ? new SyncAnswer.Stored((int)stored.Message.Changed, [.. stored.Message.Errors.Select(error => error.Reason)]) : null);

            default:
                throw new ArgumentException($"{request?.GetType()} is nothing that a peer is asked", nameof(request));
        }
    }

    /// <summary>Passes an assertion on to who keeps its subject.</summary>
    internal Task<RpcAnswer<GossipResponse>> PassOnAsync(HostPort peer, GossipRequest request, TimeSpan within, CancellationToken cancellation)
    {
        var passed = request.Clone();
        passed.PassedOn = true;
        return calls.CallAsync(peer, SyncMethods.Gossip, passed, within, cancellation);
    }

    /// <summary>Looks at a peer's clock; null if it does not answer.</summary>
    /// <param name="peer">Its <c>rpc_port</c>.</param>
    /// <param name="time">This node's clock.</param>
    /// <param name="within">How long the answer may take.</param>
    /// <param name="cancellation">Nobody wants to know any more: it throws.</param>
    public async Task<ClockReading?> ReadClockAsync(HostPort peer, TimeProvider time, TimeSpan within, CancellationToken cancellation)
    {
        var sent = time.GetUtcNow().ToUnixTimeMilliseconds();
        var answer = await calls.CallAsync(peer, SyncMethods.Ping, new PingRequest(), within, cancellation);
        return answer.IsOk && answer.Message.ClockMs > 0 ? ClockReading.Of(sent, (long)answer.Message.ClockMs, time.GetUtcNow().ToUnixTimeMilliseconds()) : null;
    }

    /// <summary>Up to when all that a peer accepted can be fetched from it, ms since 1970; 0 if it does not say.</summary>
    public async Task<long> AcceptedThroughAsync(HostPort peer, TimeSpan within, CancellationToken cancellation)
    {
        var answer = await calls.CallAsync(peer, SyncMethods.Ping, new PingRequest(), within, cancellation);
        return answer.IsOk ? (long)answer.Message.AcceptedThroughMs : 0;
    }

    /// <summary>True once this node has all writes for it that a peer has acknowledged so far.</summary>
    internal async Task<bool> AwaitWritesAsync(HostPort peer, NodeId self, TimeSpan within, CancellationToken cancellation)
    {
        var request = new PingRequest { NodeId = SyncMessages.Write(self), AwaitsWrites = true };
        var answer = await calls.CallAsync(peer, SyncMethods.Ping, request, within, cancellation);
        return answer.IsOk && answer.Message.HasDelivered;
    }

    /// <summary>As many records as one message takes. All are written into one array, since most posts are many small ones.</summary>
    private static StoreRecordsRequest Take(IReadOnlyList<Record> records, ref int next)
    {
        var (writer, ends) = (new ByteWriter(), new List<int>());
        for (; next < records.Count && ends.Count < CallLimits.Records && writer.Length < CallLimits.MessageBytes; next++)
        {
            RecordCodec.Write(writer, records[next]);
            if (ends.Count > 0 && writer.Length > CallLimits.MostMessageBytes)
            {
                break;
            }

            ends.Add(writer.Length);
        }

        var (request, start) = (new StoreRecordsRequest(), 0);
        foreach (var end in ends)
        {
            request.Records.Add(UnsafeByteOperations.UnsafeWrap(writer.WrittenMemory[start..end]));
            start = end;
        }

        return request;
    }

    private static SyncAnswer Answer(HostPort peer, GrpcStatus status, SyncAnswer? answer) =>
        status.IsOk && answer is not null ? answer : new SyncAnswer.Refused(status.IsOk ? $"{peer} sent an invalid response" : status.Message);

    private async Task<StoreOutcome> StoreAsync(HostPort peer, StoreRecordsRequest request, int first, TimeSpan within, CancellationToken cancellation)
    {
        var answer = await calls.CallAsync(peer, SyncMethods.StoreRecords, request, within, cancellation);
        return answer.IsOk
            ? new StoreOutcome(answer.Status, (int)answer.Message.Accepted, [.. answer.Message.Errors.Select(error => new RefusedRecord(first + (int)error.Index, error.Code, error.Reason))])
            {
                MapVersion = answer.Message.MapVersion,
                Overtaken = [.. answer.Message.Overtaken.Select(each => (first + (int)each.Key, each.Value))],
            }
            : new StoreOutcome(answer.Status, 0, []);
    }

    private static StoreOutcome Sum(StoreOutcome[] parts) => new(
        parts.Select(part => part.Status).FirstOrDefault(status => !status.IsOk, GrpcStatus.Ok),
        parts.Sum(part => part.Accepted),
        [.. parts.SelectMany(part => part.Refused)])
    {
        MapVersion = parts.Select(part => part.MapVersion).DefaultIfEmpty().Max(),
        Overtaken = [.. parts.SelectMany(part => part.Overtaken)],
    };
}
