using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication;

/// <content>Primary: beginning and ending an epoch, what followers say, shipping records.</content>
internal sealed partial class ReplicaNode
{
    /// <summary>The session of a heartbeat that asks for a hello.</summary>
    private const ulong NoSession = 0;

    private const int KeptWriterBytes = 2 << 20;

    /// <summary>A larger buffer is kept for so long after it was last needed.</summary>
    private static readonly TimeSpan LargeWriterStay = TimeSpan.FromSeconds(1);

    private TimeSpan _writerWasLargeAt;

    private Leadership? _lead;
    private (LogCursor From, LogCursor To, ReadOnlyMemory<byte> Bytes) _shipped;

    private void Lead(ShardView view, ShardView? before, List<ReplicaEffect> effects)
    {
        if (_lead is { } lead && lead.Epoch == view.Epoch)
        {
            ResolveProposals(lead, before!, view, effects);
            lead.WasHandedOver &= before!.Preferred.SequenceEqual(view.Preferred);
            UpdateFollowers(lead, view);
            return;
        }

        Depose($"epoch {view.Epoch} has begun", effects);
        if (!MayBegin(view))
        {
            if (before?.Epoch != view.Epoch)
            {
                Note(ReplicaEvent.NotBegun, $"epoch {view.Epoch} cannot start in this process: another election is needed", effects);
            }

            return;
        }

        if (!IsWhole)
        {
            Note(ReplicaEvent.Dropped, $"incomplete copy: it ends at {_log.LastLsn}, needs records up to {_log.ConsistentLsn}, and no member can supply them", effects);
        }

        var first = _log.BeginEpoch(_cluster, view.Epoch);
        var begun = _log.History.LastEpoch(_cluster);
        Invariant.Check(begun == view.Epoch, "a primary's log has the record of its epoch", begun, view.Epoch);
        _floor = view.Epoch; // Never again.
        _lead = new Leadership(view.Epoch, first, _config) { WasHandedOver = before is { HasCandidate: true } };
        UpdateFollowers(_lead, view);
        foreach (var follower in _lead.Followers)
        {
            // Whoever saw the promotion before this node did has said its hello in vain, and would say it again a retry later.
            effects.Add(new ReplicaEffect.Send(follower.Id, new ReplicaMessage.Heartbeat(view.Epoch, NoSession, _log.LastLsn, 0)));
        }

        Note(ReplicaEvent.BeganEpoch, $"epoch {view.Epoch} at {first}, set of {view.ReplicaSet.Count}", effects);
    }

    /// <summary>Ends whatever this node led. Records first: from here on nothing changes the log but what a primary sends.</summary>
    private void Depose(string reason, List<ReplicaEffect> effects)
    {
        if (_lead is not { } lead)
        {
            return;
        }

        _log.Follow();
        _log.Retain(ulong.MaxValue);
        _lead = null;
        foreach (var transfer in lead.Transfers)
        {
            _log.DropSnapshot(transfer.Id);
        }

        if (lead.Serving || lead.ReadsOnly)
        {
            effects.Add(new ReplicaEffect.Serve(false, lead.Epoch));
        }

        effects.Add(new ReplicaEffect.Deposed(reason));
        Note(ReplicaEvent.Deposed, $"epoch {lead.Epoch}: {reason}", effects);
        LeaveHandOver(lead, effects);
    }

    private void UpdateFollowers(Leadership lead, ShardView view)
    {
        lead.Followers.RemoveAll(follower => !view.Members.Contains(follower.Id));
        foreach (var id in view.Members)
        {
            if (id != Self && lead.Find(id) is null)
            {
                lead.Followers.Add(new Follower(id, _now, _config));
            }
        }

        foreach (var outsider in lead.Followers.Where(follower => !view.ReplicaSet.Contains(follower.Id)))
        {
            outsider.WasOutsideSet();
        }

        lead.Followers.Sort((left, right) => left.Id.CompareTo(right.Id));
    }

    private void HandleFollower(Leadership lead, Follower follower, ReplicaMessage message, List<ReplicaEffect> effects)
    {
        if (message is ReplicaMessage.Refused refused && refused.Epoch > lead.Epoch)
        {
            // It knows of an epoch that we do not. Our own topology will say so; until then it takes nothing from us.
            follower.EndSession();
        }

        if (message.Epoch != lead.Epoch)
        {
            return;
        }

        switch (message)
        {
            case ReplicaMessage.Hello hello:
                Greet(lead, follower, hello, effects);
                break;
            case ReplicaMessage.Ack ack when ack.Session == follower.Session:
                TakeAck(follower, ack, effects);
                break;
            case ReplicaMessage.SnapshotAck ack when ack.Session == follower.Session:
                TakePartAck(lead, follower, ack);
                break;
        }
    }

    /// <summary>Finds what the follower's log and ours share, and from that how it gets the rest.</summary>
    private void Greet(Leadership lead, Follower follower, ReplicaMessage.Hello hello, List<ReplicaEffect> effects)
    {
        if (hello.Session < follower.Session)
        {
            return;
        }

        follower.Heard(_now);
        if (hello.Session > follower.Session)
        {
            // What it would continue from is not its log's end but the end of what its state already contains.
            var position = Math.Max(hello.LastLsn, hello.ConsistentLsn);
            var shared = _log.History.CommonPrefix(hello.History, _log.LastLsn, position);
            var takesRecords = !hello.WantsSnapshot && shared is { } end && Reaches(Math.Min(end, hello.LastLsn) + 1);
            var mayRewind = takesRecords && shared > 0 && shared >= hello.ConsistentLsn;
            var rewindsTo = mayRewind && shared < position ? shared : null;
            var state = takesRecords && shared == position ? FollowerState.Online
                : rewindsTo is null ? FollowerState.WaitSnapshot
                : FollowerState.Unknown;
            follower.BeginSession(hello, shared, state, rewindsTo);
            _syncs = follower.State switch
            {
                FollowerState.Online => _syncs with { Resumed = _syncs.Resumed + 1 },
                FollowerState.WaitSnapshot when position > 0 => _syncs with { NotResumed = _syncs.NotResumed + 1 },
                _ => _syncs,
            };
            Note(ReplicaEvent.Linked, $"{follower.Id} at {hello.LastLsn}, of which {shared?.ToString() ?? "nothing known"} is ours", effects);
        }

        SendHeartbeat(lead, follower, effects);
    }

    private void SendHeartbeat(Leadership lead, Follower follower, List<ReplicaEffect> effects)
    {
        effects.Add(new ReplicaEffect.Send(follower.Id, HeartbeatFor(lead, follower)));
        if (follower.RewindsTo is { } shared)
        {
            effects.Add(new ReplicaEffect.Send(follower.Id, new ReplicaMessage.Rewind(lead.Epoch, follower.Session, shared)));
        }
    }

    private void TakeAck(Follower follower, ReplicaMessage.Ack ack, List<ReplicaEffect> effects)
    {
        follower.Heard(_now);
        follower.Answered(ack.Stamp, _now);
        follower.Measured(Promises.RoundTrip(ack.Stamp, _now));
        Promises.Take(follower, ack.Stamp, _now);
        if (follower.State != FollowerState.Online)
        {
            return;
        }

        if (ack.Next.Lsn > _log.LastLsn + 1)
        {
            Refuse($"{follower.Id} acknowledges record {ack.Next.Lsn - 1}, which was never sent", effects);
            return;
        }

        follower.AcknowledgedRecords(ack, _log.LastLsn, _now);
    }

    private void SettleLeading(Leadership lead, bool due, List<ReplicaEffect> effects)
    {
        if (due)
        {
            TendFollowers(lead, effects);
        }

        _log.Retain(OldestNeeded(lead)); // First: a follower may still need what was kept for its snapshot.
        TendTransfers(lead, effects);
        ClearWriter();
        _shipped = default;
        PlanBatch(lead);
        foreach (var follower in lead.Followers)
        {
            follower.MeasureLag(_log.LastLsn, _now);
            Ship(lead, follower, effects);
            ShipParts(lead, follower, effects);
        }

        Acknowledge(lead, effects);
        PursueIntention(lead, effects);
        PursueHandOver(lead, effects);
        lead.Confirmation.EndTick();

        // After an election the set may be too small to serve, and must grow as soon as a member has caught up.
        if (_lead is not null && (due || _view!.ReplicaSet.Count < _view.MinCopies))
        {
            TendSet(lead, effects);
        }

        if (due && _lead is not null)
        {
            StepDown(lead, effects);
            if ((lead.Serving || lead.ReadsOnly) && lead.ToldPromised <= _now)
            {
                effects.Add(new ReplicaEffect.Unpromised());
            }
        }
    }

    private void Confirm(Leadership lead, List<ReplicaEffect> effects)
    {
        var promised = lead.ToldPromised ?? TimeSpan.Zero;
        var answered = promised - FailoverTimes.Promise;
        foreach (var follower in lead.Confirmation.Ask(_view!.ReplicaSet, _view.Mode, answered, _now))
        {
            SendHeartbeat(lead, follower, effects);
        }

        if (promised <= _now)
        {
            effects.Add(new ReplicaEffect.Unpromised());
        }
    }

    private void TendFollowers(Leadership lead, List<ReplicaEffect> effects)
    {
        foreach (var follower in lead.Followers)
        {
            if (follower.Session == 0)
            {
                continue;
            }

            SendHeartbeat(lead, follower, effects);

            // Sending again what only waits in a queue would make the queue longer, and so on.
            var mayBeQueued = _promises.AreOn && !follower.IsOvertaken;
            if (!mayBeQueued && _now - follower.ProgressAt >= _config.RewindAfter)
            {
                follower.Resend(_now);
            }
        }
    }

    private void Ship(Leadership lead, Follower follower, List<ReplicaEffect> effects)
    {
        if (follower.State != FollowerState.Online)
        {
            return;
        }

        if (!Reaches(follower.Sent.Lsn))
        {
            Note(ReplicaEvent.Snapshot, $"{follower.Id} at {follower.Next} is further behind than the log reaches", effects);
            follower.AwaitSnapshot();
            return;
        }

        if (follower.Sent.Lsn > follower.DueLsn)
        {
            return;
        }

        var messages = follower.Probing ? 1 : _config.WindowMessages;
        var isPaced = !IsInSomeSet(lead, follower.Id) && _now - follower.CaughtUpAt > _config.CaughtUpWithin;
        var (windowBytes, messageBytes) = isPaced
            ? (follower.Window.Bytes, follower.Window.MessageBytes)
            : (_config.WindowBytes, _config.MaxMessageBytes);
        while (follower.InFlight.Count < messages && follower.InFlightBytes < windowBytes)
        {
            if (_shipped.From != follower.Sent || _shipped.To == _shipped.From)
            {
                if (!_log.Recovery.Prepare(follower.Sent.Lsn))
                {
                    return;
                }

                var start = _writer.Length;
                var to = _log.Read(follower.Sent, messageBytes, _writer);
                if (to == follower.Sent)
                {
                    RefuseCursorOutsideRecord(follower, effects);
                    return;
                }

                _shipped = (follower.Sent, to, WrittenSince(start)); // Followers at the same place share it.
            }

            effects.Add(new ReplicaEffect.Send(
                follower.Id, new ReplicaMessage.Records(lead.Epoch, follower.Session, follower.Sent, _shipped.Bytes)));
            follower.SentRecords(_shipped.To, _shipped.Bytes.Length, _now);
        }
    }

    /// <summary>The log has nothing at the cursor. Within a record, only a false acknowledgement causes that.</summary>
    private void RefuseCursorOutsideRecord(Follower follower, List<ReplicaEffect> effects)
    {
        if (follower.Sent.Offset > 0)
        {
            Refuse($"{follower.Id} acknowledges {follower.Sent}, which is outside the record", effects);
            follower.SendFrom(follower.Sent.Lsn);
        }
    }

    /// <summary>Records never wait if clients already know them as written, or while the set or the primary changes.</summary>
    private void PlanBatch(Leadership lead)
    {
        var waitsForReplicas = _view is { ReplicaSet.Count: > 1, Mode: not ReplicationMode.Asynchronous };
        var isSettled = lead is { Serving: true, HandOver: null, Proposals.Count: 0 };
        if (waitsForReplicas && isSettled && _config.RoundTripPerBatch > TimeSpan.Zero)
        {
            lead.Batching.Plan(_log, Held(_view!.ReplicaSet, _view.Mode), _own.Ack, _now);
        }
        else
        {
            lead.Batching.ReleaseAll(_log.LastLsn, _now);
        }

        _log.LimitSyncs(lead.Batching.SyncLimit);
    }

    private void ClearWriter()
    {
        _writerWasLargeAt = _writer.Length > KeptWriterBytes / 2 ? _now : _writerWasLargeAt;
        var isTooLarge = _writer.Capacity > KeptWriterBytes && _now - _writerWasLargeAt > LargeWriterStay;
        _writer = isTooLarge ? new ByteWriter(4096) : _writer;
        _writer.Clear();
    }

    private ReadOnlyMemory<byte> WrittenSince(int start) =>
        _config.ReusesBuffer ? _writer.WrittenMemory[start..] : _writer.Written[start..].ToArray();

    /// <summary>The oldest record in memory that a follower lacks which takes records and has not fallen silent.</summary>
    private ulong OldestNeeded(Leadership lead)
    {
        var oldest = ulong.MaxValue;
        foreach (var follower in lead.Followers)
        {
            if (follower is { State: FollowerState.Online, RefusedAt: null }
                && _now - follower.LastHeard < _config.RemoveAfterLag && follower.Next.Lsn >= _log.FirstLsn)
            {
                oldest = Math.Min(oldest, follower.Next.Lsn);
            }
        }

        return oldest;
    }

    /// <summary>The log still gives what follows the record before <paramref name="lsn"/>.</summary>
    private bool Reaches(ulong lsn) =>
        (lsn >= _log.FirstLsn || lsn >= _log.Recovery.FirstStoredLsn) && lsn <= _log.LastLsn + 1;

    private ReplicaMessage.Heartbeat HeartbeatFor(Leadership lead, Follower follower) =>
        new(lead.Epoch, follower.Session, _log.LastLsn, AckedOf(lead)) { Stamp = _promises.Stamp(_now) };

    /// <summary>Where nothing needs to be acknowledged, everything is.</summary>
    private ulong AckedOf(Leadership lead) => lead.ToldAcked == ulong.MaxValue ? _log.LastLsn : lead.Acked;

    private void ReportUnreachable(NodeId node, List<ReplicaEffect> effects)
    {
        if (_lead?.Find(node) is { } follower)
        {
            follower.Unreachable(_now);
        }
        else if (_follow is { IsRefused: false } follow && follow.Primary == node)
        {
            follow.IsRefused = true;
            ReportIfMissed(follow, effects);
        }
    }
}
