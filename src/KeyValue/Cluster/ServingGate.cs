using System.Diagnostics;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>Whether this node may serve its slots: it is the primary, its replica set has acknowledged its epoch, and
/// its lease is valid. Thread-safe.</summary>
/// <remarks>While the gate is closed, commands on this node's slots are parked as if not yet sent
/// (<see cref="ParkedCommands"/>). Commands that already ran stay applied, and their replies wait. A reply is sent only
/// under a valid lease, and if it was made while promises held, whether or not the gate is open. <see cref="Depose"/>
/// starts a new term, and replies from earlier terms are never sent, unless a handover has drained them
/// (correctness.md, 2 and 3). A command checks one flag; the clock is read when replies are sent.</remarks>
internal sealed class ServingGate
{
    private const long Forever = long.MaxValue;
    private readonly Lock _lock = new();
    private readonly Func<long> _clock;
    private readonly ParkedCommands _parked = new();
    private readonly TaskCreationOptions _completions;
    private TaskCompletionSource _changed;
    private long _leaseUntil;
    private long _replicasPromise = Forever;
    private long _leaderPromise;
    private long _newestWaiting = long.MinValue;
    private volatile bool _owesRequest;
    private volatile int _drainedTerm;
    private bool _open;
    private bool _lapsed = true;
    private volatile bool _mayRun;
    private volatile int _term = 1;

    /// <summary>Creates a closed gate without a lease. Its clock is <see cref="BootTicks"/> by default.</summary>
    /// <remarks>The simulator runs the continuations of <see cref="Changed"/> inline, to stay on one thread.</remarks>
    public ServingGate(
        Func<long>? clock = null, TaskCreationOptions completions = TaskCreationOptions.RunContinuationsAsynchronously)
    {
        _clock = clock ?? BootTicks;
        _completions = completions;
        _changed = NewSource();
    }

    /// <summary>The epoch for which the gate was last opened.</summary>
    public ulong Epoch { get; private set; }

    /// <summary>Whether the gate is open, regardless of the lease. If so, this node's records may become part of the
    /// shard's log.</summary>
    public bool IsOpen => Volatile.Read(ref _open);

    /// <summary>Whether the gate is open and the lease is valid now. Reads the clock.</summary>
    public bool IsServing => Volatile.Read(ref _open) && HoldsLease;

    /// <summary>Whether the gate is open and the lease was valid when last checked. Read before each command.</summary>
    public bool MayRun => _mayRun;

    /// <summary>Completes at the next change: opened, closed, deposed, or an expired lease renewed.</summary>
    public Task Changed
    {
        get
        {
            lock (_lock)
            {
                return _changed.Task;
            }
        }
    }

    /// <summary>Starts at 1 and grows with each <see cref="Depose"/>. A reply belongs to its command's term.</summary>
    internal int Term => _term;

    /// <summary>Called on any thread when held replies must be checked again.</summary>
    internal Action Woken { get; set; } = () => { };

    /// <summary>Whether the lease is valid now. Reads the clock unless the lease is infinite.</summary>
    internal bool HoldsLease => HoldsLeaseAt(Now);

    /// <summary>The lease clock; 0 if the lease is infinite.</summary>
    internal long Now => Volatile.Read(ref _leaseUntil) == Forever ? 0 : _clock();

    /// <summary>No successor was promoted before this time, if the lease is valid. Earlier replies are fresh.</summary>
    internal long FreshUntil => Math.Max(Volatile.Read(ref _replicasPromise), Volatile.Read(ref _leaderPromise));

    /// <summary>A reply relies on no clock, and waits until a quorum has answered a later request.</summary>
    internal bool ConfirmsReplies { get; set; }

    /// <summary>Called by <see cref="RequestConfirmation"/>. It must cause a round of replication.</summary>
    internal Action Unconfirmed { get; set; } = () => { };

    /// <summary>Replies that were made before this time may be sent.</summary>
    internal long SendableUntil => ConfirmsReplies ? ConfirmedUntil : FreshUntil;

    /// <summary>Whether a reply waits for an answer of the replicas or the leader.</summary>
    internal bool AwaitsConfirmation => Volatile.Read(ref _newestWaiting) >= ConfirmedUntil;

    /// <summary>A reply has begun to wait since the last <see cref="RequestConfirmation"/>.</summary>
    internal bool OwesRequest => _owesRequest;

    /// <summary>The replicas of which any one makes a quorum with this primary.</summary>
    internal IReadOnlyList<NodeId> Partners
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = [];

    /// <summary>Whether promises hold now.</summary>
    internal bool IsFresh => Now < FreshUntil;

    /// <summary>The term whose replies were all fresh and acknowledged when it was handed over; 0 if none.</summary>
    internal int DrainedTerm => _drainedTerm;

    /// <summary>When the newest request left that a quorum of the replicas, or the leader, has answered.</summary>
    private long ConfirmedUntil => Volatile.Read(ref _replicasPromise) is not Forever and var replicas
        ? Math.Max(
            replicas - FailoverTimes.Promise.Ticks,
            Volatile.Read(ref _leaderPromise) - FailoverTimes.LeaderPromise.Ticks)
        : Forever;

    /// <summary>Creates a permanently open gate, for a node whose slots no other node can own.</summary>
    public static ServingGate AlwaysOpen()
    {
        var gate = new ServingGate();
        gate.Lease(Forever);
        gate.Open(0);
        return gate;
    }

    /// <summary>The lease clock: CLOCK_BOOTTIME, which includes suspend, in units of 100 ns.</summary>
    public static long BootTicks() => OperatingSystem.IsLinux()
        ? BootClock.Ticks()
        : (long)(Stopwatch.GetTimestamp() * (TimeSpan.TicksPerSecond / (double)Stopwatch.Frequency));

    /// <summary>Lets commands run while the lease is valid.</summary>
    public void Open(ulong epoch)
    {
        lock (_lock)
        {
            (Epoch, _drainedTerm) = (epoch, 0);
            Volatile.Write(ref _open, true);
            Settle();
        }

        WakeWaiters();
    }

    /// <summary>Parks new commands. Running ones finish, and their replies may still be sent.</summary>
    public void Close()
    {
        lock (_lock)
        {
            Volatile.Write(ref _open, false);
            Settle();
        }

        // A hand-over drains the replies that no connection has tried to send yet, too.
        AwaitConfirmation(_clock());
        WakeWaiters();
    }

    /// <summary>Sets the end of the lease on the <see cref="BootTicks"/> clock. This can also shorten it.</summary>
    public void Lease(long untilBootTicks)
    {
        bool back;
        lock (_lock)
        {
            Volatile.Write(ref _leaseUntil, untilBootTicks);
            var holds = untilBootTicks == Forever || _clock() < untilBootTicks;
            back = holds && _lapsed;
            _lapsed = !holds;
            Settle();
        }

        if (back)
        {
            WakeWaiters();
        }
    }

    /// <summary>Called when another node may have been told to serve. Closes the gate, ends the lease, and causes every
    /// connection with unsent replies to close.</summary>
    public void Depose()
    {
        lock (_lock)
        {
            Volatile.Write(ref _leaseUntil, 0);
            Volatile.Write(ref _leaderPromise, 0);
            _lapsed = true;
            Volatile.Write(ref _open, false);
            Settle();

            // Increment last, so that a reader of the new term finds the gate closed.
            _term++;
        }

        WakeWaiters();
    }

    internal bool HoldsLeaseAt(long now) => now < Volatile.Read(ref _leaseUntil) || !Lapse();

    /// <summary>Sets the end of the replicas' promises. This can also shorten it.</summary>
    /// <returns>True if replies that awaited confirmation may be sent, which the caller must announce.</returns>
    internal bool PromisedByReplicas(long untilBootTicks) => Promise(ref _replicasPromise, untilBootTicks);

    internal void PromisedByLeader(long untilBootTicks)
    {
        if (Promise(ref _leaderPromise, untilBootTicks))
        {
            WakeWaiters();
        }
    }

    /// <summary>Whether the endorsement shows that this primary had no successor when it was given.</summary>
    internal bool Accepts(Endorsement endorsement)
    {
        var (epoch, partners) = (Epoch, Partners);
        for (var i = 0; i < partners.Count; i++)
        {
            if (Endorsement.Of(epoch, partners[i]) == endorsement)
            {
                return IsOpen;
            }
        }

        return false;
    }

    /// <summary>Notes a reply that may not leave before <see cref="SendableUntil"/> has passed this time.</summary>
    internal void AwaitConfirmation(long madeAt)
    {
        if (ConfirmsReplies)
        {
            lock (_lock)
            {
                Interlocked.Exchange(ref _newestWaiting, Math.Max(_newestWaiting, madeAt));
                _owesRequest = true;
            }
        }
    }

    /// <summary>A transport calls it without a lock, after trying all its connections, which share the request.</summary>
    internal void RequestConfirmation()
    {
        if (_owesRequest)
        {
            _owesRequest = false;
            Interlocked.MemoryBarrier();

            // The answer to another request may have come before the reply was noted.
            (AwaitsConfirmation ? Unconfirmed : WakeWaiters)();
        }
    }

    /// <summary>Called while the gate is closed, no command runs and every record is acknowledged.</summary>
    internal void Drain() => _drainedTerm = HoldsLease && IsFresh && !AwaitsConfirmation ? _term : 0;

    /// <summary>Retries all parked commands after the slot map has changed.</summary>
    internal void Recheck() => WakeWaiters();

    /// <summary>Called periodically to detect an expired lease and release timed-out commands.</summary>
    internal void Tick(long now)
    {
        _ = HoldsLease;
        _parked.Tick(now);
    }

    /// <summary>The task that a command must await before it retries. Null if it may run after all, or if it has timed
    /// out: then <paramref name="isOver"/> is set and the reply must be CLUSTERDOWN. A client's batch shares one
    /// deadline.</summary>
    internal Task? Obstacle(Parking client, TimeProvider time, out bool isOver)
    {
        isOver = false;
        lock (_lock)
        {
            if (_mayRun)
            {
                return null;
            }

            var opened = _parked.Park(client, time);
            isOver = opened is null;
            return opened;
        }
    }

    private bool Promise(ref long promise, long until)
    {
        var (fresh, confirmed) = (FreshUntil, ConfirmedUntil);
        Interlocked.Exchange(ref promise, until);
        if (fresh <= _clock() && until > fresh)
        {
            WakeWaiters();
        }

        return ConfirmedUntil > confirmed && Volatile.Read(ref _newestWaiting) >= confirmed;
    }

    /// <summary>Records that the lease has expired and returns true; false if it was renewed meanwhile.</summary>
    private bool Lapse()
    {
        lock (_lock)
        {
            if (_clock() < _leaseUntil)
            {
                return false;
            }

            _lapsed = true;
            Settle();
            return true;
        }
    }

    private void Settle() => _mayRun = _open && !_lapsed;

    private void WakeWaiters()
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            (changed, _changed) = (_changed, NewSource());
        }

        changed.SetResult();
        _parked.Release();
        Woken();
    }

    private TaskCompletionSource NewSource() => new(_completions);
}
