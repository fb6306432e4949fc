namespace Trefoil.Consensus.Machines;

/// <summary>Replaces a state that differs from the group's.</summary>
/// <remarks>It restores a peer's snapshot. If no peer has one, it applies its own log again, without the commands that
/// the group rejected. That comes second because it is wrong for an application that changes its state and then
/// throws.</remarks>
internal sealed class Recovery(MachineContext node, ApplyQueue queue, Compaction compaction)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(8);

    private SnapshotFetch? _fetch;
    private bool _isRestoringFetched;
    private int _epoch;
    private ulong _needed; // the same for all attempts, so that the peers make only one snapshot
    private (ulong Snapshot, ulong Rejections) _replayed;
    private bool _isExhausted;
    private int _attempts;
    private TimeSpan _pause = ShortestPause;
    private TimeSpan _nextAttempt;

    /// <summary>It has tried everything, and goes on asking its peers.</summary>
    public bool IsStranded => _isExhausted && _fetch is not { IsReceiving: true } && _replayed == ReplayInput;

    public string? Problem =>
        node.Outcomes.Difference is not { } difference ? null
        : queue.RestoreError is { } error ? $"{difference}. Upgrade it, as it cannot restore a peer's state: {error}"
        : IsStranded ? $"{difference}. No peer has a state for it. Run the version that applied that command"
        : difference;

    private (ulong Snapshot, ulong Rejections) ReplayInput => (compaction.Index, node.State.Verdict.Rejections);

    public void Take(ulong from, MachineMessage message) => _fetch?.Take(from, message);

    public void Tick()
    {
        var isOvertaken = _epoch != queue.Epoch; // by a snapshot from the leader
        if (isOvertaken || (node.Outcomes.Difference is null && !_isRestoringFetched))
        {
            _fetch?.Abandon();
            (_fetch, _isRestoringFetched, _isExhausted, _needed, _epoch) = (null, false, false, 0, queue.Epoch);
            _pause = node.Now > _nextAttempt + LongestPause ? ShortestPause : _pause;
        }
        else if (!queue.IsRestoring && node.Now >= _nextAttempt)
        {
            Pursue(_fetch ??= BeginAttempt());
        }
    }

    private SnapshotFetch BeginAttempt()
    {
        _needed = _needed == 0 ? Math.Max(node.State.Index, compaction.Index + 1) : _needed;
        var peers = node.State.Members.Keys.Where(node.Peers.ContainsKey).ToList();

        // Each attempt begins at another peer, because this application may be unable to restore that of one.
        var first = _attempts++ % Math.Max(1, peers.Count);
        return new(node, _needed, [.. peers[first..], .. peers[..first]]);
    }

    private void Pursue(SnapshotFetch fetch)
    {
        fetch.Tick();
        if (_isRestoringFetched)
        {
            Conclude(fetch);
            EndAttempt();
        }
        else if (fetch.Result is { } snapshot && snapshot.Index <= node.State.Index)
        {
            _isRestoringFetched = true;
            Restore(new(snapshot, [], MayFail: true));
        }
        else if (fetch.Donor == 0)
        {
            ReplayIfUseful();
            EndAttempt();
        }
    }

    private void Conclude(SnapshotFetch fetch)
    {
        var donor = node.AddressOf(fetch.Donor);
        if (queue.RestoreError is { } error)
        {
            fetch.Abandon();
            node.Note($"the snapshot of {donor} cannot be restored: {error}", isWarning: true);
        }
        else
        {
            compaction.Publish(fetch.Result!);
            node.Note($"recovered the state from {donor}");
            _needed = 0;
        }
    }

    private void ReplayIfUseful()
    {
        _isExhausted = _replayed == ReplayInput && queue.RestoreError is null;
        if (!_isExhausted)
        {
            _replayed = ReplayInput;
            node.Note("no peer has a state for this node, so it applies its log again");
            Restore(new(compaction.Current!, [.. node.State.Rejected]));
        }
    }

    private void Restore(MachineWork.Restore restore)
    {
        queue.Restore(restore);
        queue.Flush(isUrgent: true);
        (_epoch, _isExhausted) = (queue.Epoch, false);
    }

    private void EndAttempt()
    {
        (_fetch, _isRestoringFetched, _nextAttempt) = (null, false, node.Now + _pause);
        _pause = _pause < LongestPause ? 2 * _pause : _pause;
    }
}
