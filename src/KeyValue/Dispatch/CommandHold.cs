using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Holds <see cref="SlotLocks"/> for a command or transaction; sets <c>CommandContext.Locks</c>.</summary>
internal readonly struct CommandHold : IDisposable
{
    private readonly CommandContext? _context;
    private readonly SlotLocks.Hold _hold;

    public CommandHold(CommandContext context)
    {
        (_context, _hold) = (context, context.Store.Locks.Enter());
        (context.Locks, context.ReadsAllTables) = (context.Store.Locks, false);
    }

    /// <summary>Logs the effects, serves blocked pops, and makes the reply wait for what it wrote and read.</summary>
    public static void Finish(CommandContext context, int term)
    {
        var (locks, client) = (context.Locks!, context.Client);
        client.Journal?.Complete();
        locks.Commit();
        client.WrittenLsn = Math.Max(client.WrittenLsn, locks.WrittenLsn);
        client.DependsOn(context.ReadsAllTables ? context.Store.LastLsn : locks.LastLsn, term);
        ReadyKeys.Serve(context.Member, locks, term);
    }

    public void Dispose()
    {
        _context?.Locks = null;
        _hold.Dispose();
    }
}
