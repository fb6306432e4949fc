using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Finds and joins the tables of a command in a transaction or script that holds <c>SlotLocks</c>.</summary>
/// <remarks>Such a command cannot wait or be redirected, and gets an error instead.</remarks>
internal sealed class NestedRouter(ShardMember member, KeysInFlight inFlight, Router router)
{
    public const string NowSharded = "The cluster has switched to sharded mode since MULTI";

    /// <summary>SELECT and SWAPDB may have changed the tables since queueing. False after an error reply.</summary>
    public bool JoinQueued(CommandContext context, CommandSpec spec)
    {
        var locks = context.Locks!;
        if (locks.IsAtomic)
        {
            context.Slot = router.RouteHeld(context, spec);
        }
        else if (context.Client.Running!.IsStandalone)
        {
            return Refuse(context, context.Reply.Length, $"ERR {NowSharded}");
        }
        else if (context.Slot < 0 && spec.Reach == CommandReach.Script)
        {
            context.Slot = context.Client.Running.Slot;
        }

        return Join(context, spec, context);
    }

    /// <summary>When sharded, a script is confined to one slot: that of its declared keys or first used key.</summary>
    public bool JoinNested(CommandContext inner, CommandSpec spec, CommandContext outer)
    {
        if (spec.Has(CommandFlags.Write) && (!outer.IsOnPrimary || member.Store.IsFollowing))
        {
            inner.Reply.Error("READONLY You can't write against a read only replica."u8);
            return false;
        }

        var isAtomic = outer.Locks!.IsAtomic;
        var mark = inner.Reply.Length;
        inner.Slot = isAtomic ? router.RouteHeld(inner, spec) : router.Route(inner, spec, member.View);
        if (inFlight.Any && inner.Slot != Router.Refused
            && inFlight.Obstacle(inner, spec) is not null)
        {
            return Refuse(inner, mark, "TRYAGAIN Script attempted to access a key that is being migrated");
        }

        if (isAtomic || inner.Slot == Router.Keyless)
        {
            return Join(inner, spec, outer);
        }

        if (inner.Slot >= 0 && outer.Slot >= 0 && inner.Slot != outer.Slot)
        {
            return Refuse(inner, mark, "ERR Script attempted to access keys that do not hash to the same slot");
        }

        if (inner.Slot >= 0 && Admit(inner, spec, outer.Locks.Join(inner.Slot)))
        {
            outer.Slot = inner.Slot;
            return true;
        }

        var error = inner.Reply.Written[mark..];
        return Refuse(inner, mark,
            error.StartsWith("-CROSSSLOT"u8) ? $"ERR Command '{spec.Name}' in script attempted to access keys that don't hash to the same slot"
            : error.StartsWith("-CLUSTERDOWN"u8) ? "ERR Script attempted to access a key while the cluster is down"
            : error.IsEmpty || error.StartsWith("-TRYAGAIN"u8) ? "TRYAGAIN Script attempted to access a hash slot that is being migrated"
            : "ERR Script attempted to access a non local key in a cluster node");
    }

    private bool Admit(CommandContext inner, CommandSpec spec, SlotTable table) =>
        !(member.View.HasMarks || table.IsBarred || !member.View.Owns(table.Slot)) || router.Admit(inner, spec, table);

    private static bool Join(CommandContext context, CommandSpec spec, CommandContext holder)
    {
        if (context.Slot >= 0)
        {
            context.Locks!.Join(context.Slot);
        }

        holder.ReadsAllTables |= context.Store.WasSwapped
            || (context.Slot < 0 && spec.Has(CommandFlags.Write | CommandFlags.ReadOnly));
        return context.Slot != Router.Refused;
    }

    private static bool Refuse(CommandContext inner, int mark, string error)
    {
        inner.Parked = null;
        inner.Reply.Truncate(mark);
        inner.Reply.Error(error);
        return false;
    }
}
