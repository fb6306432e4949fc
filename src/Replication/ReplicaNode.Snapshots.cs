namespace Trefoil.Replication;

/// <content>Primary: snapshots for followers that records cannot bring up.</content>
internal sealed partial class ReplicaNode
{
    private void TendTransfers(Leadership lead, List<ReplicaEffect> effects)
    {
        foreach (var transfer in lead.Transfers)
        {
            if (!Reaches(transfer.CoveredLsn + 1))
            {
                Note(ReplicaEvent.SnapshotRestarted, $"the log no longer has the records after the snapshot's {transfer.CoveredLsn}", effects);
                Release(lead, transfer);
            }
        }

        foreach (var follower in lead.Followers)
        {
            if (follower.Transfer is not null && _now - follower.LastHeard > _config.StreamTimeout)
            {
                follower.AwaitSnapshot();
                follower.EndSession();
            }

            if (follower.State == FollowerState.WaitSnapshot && follower.Transfer is null && !IsInSomeSet(lead, follower.Id)
                && _now >= lead.SnapshotAfter && follower.RefusedAt is null && _now - follower.LastHeard <= _config.LinkTimeout)
            {
                BeginStream(lead, follower, effects);
            }
        }

        for (var i = lead.Transfers.Count - 1; i >= 0; i--)
        {
            if (!lead.Followers.Exists(follower => follower.Transfer == lead.Transfers[i]))
            {
                _log.DropSnapshot(lead.Transfers[i].Id);
                lead.Transfers.RemoveAt(i);
            }
        }
    }

    private void BeginStream(Leadership lead, Follower follower, List<ReplicaEffect> effects)
    {
        var id = NextNumber();
        var transfer = new SnapshotTransfer(id, _log.Recovery.BeginStream(id));
        lead.Transfers.Add(transfer);
        Note(ReplicaEvent.Snapshot, $"sending all keys to a replica, as of WAL record {transfer.CoveredLsn}", effects);
        _syncs = _syncs with { Full = _syncs.Full + 1 };
        follower.BeginSnapshot(transfer, _now);
    }

    /// <summary>Takes a snapshot away from its follower, which waits for another.</summary>
    private static void Release(Leadership lead, SnapshotTransfer transfer) =>
        lead.Followers.Find(follower => follower.Transfer == transfer)?.AwaitSnapshot();

    private void ShipParts(Leadership lead, Follower follower, List<ReplicaEffect> effects)
    {
        if (follower.State != FollowerState.SendSnapshot || follower.Transfer is not { } transfer)
        {
            return;
        }

        if (!TryAdvance(transfer, follower.PartsAcked))
        {
            GiveUp(lead, follower, transfer, effects);
            return;
        }

        var (windowBytes, messageBytes) = (follower.Probing ? 1 : follower.Window.Bytes, follower.Window.MessageBytes);
        while (follower.PartsSent < transfer.Available && follower.PartsSent - follower.PartsAcked < windowBytes)
        {
            var start = _writer.Length;
            var wanted = (int)Math.Min(messageBytes, transfer.Available - follower.PartsSent);
            var count = _log.ReadSnapshot(transfer.Id, follower.PartsSent, wanted, _writer);
            if (count <= 0)
            {
                GiveUp(lead, follower, transfer, effects);
                return;
            }

            effects.Add(new ReplicaEffect.Send(follower.Id, new ReplicaMessage.SnapshotPart(
                lead.Epoch, follower.Session, transfer.Id, transfer.Length, follower.Shared, follower.PartsSent, WrittenSince(start))
            { IsLengthEstimated = transfer.Available < transfer.Length }));
            follower.SentPart(count, _now);
        }
    }

    private bool TryAdvance(SnapshotTransfer stream, long acknowledged)
    {
        if (_log.Recovery.Advance(stream.Id, acknowledged) is not { } extent)
        {
            return false;
        }

        (stream.Available, stream.Length) = extent;
        return true;
    }

    private void GiveUp(Leadership lead, Follower follower, SnapshotTransfer transfer, List<ReplicaEffect> effects)
    {
        Note(ReplicaEvent.Snapshot, $"transfer {transfer.Id & uint.MaxValue} cannot be read at {follower.PartsSent}", effects);
        lead.SnapshotAfter = _now + _config.SnapshotRetry;
        Release(lead, transfer);
    }

    private void TakePartAck(Leadership lead, Follower follower, ReplicaMessage.SnapshotAck ack)
    {
        follower.Heard(_now);
        follower.Answered(ack.Stamp, _now);
        if (follower.State != FollowerState.SendSnapshot || follower.Transfer is not { } transfer || transfer.Id != ack.Transfer
            || ack.Offset > transfer.Available || ack.Offset <= follower.PartsAcked)
        {
            return;
        }

        follower.AcknowledgedParts(ack.Offset, LacksCopies(lead) ? _config.CatchUpDelay : _config.SnapshotDelay, _now);
    }
}
