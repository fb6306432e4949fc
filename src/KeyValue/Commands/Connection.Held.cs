using Trefoil.KeyValue.Cluster;

namespace Trefoil.KeyValue.Commands;

/// <summary>Holds replies until the WAL records they depend on are released and they are known to be fresh.</summary>
internal sealed partial class Connection
{
    /// <summary>Result of <see cref="Sendable"/> if the node was deposed after a command ran, so the reply must never
    /// be sent.</summary>
    internal const int Deposed = -1;

    private (int Bytes, ulong Lsn, long MadeAt, bool IsConfirmed) _held;
    private (long Since, int Replies) _wait; // of the held batch
    private int _laterReplies;
    private ulong _needed;
    private int _term;

    /// <summary>The last command was endorsed, or needs a record that left for the replicas after it had run.</summary>
    private bool _isConfirmed;

    /// <summary>The newest LSN that this client's sent or pending replies depend on, for WAIT.</summary>
    internal ulong NeededLsn { get; private set; }

    /// <summary>Whether some of the output may be sent only under a valid lease.</summary>
    internal bool NeedsLease => _term != 0 && Output.Length > 0;

    /// <summary>The number of its last message in <see cref="HeldMessages"/>, which later ones must not pass.</summary>
    internal long LastMessage { get; set; }

    /// <summary>An accepted <see cref="Endorsement"/> has followed all the input that was read so far.</summary>
    internal bool HasEndorsedInput { get; set; }

    internal Parking Parking { get; } = new();

    /// <summary>How long its oldest held reply has waited for a record. Callable from any thread.</summary>
    internal TimeSpan HeldFor =>
        Volatile.Read(ref _wait.Since) is not 0 and var since ? _member.Time.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Holds the reply until record <paramref name="lsn"/> (0 for none) is released. <paramref name="term"/>
    /// is the <see cref="ServingGate.Term"/> in which the command ran, or 0 if it needs no lease.</summary>
    internal void DependsOn(ulong lsn, int term)
    {
        NeededLsn = Math.Max(NeededLsn, lsn);
        _needed = Math.Max(_needed, lsn);
        _isConfirmed = HasEndorsedInput || _needed > _member.Store.Log?.CommittedLsn;
        _laterReplies++;
        if (term != 0 && (_term == 0 || term < _term))
        {
            _term = term;
        }
    }

    /// <summary>How many bytes of <see cref="Output"/> may be sent now, or <see cref="Deposed"/>.</summary>
    /// <remarks>Replies are held in batches, each ending where the output ended when the previous batch was sent. This
    /// needs one boundary instead of one per reply, and a client that never stops sending still gets its
    /// replies.</remarks>
    internal int Sendable()
    {
        // Read before the term: a deposed node ends its term first, and then stops holding records back.
        var (releasedLsn, gate) = (_member.Store.ReleasedLsn, _member.Gate);
        var (now, freshUntil, sendableUntil) = (0L, long.MaxValue, long.MaxValue);
        _member.Messages.DeliverReleased();
        if (_term != 0 && _term != gate.DrainedTerm)
        {
            (now, freshUntil, sendableUntil) = (gate.Now, gate.FreshUntil, gate.SendableUntil);
            if (_term != gate.Term)
            {
                return Output.Length == 0 ? 0 : Deposed;
            }

            if (!gate.HoldsLeaseAt(now))
            {
                return 0;
            }
        }

        if (_needed > releasedLsn && _member.Store.Log is { IsFollowing: true } log)
        {
            // A snapshot may have replaced the log with a shorter one, which never reaches the old LSN while idle.
            _needed = Math.Min(_needed, Math.Max(log.LastLsn, log.ConsistentLsn));
            _held.Lsn = Math.Min(_held.Lsn, _needed);
        }

        if (_wait.Replies > 0 && _held.Lsn <= releasedLsn)
        {
            _statistics.Waits.Record(_member.Time.GetElapsedTime(_wait.Since), _wait.Replies);
            _wait = default;
        }

        if (_needed <= releasedLsn && now < Limit(_isConfirmed))
        {
            (_held, _laterReplies) = (default, 0);
            return Output.Length;
        }

        if (_held.Bytes == 0)
        {
            _held = (Output.Length, _needed, now, _isConfirmed);
            (_wait, _laterReplies) = ((_member.Time.GetTimestamp(), _laterReplies), 0);
            if (_held.Bytes > 0 && now >= Limit(_isConfirmed))
            {
                gate.AwaitConfirmation(now);
            }
        }

        return _held.Lsn <= releasedLsn && _held.MadeAt < Limit(_held.IsConfirmed) ? _held.Bytes : 0;

        long Limit(bool isConfirmed) => isConfirmed ? freshUntil : sendableUntil;
    }

    /// <summary>Removes this many sent bytes from the output.</summary>
    internal void Sent(int bytes)
    {
        Output.Drain(bytes);
        OutputBytes += bytes;
        _account.Progressed();
        ReportOutput();
        Route.Sent(bytes);
        Tracker?.Sent(bytes);
        _held.Bytes = Math.Max(0, _held.Bytes - bytes);
        if (Output.Length == 0)
        {
            // Later replies set their own dependencies. A log replaced by another primary's may reuse these LSNs.
            (_needed, _term) = (0, 0);
            if (IsBehind)
            {
                Wake();
            }
        }
    }
}
