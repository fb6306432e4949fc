using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication.Migration;

/// <content>Source: copying, following, freezing.</content>
internal sealed partial class MigrationNode
{
    private const int LeastCost = 256;

    /// <summary>What a paced turn copies. The target and its replicas apply that much without a break.</summary>
    private const int PacedStepBytes = 32 << 10;

    private Export Follow(Export export, MigrationRecord record, List<MigrationEffect> effects)
    {
        if (export.Record.Attempt != record.Attempt)
        {
            EndAttempt(export, effects);
            export.Pending.Drop();
            (export.Broken, export.LastHeard, export.Asked) = (null, null, false);
        }

        export.Record = record;
        return export;
    }

    /// <summary>Ends an attempt once the topology shows its outcome. This is the only place slots thaw.</summary>
    private void EndAttempt(Export export, List<MigrationEffect> effects)
    {
        if (export.Running is not { } attempt)
        {
            return;
        }

        export.Running = null;
        _slots.StopReading(export.Record.Id);
        if (attempt.FrozenAt is { } since)
        {
            Invariant.Check(!MayStillComplete(export.Record), "frozen slots thaw only once their move cannot complete");
            export.LongestFreeze = Longer(export.LongestFreeze, _now - since);
            _slots.Thaw(export.Record.Ranges);
            Note(MigrationEvent.Thawed, export.Record, $"after {(_now - since).TotalMilliseconds:F1} ms", effects);
        }
    }

    /// <summary>Whether the topology still shows this attempt as running, in the epoch in which it began here.</summary>
    private bool MayStillComplete(MigrationRecord attempt) =>
        _topology.FindMigration(attempt.Id) is { State: MigrationState.Running } shown && shown.Attempt == attempt.Attempt
        && _shard is { IsElecting: false } shard && shard.Primary == Self && shard.Epoch == _epoch;

    private void TakeAck(Export export, MigrationMessage.Ack ack)
    {
        export.LastHeard = _now;
        if (export.Running is not { } attempt)
        {
            // A target cannot have bytes of an attempt that has not started here. If it does, its data is invalid.
            export.Broken = ack.Received == 0 ? export.Broken : "the target has what this source never sent";
            export.Asked = true;
            return;
        }

        if (attempt.Stream.Ack(ack.Received))
        {
            (attempt.Probing, attempt.StreamAt, export.ProgressAt) = (false, _now, _now);
        }

        if (ack.Held > attempt.Held && ack.Held <= attempt.Stream.Acked)
        {
            (attempt.Held, export.ProgressAt) = (ack.Held, _now);
        }
    }

    private void StepExports(List<MigrationEffect> effects)
    {
        var running = _exports.Count(export => export.Running is not null);
        foreach (var export in _exports)
        {
            var waitsForTurn = export is { Running: null, Asked: true, Broken: null } && running >= _config.MaxExports;
            if (export is { Running: null, Asked: true, Broken: null } && !waitsForTurn && _topology.IsCurrent(export.Record) && Begin(export, effects))
            {
                running++;
            }

            if (export is { Running: { } attempt, Broken: null } && _topology.IsCurrent(export.Record))
            {
                Freeze(export, attempt, Produce(export, attempt), effects);
                Ship(export, attempt, effects);
            }

            if (waitsForTurn || (export.Running is { } at && !IsAwaiting(at)))
            {
                export.ProgressAt = _now; // Nothing is asked of the target: it owes nothing.
            }

            if (ProposalOf(export) is { } proposal)
            {
                Want(export.Pending, proposal, export.Record, effects);
            }
            else
            {
                export.Pending.Drop();
            }
        }
    }

    private bool Begin(Export export, List<MigrationEffect> effects)
    {
        if (!_slots.StartReading(export.Record.Id))
        {
            return false;
        }

        // Nothing is copied yet, so every slot copy will include the earlier records and they need not be read.
        export.Running = new Attempt(export.Record, _slots.LastLsn + 1) { StreamAt = _now };
        export.ProgressAt = _now;
        Note(MigrationEvent.Exporting, export.Record, $"attempt {export.Record.Attempt}, {export.Record.SlotCount} slots to {export.Record.TargetNode}", effects);
        return true;
    }

    /// <summary>Streams the WAL records of copied slots first, to keep up with the WAL, then the next slot.</summary>
    /// <returns>Whether all slots are copied and the WAL was read to its end.</returns>
    private bool Produce(Export export, Attempt attempt)
    {
        var (budget, fresh) = (_config.StepBytes, attempt.Stream.Fresh);
        var isPaced = _bucket.Rate == 0 && _slots.IsBusy; // A rate that the user has set replaces the duty cycle.
        while (HasRoom(attempt))
        {
            if (budget <= 0)
            {
                WakeBy(_now);
                return false;
            }

            var before = fresh.Length;
            if (attempt.NextLsn <= _slots.LastLsn)
            {
                var next = attempt.NextLsn;
                if (!_slots.Read(ref attempt.NextLsn, export.Record.Ranges, attempt.CopiedTo, _config.MaxMessageBytes, fresh))
                {
                    export.Broken = "the log does not reach back to what the target lacks";
                    return false;
                }

                if (attempt.NextLsn == next)
                {
                    return false;
                }
            }
            else if (attempt.AllCopied)
            {
                return true;
            }
            else if (isPaced && !_duty.Allows(_now))
            {
                WakeBy(_duty.FreeAt(_now));
                _resting++;
                return false;
            }
            else if (_bucket.Allows(_now))
            {
                if (isPaced)
                {
                    _duty.Begin(_now);
                    WakeBy(_now);
                    budget = Math.Min(budget, PacedStepBytes);
                }

                if (_slots.CopySlice(export.Record.Id, attempt.NextSlot, fresh) is { } lsn)
                {
                    attempt.Copied(lsn);
                    attempt.CopiedAt = _now;
                }

                _bucket.Take(fresh.Length - before);
            }
            else
            {
                WakeBy(_bucket.FreeAt(_now));
                return false;
            }

            budget -= Math.Max(LeastCost, fresh.Length - before);
        }

        return false;
    }

    /// <summary>Freezes the slots once little is left to send. An attempt freezes once, until it ends.</summary>
    private void Freeze(Export export, Attempt attempt, bool isLevel, List<MigrationEffect> effects)
    {
        if (attempt.FrozenAt is null && isLevel && MayFreeze(attempt))
        {
            if (_slots.Freeze(export.Record.Ranges) is { } lsn)
            {
                (attempt.FrozenAt, attempt.FrozenLsn, export.ProgressAt) = (_now, lsn, _now);
                _slots.CopyShared(attempt.Stream.Fresh);
                Note(MigrationEvent.Frozen, export.Record, $"at {lsn}, {attempt.Stream.Unacked} bytes to go", effects);
                Produce(export, attempt);
            }
            else
            {
                attempt.FreezeAgainAt = _now + _config.FreezeRetry;
                WakeBy(attempt.FreezeAgainAt);
            }
        }

        if (attempt is { FrozenAt: not null, End: null } && attempt.NextLsn > attempt.FrozenLsn)
        {
            attempt.Stream.Cut(_config.MaxMessageBytes);
            attempt.End = attempt.Stream.End;
        }
    }

    private bool MayFreeze(Attempt attempt) =>
        _now >= attempt.FreezeAgainAt
        && ((attempt.Stream.Unacked < _config.FreezeBelow && Unheld(attempt) < _config.FreezeBelow)
            || _now - attempt.CopiedAt >= _config.CatchUpPatience);

    private void Ship(Export export, Attempt attempt, List<MigrationEffect> effects)
    {
        var (stream, record) = (attempt.Stream, export.Record);
        var to = _topology.FindShard(record.Target)!.Primary;
        stream.Cut(_config.MaxMessageBytes);
        Invariant.Check(attempt.Held <= stream.End, "a target holds only bytes that were sent", attempt.Held, stream.End);
        Invariant.Check(attempt.End is null || attempt.FrozenAt is not null, "a migration's stream ends only when frozen");
        if (stream.InFlight && _now - attempt.StreamAt >= _config.RewindAfter)
        {
            stream.Rewind();
            (attempt.Probing, attempt.StreamAt) = (true, _now);
        }

        while (stream.Pending && !(attempt.Probing && stream.InFlight))
        {
            attempt.StreamAt = stream.InFlight ? attempt.StreamAt : _now;
            var piece = stream.Take();
            effects.Add(new MigrationEffect.Send(to, new MigrationMessage.Bytes(record.Id, record.Attempt, piece.Offset, piece.Bytes)));
        }

        if (attempt.End is { } end && !stream.Pending && (attempt.FrozenSaidAt is null || _now - attempt.FrozenSaidAt >= _config.AckEvery))
        {
            attempt.FrozenSaidAt = _now;
            effects.Add(new MigrationEffect.Send(to, new MigrationMessage.Frozen(record.Id, record.Attempt, end)));
        }
    }

    /// <summary>The proposal that must be committed for this migration to continue.</summary>
    private MigrationProposal? ProposalOf(Export export)
    {
        var record = export.Record;
        if (record.SourceEpoch != _epoch || _topology.FindShard(record.Target) is not { } target || record.TargetEpoch != target.Epoch)
        {
            var who = record.SourceEpoch != _epoch ? "source" : "target";
            return new MigrationProposal.Restart(record.Id, record.Attempt, $"the {who} has another primary");
        }

        if (export.Broken is { } reason)
        {
            return new MigrationProposal.Restart(record.Id, record.Attempt, reason);
        }

        if (_now - export.ProgressAt >= _config.StallTimeout)
        {
            var why = export.Running is { FrozenAt: null, FreezeAgainAt.Ticks: > 0 } ? "the slots cannot be frozen" : "the target cannot be reached";
            return new MigrationProposal.Abort(record.Id, $"no progress for {_config.StallTimeout.TotalSeconds:F0} seconds: {why}");
        }

        return export.Running?.FrozenAt is not null && _now - export.ProgressAt >= _config.FreezeTimeout
            ? new MigrationProposal.Restart(record.Id, record.Attempt, "the target did not answer while the slots were frozen")
            : null;
    }

    private bool HasRoom(Attempt attempt) =>
        attempt.Stream.Unacked < _config.WindowBytes && Unheld(attempt) < _config.MaxUnheldBytes
        && (attempt.Stream.Unacked == 0 || _exports.Sum(each => each.Running?.Stream.Unacked ?? 0) < _config.TotalWindowBytes);

    private static long Unheld(Attempt attempt) => attempt.Stream.Acked + attempt.Stream.Unacked - attempt.Held;

    private static bool IsAwaiting(Attempt attempt) => attempt.Stream.InFlight || attempt.AllCopied || attempt.Held < attempt.Stream.End;

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
