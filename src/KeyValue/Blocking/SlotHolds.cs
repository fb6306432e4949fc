using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.KeyValue.Blocking;

/// <summary>Holds commands on slots about to change owner: frozen at the source, parked at the target.
/// Thread-safe.</summary>
/// <remarks>A frozen slot is owned here. Its table is flagged under its lock, and its contents do not change. A parked
/// slot is not owned here, and its commands wait instead of being redirected to the source. A write to all slots
/// (FLUSHALL) waits for both kinds, under a separate lock taken before slot locks, so it runs before a freeze or after
/// a thaw. Commands pay nothing extra, because they check the table's flag anyway.</remarks>
internal sealed class SlotHolds(ShardMember member, KeysInFlight inFlight)
{
    private readonly ParkedCommands _waiting = new();

    /// <summary>Guards <see cref="_isParked"/> against commands that are checking whether to wait.</summary>
    private readonly Lock _parking = new();

    private readonly bool[] _isParked = new bool[HashSlot.Count];
    private int _frozen;
    private int _parked;

    /// <summary>Held to freeze or thaw slots, and to change all slots at once. Taken before any slot lock.</summary>
    public Lock AllSlots { get; } = new();

    /// <summary>Whether a slot is frozen or parked.</summary>
    public bool Any => Volatile.Read(ref _frozen) + Volatile.Read(ref _parked) > 0;

    /// <summary>Whether any slot is frozen. A frozen slot's memory cannot be reclaimed.</summary>
    public bool AnyFrozen => Volatile.Read(ref _frozen) > 0;

    /// <summary>Holds new commands on these slots once running ones finish, and aborts watches on their keys, which are
    /// changing owner. Returns false and holds nothing while MIGRATE is sending any of their keys.</summary>
    public bool TryFreeze(IReadOnlyList<SlotRange> ranges)
    {
        lock (AllSlots)
        {
            if (inFlight.AnyIn(ranges))
            {
                return false;
            }

            Mark(ranges, isHeld: true);

            // Check again, now that no MIGRATE can begin.
            if (!inFlight.AnyIn(ranges))
            {
                return true;
            }

            Mark(ranges, isHeld: false);
        }

        _waiting.Release();
        return false;
    }

    /// <summary>Unfreezes these slots and retries their commands. Slots that are not frozen are unchanged.</summary>
    public void Thaw(IReadOnlyList<SlotRange> ranges)
    {
        lock (AllSlots)
        {
            Mark(ranges, isHeld: false);
        }

        _waiting.Release();
    }

    /// <summary>Makes commands on these slots wait instead of being redirected; if off, retries them.</summary>
    public void Park(IReadOnlyList<SlotRange> ranges, bool on)
    {
        lock (AllSlots)
        {
            lock (_parking)
            {
                foreach (var slot in ranges.Slots())
                {
                    _parked += on == _isParked[slot] ? 0 : on ? 1 : -1;
                    _isParked[slot] = on;
                }
            }
        }

        if (!on)
        {
            _waiting.Release();
        }
    }

    /// <summary>Thaws and unparks all slots.</summary>
    public void ReleaseAll()
    {
        SlotRange[] all = [new(0, HashSlot.Count - 1)];
        if (AnyFrozen)
        {
            Thaw(all);
        }

        Park(all, on: false);
    }

    /// <summary>Runs a command that reads or changes keys without naming any. While a slot is changing owner, a write
    /// calls <see cref="Wait"/> instead and the result is false.</summary>
    public bool TryRunOnAll(CommandContext context, CommandSpec spec)
    {
        if (DoubtedClock.Refuses(context, spec))
        {
            context.Reply.Error(DoubtedClock.Refusal);
            return true;
        }

        if (!spec.Has(CommandFlags.Write))
        {
            spec.Handler!(context);
            return true;
        }

        lock (AllSlots)
        {
            if (Any)
            {
                Wait(context);
                return false;
            }

            spec.Handler!(context);
            return true;
        }
    }

    /// <summary>As <see cref="TryRunOnAll"/>, for a write whose caller holds slot locks and so cannot wait.</summary>
    public bool TryRunOnAllNow(CommandContext context, CommandSpec spec)
    {
        if (!AllSlots.TryEnter())
        {
            return false;
        }

        try
        {
            return !Any && TryRunOnAll(context, spec);
        }
        finally
        {
            AllSlots.Exit();
        }
    }

    /// <summary>Calls <see cref="Wait"/> and returns true if this slot, which another node owns, is parked. Callable
    /// from any thread, without a lock.</summary>
    public bool IsParked(CommandContext context, int slot)
    {
        if (Volatile.Read(ref _parked) == 0)
        {
            return false;
        }

        lock (_parking)
        {
            if (_isParked[slot])
            {
                Wait(context);
                return true;
            }
        }

        return false;
    }

    /// <summary>Sets <see cref="CommandContext.Parked"/>, or writes the error if the command has timed out. Call under
    /// the lock under which the hold was observed, so that its release is not missed.</summary>
    public void Wait(CommandContext context)
    {
        context.Parked = _waiting.Park(context.Client.Parking, member.Time);
        if (context.Parked is null)
        {
            context.Reply.Error("CLUSTERDOWN The cluster is down"u8);
        }
    }

    /// <summary>Called periodically to time out waiting commands.</summary>
    public void Tick(long now) => _waiting.Tick(now);

    private void Mark(IReadOnlyList<SlotRange> ranges, bool isHeld)
    {
        foreach (var slot in ranges.Slots())
        {
            var table = member.Store.Table(slot);
            lock (table)
            {
                if (table.IsHeld == isHeld)
                {
                    continue;
                }

                table.IsHeld = isHeld;
                Interlocked.Add(ref _frozen, isHeld ? 1 : -1);
                if (isHeld)
                {
                    table.AbortWatches();
                }
                else
                {
                    ServeReady(table);
                }
            }
        }
    }

    /// <summary>Serves keys that became ready just before the freeze. If the gate is closed, they stay ready.</summary>
    private void ServeReady(SlotTable table)
    {
        var term = member.Gate.Term;
        if (member.Gate.MayRun && member.View.Owns(table.Slot))
        {
            ReadyKeys.Serve(member, table, term);
        }
    }
}
