using System.Collections.Concurrent;
using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Schema;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>Tells other nodes what was said here, and asks what they know. Any thread; a node that is away is an answer, not an exception.</summary>
/// <param name="calls">Is not disposed by this.</param>
/// <param name="router">Who there is.</param>
/// <param name="observe">Takes in when others said something, so that what is said and written here later stands above it.</param>
/// <param name="time">For deadlines.</param>
internal sealed class SchemaPeers(RpcClient calls, Func<ShardRouter> router, Action<HybridTime> observe, TimeProvider time)
{
    /// <summary>Who was told something waits so long for nodes that do not answer. They get it by comparison, as those do that are away.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private const int MaxWaiting = 16_384;

    /// <summary>For the answer of a node that may have to wait for its disk.</summary>
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(10);

    /// <summary>One comparison with a peer at a time. A request beyond those that may wait does without it.</summary>
    private static readonly SharedCallLimits OneAtATime = new(Calls: 1, OneCall: MaxWaiting, Waiting: MaxWaiting);

    private readonly ConcurrentDictionary<NodeId, bool> _silent = new(); // asked, never walked
    private readonly ConcurrentDictionary<NodeId, SharedCalls<ShardNode, bool>> _comparisons = new();

    /// <summary>Ends the wait for a silent node before <see cref="Patience"/>.</summary>
    internal required BarrierDriver Barriers { get; init; }

    /// <summary>Completes when every node has it on its disk that is there, and has answered within <see cref="Patience"/>.</summary>
    /// <remarks>A dead process refuses its port at once, so only a machine that is gone, or frozen, costs time, and that once: nobody waits for it again before it has answered something.</remarks>
    /// <returns>What they know that counts instead.</returns>
    public async Task<IReadOnlyList<SchemaRecord>> TellAsync(IReadOnlyList<SchemaRecord> said) =>
        (await ExchangeAsync(said)).Newer;

    /// <summary>The same, with the nodes that answered.</summary>
    internal async Task<(IReadOnlyList<SchemaRecord> Newer, IReadOnlyList<NodeId> Reached)> ExchangeAsync(
        IReadOnlyList<SchemaRecord> said)
    {
        var told = await CallAllAsync(router(), node => TellAsync(node, said));
        var answered = told.FindAll(call => call.Answer is { IsCompletedSuccessfully: true, Result: not null });
        return ([.. answered.SelectMany(call => call.Answer.Result!)], [.. answered.Select(call => call.Id)]);
    }

    /// <summary>Compares with the nodes that answer, so that a statement is judged by what they know too.</summary>
    /// <param name="here">Answers for this node.</param>
    /// <returns>Whether a majority of all nodes took part, and whether the cluster insists on that.</returns>
    internal async Task<(bool HasMajority, bool NeedsMajority)> CatchUpAsync(SchemaAnswers here)
    {
        var (map, count) = (router(), 1);
        var majority = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var calls = await CallAllAsync(map, CountAsync);
        if (map.MinCopies > 1)
        {
            // A node that was silent may be back, and a slow one is no reason to refuse.
            await Task.WhenAny(majority.Task, Task.WhenAll(calls.Select(call => call.Answer)));
        }

        return (2 * Volatile.Read(ref count) > map.Nodes.Count, map.MinCopies > 1);

        async Task<bool> CountAsync(ShardNode peer) =>
            await CompareAsync(peer, here) && 2 * Interlocked.Increment(ref count) > map.Nodes.Count
            && majority.TrySetResult();
    }

    /// <summary>Waits, for at most <paramref name="limit"/>, for nodes that run but take no time-series calls yet.</summary>
    internal async Task AwaitStartingAsync(TimeSpan limit, CancellationToken ended)
    {
        var (map, began) = (router(), time.GetTimestamp());
        await Task.WhenAll(map.Nodes.Where(node => node.Id != map.Self).Select(AwaitAsync))
            .WaitAsync(limit, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task AwaitAsync(ShardNode peer)
        {
            while (time.GetElapsedTime(began) < limit
                && await CallAsync(peer, PointMethods.MergeSchema, new(), ended) is { Status.Code: GrpcCode.Unimplemented })
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), time, ended);
            }
        }
    }

    /// <summary>True once a second node has stored the records, or if the cluster requires no second copy.</summary>
    /// <remarks>New fields come with a write, which may have asked for fewer copies than the default.</remarks>
    internal async Task<bool> ConfirmAsync(IReadOnlyList<SchemaRecord> said, bool isForWrite = false)
    {
        var map = router();
        var needsSecondCopy = isForWrite ? map.MinCopies > 1 : map.NeedsSecondNode;
        if (!needsSecondCopy)
        {
            return true;
        }

        await foreach (var stored in Task.WhenEach(map.Nodes.Where(node => node.Id != map.Self).Select(StoreAsync)))
        {
            if (await stored)
            {
                return true;
            }
        }

        return false;

        async Task<bool> StoreAsync(ShardNode peer)
        {
            // A repeated statement changes nothing, but must still fail while no peer can be reached.
            var calls = SchemaMessages.Write(said).DefaultIfEmpty(new MergeSchemaRequest())
                .Select(request => CallAsync(peer, PointMethods.MergeSchema, request, CancellationToken.None));
            return Array.TrueForAll(await Task.WhenAll(calls), answer => answer.IsOk);
        }
    }

    /// <summary>Asks a peer to reach a position of the schema; null if it does not answer.</summary>
    internal async Task<SchemaState?> AwaitAsync(ShardNode peer, SchemaState wanted, CancellationToken ended)
    {
        var within = Patience + Barriers.DefaultWait;
        return peer.Rpc.Port == 0 ? null
            : (await calls.CallAsync(peer.Rpc, PointMethods.AwaitSchema, wanted, within, ended)).Message;
    }

    /// <summary>Asks a node what a <see cref="SyncSession"/> wants to know of it.</summary>
    /// <param name="peer">The node.</param>
    /// <param name="request">The question.</param>
    /// <param name="ended">Nobody wants to know any more: it throws.</param>
    public async Task<SyncAnswer> AskAsync(ShardNode peer, SyncRequest request, CancellationToken ended)
    {
        switch (request)
        {
            case SyncRequest.GetSubtree question:
                var subtree = await CallAsync(peer, PointMethods.GetSchemaDigests, SchemaMessages.Write(question), ended);
                return Answer(peer, subtree.Status, subtree.IsOk ? SchemaMessages.Read(subtree.Message) : null);

            case SyncRequest.FetchRecords question:
                var records = await CallAsync(peer, PointMethods.GetSchema, SchemaMessages.Write(question), ended);
                return Answer(peer, records.Status, records.IsOk ? SchemaMessages.Read(records.Message) : null);

            case SyncRequest.StoreRecords question:
                var message = new MergeSchemaRequest { Records = { question.Records.Select(UnsafeByteOperations.UnsafeWrap) } };
                var stored = await CallAsync(peer, PointMethods.MergeSchema, message, ended);
                return Answer(peer, stored.Status, stored.IsOk ? new SyncAnswer.Stored((int)stored.Message.Changed, [.. stored.Message.Errors]) : null);

            default:
                throw new ArgumentException($"{request?.GetType()} is nothing that a peer is asked", nameof(request));
        }
    }

    /// <summary>All that a node knows; null if it does not say.</summary>
    /// <param name="peer">The node.</param>
    /// <param name="ended">Nobody wants to know any more: it throws.</param>
    public async Task<SchemaRegisters?> ReadAsync(ShardNode peer, CancellationToken ended)
    {
        var (read, session) = (new SchemaRegisters(), new SyncSession(default));
        while (session.Next() is { } step)
        {
            session.Handle(step.Side == SyncSide.Local ? SchemaAnswers.Answer(read, step.Request) : await AskAsync(peer, step.Request, ended));
        }

        return session.Report.Failure is null ? read : null;
    }

    private static SyncAnswer Answer(ShardNode peer, GrpcStatus status, SyncAnswer? answer) =>
        status.IsOk && answer is not null ? answer : new SyncAnswer.Refused(status.IsOk ? $"{peer.Name} sent an invalid response" : status.Message);

    /// <summary>Catches up for requests, which may be many, and so insists on no majority.</summary>
    /// <remarks>Those that arrive during a comparison share the next, since they may name something newer.</remarks>
    internal async Task<bool> RefreshAsync(SchemaAnswers here)
    {
        await CallAllAsync(router(), peer => _comparisons.GetOrAdd(peer.Id, NewQueue).SendAsync(peer, size: 1));
        return true;

        SharedCalls<ShardNode, bool> NewQueue(NodeId id) => new(
            OneAtATime, whenFull: false,
            async asked => [.. Enumerable.Repeat(await CompareAsync(asked[^1], here), asked.Count)]);
    }

    /// <summary>True if this node and the peer know the same afterwards.</summary>
    internal async Task<bool> CompareAsync(ShardNode peer, SchemaAnswers here)
    {
        var session = new SyncSession(default);
        while (session.Next() is { } step)
        {
            session.Handle(await (step.Side == SyncSide.Local
                ? here.AnswerAsync(step.Request)
                : AskAsync(peer, step.Request, CancellationToken.None)));
        }

        return session.Report is { Failure: null, Refused: 0 };
    }

    /// <summary>
    /// Calls all other nodes, and waits with <see cref="Patience"/> for those that have not been silent.
    /// </summary>
    internal async Task<List<(NodeId Id, Task<T> Answer)>> CallAllAsync<T>(
        ShardRouter map, Func<ShardNode, Task<T>> call)
    {
        var calls = map.Nodes.Where(node => node.Id != map.Self)
            .Select(node => (node.Id, IsAwaited: !_silent.ContainsKey(node.Id), Answer: call(node))).ToList();
        try
        {
            var awaited = calls.Where(each => each.IsAwaited)
                .Select(each => Barriers.UnlessSilentAsync(each.Id, each.Answer));
            await Task.WhenAll(awaited).WaitAsync(Patience, time);
        }
        catch (TimeoutException)
        {
            calls.Where(each => !each.Answer.IsCompleted).ToList().ForEach(each => _silent[each.Id] = true);
        }

        return calls.ConvertAll(each => (each.Id, each.Answer));
    }

    /// <summary>Null if the node did not answer at all.</summary>
    private async Task<IReadOnlyList<SchemaRecord>?> TellAsync(ShardNode peer, IReadOnlyList<SchemaRecord> said)
    {
        List<SchemaRecord>? newer = null;
        foreach (var request in SchemaMessages.Write(said))
        {
            var answer = await CallAsync(peer, PointMethods.MergeSchema, request, CancellationToken.None);
            if (!answer.IsOk)
            {
                break;
            }

            newer ??= [];
            newer.AddRange(answer.Message.Newer.Select(record => SchemaCodec.TryRead(record.Span)).OfType<SchemaRecord>());
        }

        newer?.ForEach(record => observe(record.At));
        return newer;
    }

    private async Task<RpcAnswer<TResponse>> CallAsync<TRequest, TResponse>(ShardNode peer, RpcMethod<TRequest, TResponse> method, TRequest request, CancellationToken ended)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var began = time.GetTimestamp();
        try
        {
            var answer = await calls.CallAsync(peer.Rpc, method, request, Within, ended);
            if (answer.IsOk || time.GetElapsedTime(began) < Patience / 2)
            {
                _silent.TryRemove(peer.Id, out _);
            }
            else
            {
                _silent[peer.Id] = true;
            }

            return answer;
        }
        catch (ObjectDisposedException)
        {
            return new GrpcStatus(GrpcCode.Cancelled, "this node is shutting down");
        }
    }
}
