using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Quorums;
using Trefoil.Rpc.Barriers;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>What a write needs to reach its owners.</summary>
/// <param name="Store">Puts points into this node's store.</param>
/// <param name="Send">Gives them to another node.</param>
/// <param name="Keep">Keeps bytes for a node that has not got them; true once they are durable.</param>
/// <param name="Time">For deadlines.</param>
internal sealed record WritePaths(
    Func<BatchPart, PointWrite, Task<PointAnswer>> Store, Func<NodeId, PointWrite, Task<PointAnswer>> Send, Func<NodeId, ReadOnlyMemory<byte>, Task<bool>> Keep, TimeProvider Time)
{
    /// <summary>Finds out whether an owner is silent.</summary>
    public required BarrierDriver Barriers { get; init; }
}

/// <summary>One part of a write on its way: does what a <see cref="QuorumWrite"/> says.</summary>
internal sealed class PartWrite
{
    private readonly Lock _gate = new();
    private readonly WritePaths _paths;
    private readonly NodeId _self;
    private readonly PointWrite _message;
    private readonly QuorumWrite _write; // under _gate
    private readonly long _began;
    private readonly TaskCompletionSource<ReplicationResult> _decided = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WriteResult.Stored? _stored; // under _gate: of those who have it the one that refused most
    private int _underWay = 1;

    public PartWrite(WritePaths paths, NodeId self, BatchPart part, PointWrite message, QuorumWrite write)
    {
        (_paths, _self, Part, _message, _began) = (paths, self, part, message, paths.Time.GetTimestamp());
        _write = write;
    }

    public BatchPart Part { get; }

    /// <summary>The <see cref="DenseGroups"/> that the part's points stand for; empty if the points are sent.</summary>
    public ReadOnlyMemory<byte> Groups => GroupBatch.Is(_message.Points.Span) ? _message.Points.Memory : default;

    /// <summary>Has the answers that came before the decision.</summary>
    public required WriteFence Fence { get; init; }

    /// <summary>The highest schema index in those answers.</summary>
    public ulong SchemaIndex { get; private set; }

    /// <summary>The highest <see cref="PointAnswer.LostTo"/> in those answers, and in those to a resending.</summary>
    public ulong LostTo { get; set; }

    /// <summary>See <see cref="Model.PointBatch.HasAcceptedTypes"/>.</summary>
    public bool HasAcceptedTypes { get; init; }

    /// <summary>Completes when the client may be told.</summary>
    public Task<ReplicationResult> Decided => _decided.Task;

    /// <summary>Completes when nobody needs the points any more: every owner has them, or a hint, or has failed.</summary>
    public Task Settled => _settled.Task;

    /// <summary>Completes when this node's store has answered; at once if it is no owner.</summary>
    public Task StoredHere { get; private set; } = Task.CompletedTask;

    /// <summary>What was stored and refused, once it is decided.</summary>
    public WriteResult.Stored Stored
    {
        get
        {
            lock (_gate)
            {
                return _stored ?? new WriteResult.Stored(Part.Batch.Count, 0, []);
            }
        }
    }

    public void Begin()
    {
        foreach (var to in _write.AskAll())
        {
            Interlocked.Increment(ref _underWay);
            _ = SendAsync(to);
        }

        Leave();
    }

    /// <summary>The time is over, even if a timer was a little early.</summary>
    public void Expire() => Step(static write => write.Tick(write.Deadline));

    private TimeSpan Now => _paths.Time.GetElapsedTime(_began);

    /// <summary>Gives the write one input, and passes on the result if that has decided it.</summary>
    private void Step(Action<QuorumWrite> input)
    {
        ReplicationResult? result;
        lock (_gate)
        {
            input(_write);
            result = _write.TakeResult();
        }

        Report(result);
    }

    private async Task SendAsync(NodeId to)
    {
        var sending = to == _self ? _paths.Store(Part, _message) : _paths.Send(to, _message);
        StoredHere = to == _self ? sending : StoredHere;
        if (_write.Awaited.Contains(to) && !await _paths.Barriers.UnlessSilentAsync(to, sending))
        {
            Step(write => write.Stall(to));
        }

        Answered(to, await sending);
        Leave();
    }

    /// <summary>The hint is kept outside the lock, because its outcome may come back at once.</summary>
    private void Answered(NodeId by, PointAnswer answer)
    {
        bool wantsHint;
        ReplicationResult? result;
        lock (_gate)
        {
            if (!Decided.IsCompleted)
            {
                Fence.Acknowledged(answer.MapVersion);
                SchemaIndex = Math.Max(SchemaIndex, answer.SchemaIndex);
                LostTo = Math.Max(LostTo, answer.LostTo);
            }

            _stored = answer.Stored is { } stored && stored.Refused >= (_stored?.Refused ?? 0) ? stored : _stored;
            wantsHint = _write.Answered(by, answer.Error, Now);
            result = _write.TakeResult();
        }

        if (wantsHint)
        {
            Interlocked.Increment(ref _underWay);
            _ = KeepAsync(by);
        }

        Report(result);
    }

    private void Report(ReplicationResult? result)
    {
        if (result is not null)
        {
            _decided.SetResult(result);
        }
    }

    private async Task KeepAsync(NodeId target)
    {
        var hint = new PointWrite(_message) { HasAcceptedTypes = HasAcceptedTypes };
        var points = Groups.IsEmpty ? Part.Batch : DenseGroups.Points(Groups); // A hint is never compressed.
        hint.Points = UnsafeByteOperations.UnsafeWrap(points.Memory);
        var isKept = await _paths.Keep(target, hint.ToByteArray());
        Step(write => write.Kept(target, isKept));
        Leave();
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _underWay) == 0)
        {
            _settled.SetResult();
        }
    }
}
