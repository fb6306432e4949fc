namespace Trefoil.Consensus;

/// <summary>Compaction, and sending and receiving snapshots in chunks (paper, 7).</summary>
internal sealed partial class RaftNode
{
    private Snapshot? _snapshot;
    private SnapshotAssembly? _assembly;
    private RaftFiles? _files;

    /// <summary>The snapshots that this node may still read.</summary>
    internal IEnumerable<Snapshot> SnapshotsInUse =>
        Followers.Select(each => each.Transfer?.Snapshot).Append(_snapshot).OfType<Snapshot>();

    /// <summary>The snapshot or an entry after it names a former sole voter, so a new snapshot is due.</summary>
    /// <remarks>If that member lost its log and got it back only up to there, it could elect itself.</remarks>
    internal bool LogHasFormerSoleVoter => (_snapshot?.Index ?? 0) < _soleVoterEndedAt;

    /// <summary>The lowest index at which a member that answers will continue.</summary>
    internal ulong NeededFrom => Followers.Where(IsActive)
        .Select(each => each.Transfer?.Snapshot.Index ?? each.Match).Append(LastIndex).Min();

    private IEnumerable<Progress> Followers => Role == Role.Leader ? _tracker.Members.Where(each => each.Id != Id) : [];

    /// <summary>The lowest index that an append can follow.</summary>
    private ulong OldestPrevious => _files is null ? _log.Base : Math.Min(_files.FirstIndex, _snapshot?.Index ?? 0);

    /// <summary>The caller has stored this snapshot of its state machine: older entries are dropped, except the last
    /// <paramref name="keepEntries"/>, which spare a laggard the snapshot.</summary>
    /// <param name="snapshot">With the configuration at its index; an older one than before is ignored.</param>
    /// <param name="keepEntries">Entries at and below the snapshot's index to keep.</param>
    /// <exception cref="ArgumentOutOfRangeException">It contains what is not applied.</exception>
    public void Compact(Snapshot snapshot, ulong keepEntries)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(snapshot.Index, AppliedIndex, nameof(snapshot));
        if (snapshot.Index <= (_snapshot?.Index ?? 0))
        {
            return;
        }

        _snapshot = snapshot;
        _log.CompactTo(snapshot.Index - Math.Min(keepEntries, snapshot.Index));
    }

    /// <summary>Keeps snapshots in files, and reads entries there that have left memory.</summary>
    /// <param name="files">The node's store.</param>
    /// <param name="snapshot">The one that it has, which may be older than what the node was restored from.</param>
    internal void UseFiles(RaftFiles files, Snapshot? snapshot) => (_files, _snapshot) = (files, snapshot);

    /// <summary>Drops applied entries from memory. They must be in the files.</summary>
    internal void Evict(ulong last) => _log.CompactTo(last);

    /// <summary>About so many bytes of entries after the snapshot, and at least one.</summary>
    internal IReadOnlyList<Entry> Read(ulong from, ulong last, int bytes) =>
        from > _log.Base ? _log.Slice(from, last, bytes) : _files!.Read(from, Math.Min(last, _log.Base), bytes);

    /// <summary>Ends the transfers that hold on to a file for nothing.</summary>
    internal void DropStaleTransfers()
    {
        if (_assembly?.Index <= _log.Commit)
        {
            AbandonAssembly();
        }

        foreach (var progress in Followers.Where(each => each.Transfer?.Snapshot.Index < OldestPrevious))
        {
            progress.BecomeProbe();
        }
    }

    private void AbandonAssembly()
    {
        _assembly?.Abandon();
        _assembly = null;
    }

    private void StartSnapshot(Progress progress)
    {
        if (_snapshot is { } snapshot)
        {
            progress.BecomeSnapshot(snapshot);
            SendChunk(progress);
        }
    }

    private void SendChunk(Progress progress) =>
        _before.AddRange(progress.Transfer!.Chunks(progress.Id, Term, _config, _now));

    /// <summary>An unanswered chunk is sent again after an election timeout: slow is not lost.</summary>
    private void ResendChunk(Progress progress)
    {
        if (progress.Transfer!.SentAt is not { } sent || _now - sent >= _config.ElectionTimeoutMin)
        {
            progress.Transfer.SentAt = null;
            SendChunk(progress);
        }
    }

    private void HandleSnapshotReply(RaftMessage.SnapshotReply m)
    {
        if (Role != Role.Leader || _tracker.Find(m.From) is not { } progress)
        {
            return;
        }

        progress.HeardAt = _now;
        if (progress.Transfer is { } transfer && transfer.Snapshot.Index == m.Index)
        {
            transfer.Acknowledge(m.Offset);
            SendChunk(progress);
        }
    }

    private void HandleSnapshotChunk(RaftMessage.SnapshotChunk m)
    {
        if (!Follow(m.From))
        {
            return;
        }

        var leavesNoIndex = m.Index > long.MaxValue;
        if (leavesNoIndex || m.Total > (ulong)_config.MaxSnapshotBytes)
        {
            Counters.MessagesDropped++;
            return;
        }

        if (m.Index <= _log.Commit || _log.Matches(m.Index, m.IndexTerm))
        {
            // Already here: entries are cheaper than starting over.
            AbandonAssembly();
            _log.CommitTo(m.Index);
            Acknowledge(m.From, _log.Commit);
            return;
        }

        if (_assembly is null || !_assembly.IsFor(m))
        {
            AbandonAssembly();
            _assembly = new SnapshotAssembly(m, _files);
        }

        if (_assembly.Add(m))
        {
            Install(_assembly.Complete());
            Acknowledge(m.From, m.Index);
        }
        else
        {
            _after.Add(new RaftMessage.SnapshotReply(Id, m.From, Term, m.Index, _assembly.Received));
        }
    }

    private void Install(Snapshot snapshot)
    {
        Counters.SnapshotsInstalled++;
        _installed?.File?.Dispose(); // No Ready has handed it out.
        (_assembly, _snapshot, _installed) = (null, snapshot, snapshot);
        _log.Reset(snapshot);
        _abstainUntil = null; // a snapshot contains only what is committed, and the log now holds nothing else
        SwitchConfiguration(snapshot.Configuration, snapshot.Index);
    }
}
