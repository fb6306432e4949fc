using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication;

/// <content>Replica: greeting a primary, taking records, saying what is held.</content>
internal sealed partial class ReplicaNode
{
    private const int FrameHeader = 4;
    private Following? _follow;
    private bool _uncommitted;
    private bool _stuck;

    private void Follow(ShardView view, List<ReplicaEffect> effects)
    {
        if (_follow is { } known && known.Primary == view.Primary && known.Epoch == view.Epoch)
        {
            return;
        }

        StopFollowing();
        _follow = new Following(view.Primary, view.Epoch);
        Note(ReplicaEvent.Following, $"{view.Primary} in epoch {view.Epoch}", effects);
        OpenSession(_follow, _now);
    }

    private void StopFollowing()
    {
        CommitReceived();
        _follow = null;
    }

    /// <summary>Whatever was said before is void; the primary compares the logs anew.</summary>
    private void OpenSession(Following follow, TimeSpan at)
    {
        (follow.Session, follow.Linked, follow.HelloAt, follow.Receiving) = (NextNumber(), false, at, null);
        follow.OpenedAt = _log.LastLsn;
        follow.NextLsn = _log.LastLsn + 1;
        (follow.ToldHeld, follow.ToldDurable) = (0, 0);
        follow.AckDue = false;
        (follow.IsBehind, follow.Taken) = (true, default);
        follow.Partial.Clear();
    }

    /// <summary>The primary has a later session from an earlier process: this one began with an old directory.</summary>
    private void OutnumberSession(Following follow, ulong session)
    {
        var nextIncarnation = (session >> 32) + 1;
        _lastNumber = (nextIncarnation << 32) | (uint)_lastNumber;
        CommitReceived();
        OpenSession(follow, _now);
    }

    private void HandlePrimary(Following follow, ReplicaMessage message, List<ReplicaEffect> effects)
    {
        if (message is ReplicaMessage.HandOverAnswer answer)
        {
            TakeAnswer(answer, effects);
            return;
        }

        if (message is ReplicaMessage.Heartbeat { Session: NoSession } && !follow.Linked)
        {
            follow.HelloAt = _now;
            return;
        }

        if (message is ReplicaMessage.Heartbeat known && known.Session > _lastNumber)
        {
            OutnumberSession(follow, known.Session);
            return;
        }

        if (SessionOf(message) != follow.Session || _stuck)
        {
            return;
        }

        (follow.Linked, follow.LastHeard, follow.IsRefused) = (true, _now, false);
        switch (message)
        {
            case ReplicaMessage.Heartbeat heartbeat:
                TakeHeartbeat(follow, heartbeat);
                break;
            case ReplicaMessage.Rewind rewind:
                BeginRewind(follow, rewind.Lsn, effects);
                break;
            case ReplicaMessage.Records records when follow.Receiving is null && _installing is null && _log.HasRoom:
                var next = follow.NextLsn;
                if (TakeRecords(follow, records, effects))
                {
                    // New records are acknowledged when they count, which may take a sync. Old ones open the window.
                    var isCatchingUp = follow.IsBehind;
                    follow.AckDue |= _own.CountsUnsynced || follow.NextLsn == next || isCatchingUp;
                    follow.Taken = (
                        follow.Taken.Records + (long)(follow.NextLsn - next), follow.Taken.Bytes + records.Bytes.Length);
                }
                else
                {
                    Refuse($"records from {records.From}: starting over", effects);
                    CommitReceived();
                    OpenSession(follow, _now + _config.HelloRetry);
                }

                break;
            case ReplicaMessage.SnapshotPart part:
                TakePart(follow, part, effects);
                break;
        }
    }

    private void TakeHeartbeat(Following follow, ReplicaMessage.Heartbeat heartbeat)
    {
        var isPrefix = _installing is null && _log.History.LastEpoch(_cluster) == follow.Epoch;
        follow.IsBehind = !isPrefix || follow.NextLsn <= (follow.PrimaryLsn > 0 ? follow.PrimaryLsn : heartbeat.LastLsn);
        follow.Taken = follow.IsBehind ? follow.Taken : default;
        (follow.PrimaryLsn, follow.AckedLsn) = (heartbeat.LastLsn, heartbeat.AckedLsn);
        var isEpochAcked = isPrefix && heartbeat.AckedLsn >= _log.History.Entries[^1].FirstLsn;
        if (isEpochAcked && _view!.Mode != ReplicationMode.Asynchronous)
        {
            _knownAcked = Math.Max(_knownAcked, Math.Min(heartbeat.AckedLsn, _log.LastLsn));
        }

        _own.HeardPrimary(follow.Session, heartbeat.LastLsn);
        _promises.Give(follow, heartbeat.Stamp, _now);
        follow.AckDue = true;
    }

    private static ulong SessionOf(ReplicaMessage message) => message switch
    {
        ReplicaMessage.Rewind m => m.Session,
        ReplicaMessage.Heartbeat m => m.Session,
        ReplicaMessage.Records m => m.Session,
        ReplicaMessage.SnapshotPart m => m.Session,
        _ => 0,
    };

    /// <summary>Appends what continues the log. What is here already is skipped, a gap is answered with where this log ends.</summary>
    /// <returns>False if the bytes are malformed.</returns>
    private bool TakeRecords(Following follow, ReplicaMessage.Records records, List<ReplicaEffect> effects)
    {
        var bytes = records.Bytes.Span;
        var lsn = records.From.Lsn;
        if (records.From.Offset > 0)
        {
            if (lsn != follow.NextLsn || records.From.Offset > follow.Partial.Length)
            {
                return true; // The beginning of this record was here before, or is yet to come.
            }

            var known = follow.Partial.Length - records.From.Offset;
            if (known >= bytes.Length)
            {
                return true;
            }

            bytes = bytes[known..];
            if (!FillPartial(follow, ref bytes, out var isWhole))
            {
                return false;
            }

            if (!isWhole)
            {
                return true;
            }

            lsn = follow.NextLsn;
            AppendNext(follow, follow.Partial.Written[FrameHeader..], effects);
            ClearPartial(follow);
            lsn++;
        }

        return lsn > follow.NextLsn || TakeWhole(follow, lsn, bytes, effects);
    }

    /// <summary>Takes records from the beginning of one of them, at or before the next.</summary>
    private bool TakeWhole(Following follow, ulong lsn, ReadOnlySpan<byte> bytes, List<ReplicaEffect> effects)
    {
        var prefetched = 0;
        while (bytes.Length > 0 && !_stuck)
        {
            if (!TryLength(bytes, out var length))
            {
                return false;
            }

            if (length > bytes.Length)
            {
                if (lsn == follow.NextLsn && bytes.Length > follow.Partial.Length)
                {
                    follow.Partial = follow.Partial.Capacity >= length ? follow.Partial : new ByteWriter(length);
                    follow.Partial.Clear();
                    follow.Partial.Raw(bytes);
                }

                return true;
            }

            if (lsn == follow.NextLsn)
            {
                prefetched = (prefetched > 0 ? prefetched : _log.Prefetch(bytes)) - length;
                ClearPartial(follow);
                AppendNext(follow, bytes[FrameHeader..length], effects);
            }

            lsn++;
            bytes = bytes[length..];
        }

        return true;
    }

    /// <summary>Moves bytes to the partial record until it is whole or they are used up.</summary>
    private bool FillPartial(Following follow, ref ReadOnlySpan<byte> bytes, out bool isWhole)
    {
        isWhole = false;
        var partial = follow.Partial;
        var header = Math.Clamp(FrameHeader - partial.Length, 0, bytes.Length);
        partial.Raw(bytes[..header]);
        bytes = bytes[header..];
        if (!TryLength(partial.Written, out var length))
        {
            return false;
        }

        if (partial.Length < FrameHeader)
        {
            return true;
        }

        var rest = Math.Min(length - partial.Length, bytes.Length);
        partial.Raw(bytes[..rest]);
        bytes = bytes[rest..];
        isWhole = partial.Length == length;
        return true;
    }

    /// <summary>The framed length, once the header is here; until then more than there is. False: no record is that long.</summary>
    private bool TryLength(ReadOnlySpan<byte> framed, out int length)
    {
        length = int.MaxValue;
        if (framed.Length < FrameHeader)
        {
            length = FrameHeader;
            return true;
        }

        var bytes = BinaryPrimitives.ReadUInt32LittleEndian(framed);
        length = bytes <= (uint)_config.MaxRecordBytes ? (int)bytes + FrameHeader : 0;
        return length > 0;
    }

    private void AppendNext(Following follow, ReadOnlySpan<byte> record, List<ReplicaEffect> effects)
    {
        Invariant.Check(_view is { IsElecting: false }, "a fenced log takes no record");
        if (!_log.Append(follow.NextLsn, record))
        {
            _stuck = true;
            effects.Add(new ReplicaEffect.Fatal(
                $"record {follow.NextLsn} has {_log.Refused}, which this version does not know. "
                + "Upgrade Trefoil on this node"));
            return;
        }

        follow.NextLsn++;
        _uncommitted = true;
    }

    private static void ClearPartial(Following follow)
    {
        const int KeepBytes = 2 << 20;
        if (follow.Partial.Capacity > KeepBytes)
        {
            follow.Partial = new ByteWriter();
        }

        follow.Partial.Clear();
    }

    private void CommitReceived()
    {
        if (_uncommitted)
        {
            _uncommitted = false;
            _log.Commit();
        }
    }

    private void SettleFollowing(Following follow, bool due, List<ReplicaEffect> effects)
    {
        CommitReceived();
        if (due)
        {
            ReportIfMissed(follow, effects);
            follow.Rate.Read(_now, follow.Receiving?.Offset ?? follow.Taken.Bytes);
        }

        if (_stuck || _installing is not null)
        {
            if (follow.AckDue)
            {
                Acknowledge(follow, effects);
            }

            return;
        }

        if (due && follow.Linked && !follow.IsAlive(_now, _config.LinkTimeout))
        {
            Relink(follow);
        }

        if (!follow.Linked)
        {
            SayHello(follow, effects);
        }
        else if (follow.AckDue
            || (follow.Receiving is null && (_own.Position > follow.ToldHeld || _log.DurableLsn > follow.ToldDurable)))
        {
            Acknowledge(follow, effects);
        }
    }

    /// <summary>One of the two may have forgotten what was said. A snapshot goes on if the primary has not.</summary>
    private void Relink(Following follow)
    {
        if (follow.Receiving is not null)
        {
            (follow.Linked, follow.HelloAt) = (false, _now);
        }
        else
        {
            OpenSession(follow, _now);
        }
    }

    private void ReportIfMissed(Following follow, List<ReplicaEffect> effects)
    {
        if (Promises.IsMissed(follow, _now))
        {
            effects.Add(new ReplicaEffect.Missed(follow.Epoch));
        }
    }

    private void SayHello(Following follow, List<ReplicaEffect> effects)
    {
        // The primary counts the log that a greeting names as received, so that must have reached the kernel.
        var hasUnwritten = _own.CountsUnsynced && _own.Position < _log.LastLsn;
        if (_now < follow.HelloAt || hasUnwritten)
        {
            return;
        }

        follow.HelloAt = _now + _config.HelloRetry;
        effects.Add(new ReplicaEffect.Send(
            follow.Primary,
            new ReplicaMessage.Hello(follow.Epoch, follow.Session, _log.LastLsn, _log.ConsistentLsn, _log.History)
            {
                WantsSnapshot = follow.CannotRewind || follow.Receiving is not null,
            }));
    }

    private void Acknowledge(Following follow, List<ReplicaEffect> effects)
    {
        follow.AckDue = false;
        if (follow.Receiving is { } receiving)
        {
            effects.Add(new ReplicaEffect.Send(
                follow.Primary, new ReplicaMessage.SnapshotAck(follow.Epoch, follow.Session, receiving.Transfer, receiving.Offset)
                {
                    Stamp = follow.Stamp,
                }));
            return;
        }

        (follow.ToldHeld, follow.ToldDurable) = (_own.Position, _log.DurableLsn);
        var next = new LogCursor(follow.NextLsn, follow.Partial.Length);
        effects.Add(new ReplicaEffect.Send(
            follow.Primary,
            new ReplicaMessage.Ack(
                follow.Epoch, follow.Session, next, Math.Min(follow.ToldHeld, follow.NextLsn - 1),
                Math.Min(follow.ToldDurable, follow.NextLsn - 1), _log.ConsistentLsn)
            { Stamp = follow.Stamp }));
        follow.Stamp = 0;
    }
}
