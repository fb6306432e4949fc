using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Blocking;

/// <summary>Serves blocked clients right after a command fills their keys, before others see the data.</summary>
internal static class ReadyKeys
{
    /// <summary>Serves ready keys in the order they changed, and each key's waiters in arrival order. Call under the
    /// slot's lock, after a command or a whole transaction. Each pop is its own record, as if its client had just sent
    /// it, and its reply may be sent only in the gate's <paramref name="term"/>. A replica serves only readers, and a
    /// frozen slot serves no waiters.</summary>
    /// <remarks>If a waiting pop spans slots, the keys stay ready for <see cref="ServeUnlocked"/>.</remarks>
    public static void Serve(ShardMember member, SlotTable table, int term)
    {
        if (table.HasReadyKeys && !table.HasSpanningWaits)
        {
            Serve(member, table, null, term);
        }
    }

    /// <summary>Serves all joined tables after their commit, and the tables that the pops push to.</summary>
    public static void Serve(ShardMember member, SlotLocks locks, int term)
    {
        for (var again = true; again;)
        {
            again = false;
            for (var i = 0; i < locks.Joined.Count; i++)
            {
                again |= locks.Joined[i].HasReadyKeys && Serve(member, locks.Joined[i], locks, term);
            }
        }
    }

    /// <summary>For a caller with no lock. If the gate is closed, keys stay ready for the next lock holder.</summary>
    public static void ServeUnlocked(ShardMember member, SlotTable table)
    {
        var locks = member.Store.Locks;
        using var hold = locks.Enter();
        locks.Join(table.Slot);
        if (MayServe(member, out var term))
        {
            Serve(member, locks, term);
        }
    }

    /// <summary>Serves keys that changed outside a command on them. The caller holds no single-table lock.</summary>
    public static void ServeWoken(ShardMember member)
    {
        var woken = member.Store.Woken;
        if (!woken.Any)
        {
            return;
        }

        foreach (var table in woken.TakeAll().Where(table => table.HasReadyKeys))
        {
            lock (table)
            {
                if (MayServe(member, out var term))
                {
                    Serve(member, table, term);
                }
            }

            if (table is { HasReadyKeys: true, HasSpanningWaits: true })
            {
                ServeUnlocked(member, table);
            }

            if (table.HasReadyKeys)
            {
                woken.Add(table);
            }
        }
    }

    /// <summary>Under a table's lock. A reader on a replica needs no lease.</summary>
    private static bool MayServe(ShardMember member, out int term)
    {
        term = member.Store.IsFollowing ? 0 : member.Gate.Term;
        return term == 0 || member.Gate.MayRun;
    }

    private static bool Serve(ShardMember member, SlotTable table, SlotLocks? locks, int term)
    {
        if (table.IsHeld)
        {
            return false;
        }

        var (nowMs, isReplica, isComplete) = (member.NowMs, member.Store.IsFollowing, true);
        while (table.NextReadyKey() is { } key)
        {
            var entry = table.Look(key, nowMs);
            foreach (BlockedOnKeys blocked in table.WaitingFor(key))
            {
                var hasLeft = blocked.Client.Journal is { } journal && journal.Term != term;
                if (isReplica && !blocked.MayReadReplica)
                {
                    isComplete = false;
                }
                else if (!hasLeft && blocked.Refusal() is null && blocked.IsReady(key, entry) && blocked.TryClaim())
                {
                    Serve(table, locks, blocked, key, nowMs, term);
                    blocked.Forget(table);
                    entry = table.Look(key, nowMs);
                }
            }
        }

        if (!isComplete)
        {
            // The skipped waiters are about to be redirected, unless this node becomes the primary first.
            table.Recheck();
        }

        return isComplete;
    }

    private static void Serve(
        SlotTable table, SlotLocks? locks, BlockedOnKeys blocked, byte[] key, long nowMs, int term)
    {
        var client = blocked.Client;
        using var garbage = Garbage.Defer();
        using var reply = new RespWriter { Protocol = client.Output.Protocol };
        var journal = blocked.Writes ? client.Journal : null;
        using var authorship = RecordNote.By(journal);
        byte[] bytes;
        table.BeginRecord();
        try
        {
            blocked.Serve(table, locks, key, table.Find(key, nowMs), reply, nowMs);
            bytes = reply.Written.ToArray();
            journal?.Served(bytes);
        }
        finally
        {
            table.EndRecord();
            locks?.Commit();
        }

        var lsn = locks?.LastLsn ?? table.LastLsn;
        blocked.Complete(output =>
        {
            client.DependsOn(lsn, term);
            client.WrittenLsn = blocked.Writes ? lsn : client.WrittenLsn;
            output.Raw(bytes);
        });
    }
}
