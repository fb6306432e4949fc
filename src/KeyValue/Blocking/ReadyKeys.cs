using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Blocking;

/// <summary>Gives what a command has put into keys to those who wait for it: right after the command, before anybody else sees it.</summary>
internal static class ReadyKeys
{
    /// <summary>
    /// Under the slot's lock, after a command or a whole transaction: keys in the order in which they changed, at each key those who came first.
    /// Each pop is a record of its own, as if its client had sent it now. On a replica, and in a frozen slot, nothing is popped.
    /// </summary>
    /// <remarks>If a pop there spans slots, the keys stay ready for <see cref="ServeUnlocked"/>.</remarks>
    /// <param name="server">Whose clients they are.</param>
    /// <param name="table">The slot.</param>
    /// <param name="term">Of the gate in which this happens: a pop's answer may leave in no other.</param>
    public static void Serve(KeyValueServer server, SlotTable table, int term)
    {
        if (table.HasReadyKeys && !table.HasSpanningWaits)
        {
            Serve(server, table, null, term);
        }
    }

    /// <summary>The same for all joined tables, after their commit, and for those that the pops push to.</summary>
    public static void Serve(KeyValueServer server, SlotLocks locks, int term)
    {
        for (var again = true; again;)
        {
            again = false;
            for (var i = 0; i < locks.Joined.Count; i++)
            {
                again |= locks.Joined[i].HasReadyKeys && Serve(server, locks.Joined[i], locks, term);
            }
        }
    }

    /// <summary>For a caller that holds no lock. At a shut gate the keys stay ready: whoever next has the lock serves them.</summary>
    public static void ServeUnlocked(KeyValueServer server, SlotTable table)
    {
        var locks = server.Store.Locks;
        using var hold = locks.Enter();
        locks.Join(table.Slot);
        var term = server.Gate.Term;
        if (server.Gate.MayRun)
        {
            Serve(server, locks, term);
        }
    }

    private static bool Serve(KeyValueServer server, SlotTable table, SlotLocks? locks, int term)
    {
        if (server.Store.IsFollowing || table.IsHeld)
        {
            return false;
        }

        var nowMs = server.NowMs;
        while (table.NextReadyKey() is { } key)
        {
            foreach (var blocked in table.WaitingFor(key))
            {
                var entry = table.Find(key, nowMs);
                if (!entry.Exists)
                {
                    break;
                }

                if (blocked.Taking.Fits(entry) && MayPush(server, blocked) && blocked.TryClaim())
                {
                    Serve(table, locks, blocked, key, entry, nowMs, term);
                    blocked.Forget(table);
                }
            }
        }

        return true;
    }

    /// <summary>
    /// What goes into a key that is on its way to another node would be lost with it: such a pop waits on, and is looked
    /// at again when the key has landed. One that spans slots is not served once the cluster is sharded.
    /// </summary>
    private static bool MayPush(KeyValueServer server, BlockedPop blocked) =>
        blocked.Taking.Target is not { } target
        || ((!blocked.SpansSlots || server.Store.IsStandalone)
            && !(server.Migrations.InFlight.Any && server.Migrations.InFlight.Contains(target)));

    private static void Serve(
        SlotTable table, SlotLocks? locks, BlockedPop blocked, byte[] key, KeyEntry entry, long nowMs, int term)
    {
        var client = blocked.Client;
        var target = locks is not null && blocked.Taking.Target is { } name ? locks.Join(blocked.SlotOf(name)) : table;
        using var garbage = Garbage.Defer();
        using var reply = new RespWriter { Protocol = client.Output.Protocol };
        table.BeginRecord();
        try
        {
            blocked.Taking.Take(table, key, entry, target, reply, nowMs);
        }
        finally
        {
            table.EndRecord();
            locks?.Commit();
        }

        var (bytes, lsn) = (reply.Written.ToArray(), Math.Max(table.LastLsn, target.LastLsn));
        blocked.Complete(output =>
        {
            client.DependsOn(lsn, term);
            client.WrittenLsn = lsn;
            output.Raw(bytes);
        });
    }
}
