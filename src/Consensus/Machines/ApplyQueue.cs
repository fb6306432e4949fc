namespace Trefoil.Consensus.Machines;

/// <summary>Hands work to the <see cref="Applier"/>, and notices when it does not keep up.</summary>
/// <remarks>Little is outstanding at a time. The other committed entries wait in the log.</remarks>
internal sealed class ApplyQueue(MachineContext node)
{
    private const int MaxOutstandingBytes = 1 << 20;

    /// <summary>Entries that no request waits for are gathered for this long, which saves thread switches.</summary>
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(10);

    private readonly Queue<MachineWork> _outstanding = [];
    private MachineWork.Restore? _nextRestore;
    private int _restores; // outstanding ones
    private int _bytes;
    private bool _isReading;
    private bool _isCatchingUp;
    private TimeSpan _progressAt;
    private TimeSpan _gatherUntil;
    private (ulong Index, TimeSpan At) _goal;

    /// <summary>The last entry that was handed out.</summary>
    public ulong Handed { get; private set; }

    public ulong Applied { get; private set; }

    /// <summary>The size of the entries since the last capture or restore.</summary>
    public long LogBytes { get; private set; }

    /// <summary>Counts the calls of <see cref="Restore"/>, each of which voids what was computed before.</summary>
    public int Epoch { get; private set; }

    public bool IsCapturing { get; private set; }

    public bool IsRestoring => _nextRestore is not null || _restores > 0;

    /// <summary>Why the last restore failed, which leaves no usable state; null if it did not.</summary>
    public string? RestoreError { get; private set; }

    public bool HasState => Epoch > 0 && !IsRestoring && RestoreError is null;

    public bool MayRead => HasState && !_isReading;

    public TimeSpan Deadline => MayApply ? _gatherUntil : TimeSpan.MaxValue;

    private bool MayApply =>
        HasState && Handed < node.State.Index && _bytes < MaxOutstandingBytes && !node.Outcomes.IsFull;

    /// <summary>Why the state machine cannot serve requests in time; null if it can.</summary>
    public string? Problem =>
        IsRestoring ? "the state machine is being restored from a snapshot"
        : _outstanding.TryPeek(out var work) && node.IsOverdue(_progressAt) ? Describe(work)
        : _isCatchingUp || node.IsOverdue(_goal.At) ? "the state machine is catching up with the log"
        : null;

    public void Restore(MachineWork.Restore restore)
    {
        restore.Snapshot.File!.Hold();
        node.Release(_nextRestore?.Snapshot);
        (_nextRestore, Handed, LogBytes) = (restore, restore.Snapshot.Index, 0);
        Epoch++;
    }

    public void Capture(ReplicatedState? first = null)
    {
        (IsCapturing, LogBytes) = (true, 0);
        Hand(new MachineWork.Capture(first));
    }

    public void EndCapture() => IsCapturing = false;

    public void Read(List<object> tokens)
    {
        _isReading = true;
        Hand(new MachineWork.Read(tokens));
    }

    /// <summary>Hands out a restore that waits, or committed entries.</summary>
    public void Flush(bool isUrgent)
    {
        // A snapshot in progress may share data with the state that a restore replaces.
        if (_nextRestore is { } restore && !IsCapturing)
        {
            (_nextRestore, _restores) = (null, _restores + 1);
            Hand(restore);
        }

        while (MayApply && (isUrgent || node.Now >= _gatherUntil || node.Outcomes.NeedsVerdict))
        {
            var entries = node.Raft.Read(Handed + 1, node.State.Index, MaxOutstandingBytes);
            var bytes = entries.Sum(MachineConfig.SizeOf);
            (Handed, _bytes, LogBytes) = (entries[^1].Index, _bytes + bytes, LogBytes + bytes);
            Hand(new MachineWork.Apply(entries, bytes));
            _gatherUntil = Handed == node.State.Index ? node.Now + Gathering : node.Now;
        }

        if (Applied >= _goal.Index)
        {
            (_goal, _isCatchingUp) = ((node.State.Index, node.Now), false);
        }
    }

    /// <summary>Takes the end of the oldest work. False if its results are void.</summary>
    public bool Finish(MachineInput.Worked done)
    {
        _progressAt = node.Now;
        switch (_outstanding.Dequeue())
        {
            case MachineWork.Apply apply: (Applied, _bytes) = (apply.Entries[^1].Index, _bytes - apply.Bytes); break;
            case MachineWork.Read: _isReading = false; break;
            case MachineWork.Restore restore:
                (Applied, RestoreError, _restores) = (restore.Snapshot.Index, done.Error, _restores - 1);
                (_goal, _isCatchingUp) = ((node.State.Index, node.Now), true);
                node.Release(restore.Snapshot);
                break;
        }

        return HasState;
    }

    private static string Describe(MachineWork work) => work switch
    {
        MachineWork.Read => "the state machine is blocked in a read callback",
        MachineWork.Capture => "the state machine is blocked in making a snapshot",
        _ => "the state machine is slow or blocked in Apply, or in a condition of WaitAsync",
    };

    private void Hand(MachineWork work)
    {
        _progressAt = _outstanding.Count == 0 ? node.Now : _progressAt;
        _outstanding.Enqueue(work);
        node.Effects.Add(work);
    }
}
