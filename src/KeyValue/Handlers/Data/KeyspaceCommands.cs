using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Commands on this node's whole keyspace: SCAN, KEYS, RANDOMKEY, DBSIZE, FLUSHALL, FLUSHDB.</summary>
internal static class KeyspaceCommands
{
    public static void DbSize(CommandContext context) => context.Reply.Integer(context.Store.CountsOf(context.Client.Database).Keys);

    /// <summary>ASYNC and SYNC are equivalent: tables empty at once, and <c>Garbage</c> frees the memory.</summary>
    public static void Flush(CommandContext context)
    {
        if (context.Count > 2 || (context.Count == 2 && !context.Is(1, "ASYNC"u8) && !context.Is(1, "SYNC"u8)))
        {
            context.SyntaxError();
            return;
        }

        var isAll = context.Command.Name == "flushall";
        if (context.Locks is { IsAtomic: true } locks && !(isAll && context.IsAlone()))
        {
            var physical = context.Store.Layout.Physical(context.Client.Database);
            foreach (var database in isAll ? Enumerable.Range(0, Tables.Databases) : [physical])
            {
                locks.JoinDatabase(database).ForEach(table => table.RemoveAll());
            }
        }
        else
        {
            context.Locks?.Commit();
            context.Store.Clear();
            context.Client.WrittenLsn = context.Store.LastLsn;
            if (context.IsAlone())
            {
                ReadyKeys.ServeWoken(context.Member);
            }
        }

        context.Store.Tracking?.Flush(); // also if there were no keys, as in Valkey
        context.Reply.Ok();
    }

    public static void RandomKey(CommandContext context)
    {
        if (context.Store.RandomKey(context.ListingMs(), context.Client.Database) is { } key)
        {
            context.Reply.Bulk(key);
        }
        else
        {
            context.Reply.Null();
        }
    }

    public static void Keys(CommandContext context)
    {
        if (!context.AcceptsPattern(context[1]))
        {
            return;
        }

        var reply = context.Reply;
        var all = context[1].SequenceEqual("*"u8);
        var mark = reply.Length;
        var count = 0;
        context.Store.VisitAll(context.ListingMs(), entry =>
        {
            if (all || GlobPattern.IsMatch(context[1], entry.Key))
            {
                reply.Bulk(entry.Key);
                count++;
            }
        }, context.Client.Database);
        reply.ArrayAt(mark, count);
    }

    public static void Scan(CommandContext context)
    {
        if (!ScanOptions.TryCursor(context, 1, out var cursor) || !ScanOptions.TryParse(context, 2, allowType: true, out var options))
        {
            return;
        }

        var keys = new List<byte[]>();
        var next = Collect(context, cursor, options, keys);
        context.Reply.Array(2);
        context.Reply.BulkInteger((long)next);
        context.Reply.Array(keys.Count);
        foreach (var key in keys)
        {
            context.Reply.Bulk(key);
        }
    }

    private static ulong Collect(CommandContext context, ulong cursor, ScanOptions options, List<byte[]> keys)
    {
        var found = new List<(byte[] Key, Engine.Encodings.EntryType Type)>();
        var next = context.Store.Scan(
            cursor, options.Count, context.ListingMs(), entry => found.Add((entry.Key.ToArray(), entry.Type)),
            context.Client.Database);
        foreach (var (key, type) in found)
        {
            if (options.Accepts(key) && options.Accepts(type))
            {
                keys.Add(key);
            }
        }

        return next;
    }
}
