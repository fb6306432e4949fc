using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>SELECT, MOVE and SWAPDB, and closing databases 1 to 15 when a cluster becomes sharded.</summary>
internal static class Databases
{
    private const string OutOfRange = "ERR DB index is out of range";

    public static void Select(CommandContext context)
    {
        if (TryNumber(context, 1, out var database))
        {
            context.Client.Database = database;
            context.Reply.Ok();
        }
    }

    public static void Move(CommandContext context)
    {
        if (!TryNumber(context, 2, out var database))
        {
            return;
        }

        if (database == context.Client.Database)
        {
            context.Reply.Error("ERR source and destination objects are the same"u8);
            return;
        }

        if (!AreOpen(context))
        {
            return;
        }

        var target = context.TableIn(database, context[1]);
        var moves = context.Find().Exists && !target.Contains(context[1], context.NowMs);
        if (moves)
        {
            var mayHandOver = context.Member.View.MayHandOverValues;
            ValueTransfer.Move(context.Table(), context[1], target, context[1], context.NowMs, mayHandOver);
            context.Notify(KeyEvents.Generic, "move_from"u8, context[1]);
            target.Notify(KeyEvents.Generic, "move_to"u8, context[1]);
        }

        context.Reply.Integer(moves ? 1 : 0);
    }

    public static void Swap(CommandContext context)
    {
        if (!AreOpen(context, "ERR SWAPDB is not allowed in cluster mode"))
        {
            return;
        }

        if (!RespNumber.TryParse(context[1], out var first) || first != (int)first)
        {
            context.Reply.Error("ERR invalid first DB index"u8);
        }
        else if (!RespNumber.TryParse(context[2], out var second) || second != (int)second)
        {
            context.Reply.Error("ERR invalid second DB index"u8);
        }
        else if (TryNumber(context, 1, out var one) && TryNumber(context, 2, out var other))
        {
            _ = one != other && Swap(context, one, other);
            context.Reply.Ok();
        }
    }

    /// <summary>Whether a command may access another database; if not, replies with the reason.</summary>
    public static bool AreOpen(CommandContext context, string inClusterMode = OutOfRange)
    {
        var view = context.Member.View;
        if (view is { IsStandalone: true, IsClosing: false } && context.Locks is not null)
        {
            return true;
        }

        context.Reply.Error(view.IsStandalone ? DataErrors.DatabasesClosing : inClusterMode);
        return false;
    }

    /// <summary>Parses a database number, or replies with an error.</summary>
    public static bool TryNumber(CommandContext context, int index, out int database)
    {
        database = 0;
        if (!context.TryInteger(index, out var number))
        {
            return false;
        }

        if (number >= 0 && number < (context.Member.View.IsStandalone ? Tables.Databases : 1))
        {
            database = (int)number;
            return true;
        }

        context.Reply.Error(number == (int)number
            ? OutOfRange
            : $"ERR value is out of range, value must between {int.MinValue} and {int.MaxValue}");
        return false;
    }

    /// <summary>Prepares for sharded mode. If only database 0 has keys, ensures that they are in their hash slots.
    /// Returns the other non-empty databases. Requires <see cref="CommandContext.Locks"/> on the primary, past the
    /// gate.</summary>
    public static List<int> TryClose(CommandContext context)
    {
        var (store, locks, nowMs) = (context.Store, context.Locks!, context.NowMs);
        locks.Join(Tables.Catalog);
        var used = Enumerable.Range(1, Tables.Databases - 1)
            .Where(database => locks.JoinDatabase(store.Layout.Physical(database)).Sum(Live) > 0).ToList();
        if (used.Count > 0 || store.Layout.Physical(0) is not (not 0 and var physical))
        {
            return used;
        }

        // The copies go into an empty database, so database 0 stays intact if this is interrupted.
        var source = locks.JoinDatabase(physical)[0];
        Engine.Memory.SlabHeap.RequireRoom(source.Bytes);
        foreach (var entry in source.Entries().Where(entry => entry.ExpireAtMs > nowMs))
        {
            var target = locks.Join(Tables.Of(0, entry.Key));
            target.IsReplacing = true;
            ValueTransfer.Write(entry, target, entry.Key, nowMs);
            target.IsReplacing = false;
        }

        if (source.Bytes > store.Log?.SplitBytes / 2)
        {
            locks.Commit();
        }

        Swap(context, 0, store.Layout.Logical(0));
        source.RemoveAll();
        return used;

        int Live(SlotTable table)
        {
            table.RemoveExpired(nowMs, int.MaxValue);
            return table.Count;
        }
    }

    private static bool Swap(CommandContext context, int first, int second)
    {
        var (store, locks) = (context.Store, context.Locks!);
        var (tables, watches) = (new List<SlotTable>(), new List<(int Database, KeyWatch Watch)>());
        foreach (var database in new[] { first, second })
        {
            foreach (var table in locks.JoinDatabase(store.Layout.Physical(database)))
            {
                tables.Add(table);
                watches.AddRange(table.TakeWatchesOfAbsentKeys().Select(watch => (database, watch)));
            }
        }

        Catalog.SetLayout(locks.Join(Tables.Catalog), store.Layout.Swapped(first, second));
        store.ReadLayout();
        tables.ForEach(table => table.AbortWatches());

        // A key that neither database has is unchanged, and its watch follows the database's number.
        foreach (var (database, watch) in watches)
        {
            var table = locks.Join(store.SlotOf(database, watch.Key));
            watch.IsBroken |= table.Contains(watch.Key, context.NowMs);
            watch.Slot = table.Slot;
            table.Watch(watch);
        }

        // Clients block on a database number, so their waits move to the other tables.
        foreach (var (key, waiting) in tables.SelectMany(table => table.TakeWaits()).ToList())
        {
            foreach (BlockedOnKeys blocked in waiting)
            {
                blocked.Await(key).Recheck();
            }
        }

        return true;
    }
}
