namespace Trefoil.Replication;

/// <content>Replica: rewinding its log, or taking a snapshot in place of it.</content>
internal sealed partial class ReplicaNode
{
    /// <summary>While it lasts, nobody knows where this log ends; it outlives the view in which it began.</summary>
    private (ulong Local, ulong Shared, ulong OpenedAt, bool IsRewind)? _installing;

    /// <summary>The primary has every acknowledged record, so those that it lacks may go (correctness.md, 4).</summary>
    private void BeginRewind(Following follow, ulong lsn, List<ReplicaEffect> effects)
    {
        if (_installing is not null || follow.Receiving is not null)
        {
            return;
        }

        CommitReceived();
        var hasDiverged = lsn > 0 && lsn < _log.LastLsn && _log.History.LastEpoch(_cluster) != follow.Epoch;
        if (!hasDiverged)
        {
            Refuse($"a log that ends at {_log.LastLsn} cannot have diverged after {lsn}", effects);
            return;
        }

        _installing = (NextNumber(), lsn + 1, _log.LastLsn, IsRewind: true);
        NoteDivergence(follow, lsn + 1, _log.LastLsn);
        _knownAcked = Math.Min(_knownAcked, lsn);
        follow.NextLsn = lsn + 1;
        _log.Recovery.Rewind(_installing.Value.Local, lsn);
    }

    /// <summary>Has the records from <paramref name="first"/> to <paramref name="last"/> set aside; 0 is unknown.</summary>
    private void NoteDivergence(Following follow, ulong first, ulong last)
    {
        var mark = _log.Recovery.CommitMark;
        var hasDiverged = first > 0 && first <= last && !mark.IsForeignTo(_cluster, _view!.Id);
        _log.Recovery.Tail =
            hasDiverged ? new(first - 1, follow.Epoch, Math.Max(mark.Lsn, _knownAcked) >= first) : null;
    }

    private void TakePart(Following follow, ReplicaMessage.SnapshotPart part, List<ReplicaEffect> effects)
    {
        follow.AckDue = true;
        if (_installing is not null || part.Transfer < follow.Receiving?.Transfer)
        {
            return;
        }

        if (follow.Receiving is not { } receiving || receiving.Transfer != part.Transfer)
        {
            CommitReceived();
            ClearPartial(follow);
            follow.Restarts += follow.Receiving is null ? 0 : 1;
            receiving = new Receiving(part.Transfer, NextNumber(), part.Shared);
            follow.Receiving = receiving;
            var about = part.IsLengthEstimated ? "about " : "";
            Note(ReplicaEvent.Snapshot, $"receiving {about}{part.Length} bytes from {follow.Primary}", effects);
        }

        var changesLength = !receiving.IsLengthEstimated && !part.IsLengthEstimated && part.Length != receiving.Length;
        if (receiving.IsLengthEstimated)
        {
            (receiving.Length, receiving.IsLengthEstimated) = (part.Length, part.IsLengthEstimated);
        }

        if (changesLength || part.Offset + part.Bytes.Length > receiving.Length)
        {
            Refuse($"a part of a snapshot does not fit its length of {receiving.Length}", effects);
            return;
        }

        if (part.Offset != receiving.Offset || part.Bytes.Length == 0)
        {
            return; // Here already, or after something that was lost: the answer says where to go on.
        }

        if (_log.Recovery.RefusalOf(receiving.Length, receiving.Offset) is { } refusal)
        {
            Note(ReplicaEvent.InstallFailed, refusal, effects);
            _log.Commit(); // This deletes what has arrived.
            RetrySnapshotLater(follow, refusal);
            return;
        }

        _log.Receive(receiving.Local, part.Offset, part.Bytes.Span);
        receiving.Offset += part.Bytes.Length;
        if (receiving.Offset == receiving.Length && !receiving.IsLengthEstimated)
        {
            _installing = (receiving.Local, receiving.Shared, follow.OpenedAt, IsRewind: false);
            NoteDivergence(follow, receiving.Shared, follow.OpenedAt);
            _knownAcked = 0;
            _log.Install(receiving.Local);
        }
    }

    private void FinishInstall(ReplicaInput.Installed installed, List<ReplicaEffect> effects)
    {
        if (_installing is not { } install || install.Local != installed.Transfer)
        {
            return;
        }

        _installing = null;
        var problem = _log.Recovery.Problem ?? "the snapshot could not be read";
        var (what, detail) = (installed.Ok, install.IsRewind) switch
        {
            (true, true) => (ReplicaEvent.Rewound, $"the WAL, from record {install.OpenedAt} to {_log.LastLsn}"),
            (true, false) => (ReplicaEvent.Installed, $"the primary's snapshot, as of WAL record {_log.LastLsn}"),
            (false, true) => (ReplicaEvent.Snapshot, $"the log cannot be rewound, because {problem}"),
            (false, false) => (ReplicaEvent.InstallFailed, $"{problem}; taking another"),
        };
        Note(what, detail, effects);
        if (installed.Ok && install.Shared > 0 && install.OpenedAt >= install.Shared)
        {
            var records = install.OpenedAt - (install.Shared - 1);
            _dropped += records;
            effects.Add(new ReplicaEffect.Dropped(records));
        }

        if (_follow is { } follow)
        {
            follow.CannotRewind = !installed.Ok && (install.IsRewind || follow.CannotRewind);
            follow.Restarts = 0;
            if (!installed.Ok && !install.IsRewind)
            {
                RetrySnapshotLater(follow, problem);
                return;
            }

            (follow.Failure, follow.Failures) = (null, 0);
            OpenSession(follow, _now);
        }
    }

    /// <summary>Each try burdens the primary, so the pause doubles up to five times.</summary>
    private void RetrySnapshotLater(Following follow, string problem)
    {
        follow.Failure = problem;
        OpenSession(follow, _now + (_config.SnapshotRetry * (1 << Math.Min(follow.Failures++, 5))));
    }
}
