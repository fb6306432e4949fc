using System.Globalization;
using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>Finds the node that serves a command's keys, like Redis' getNodeByQuery, in two steps.</summary>
/// <remarks><see cref="Route"/> reads the slot map without a lock. If the slot may be moving, <see cref="Admit"/>
/// rechecks under its lock, because MIGRATE may remove a key between routing and execution.</remarks>
internal sealed class Router(ShardMember member, SlotHolds holds)
{
    /// <summary>The command has no key.</summary>
    public const int Keyless = -1;

    /// <summary>The error is written, or the command waits (<see cref="CommandContext.Parked"/>).</summary>
    public const int Refused = -2;

    /// <summary>The keys' slot if served here, <see cref="Keyless"/>, or <see cref="Refused"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Route(CommandContext context, CommandSpec spec, ClusterView view)
    {
        var slot = context.ParsedSlot;
        return slot >= 0 && spec.Keys.Last == 1 && !spec.Has(CommandFlags.MovableKeys) && view.Owns(slot) && view.IsUp
            && context.Client.Database == 0 && !context.Store.WasSwapped
            ? slot
            : RefuseDatabase(context, spec, view) ? Refused
            : !view.IsStandalone ? RouteKeys(context, spec, view)
            : (slot = TableOf(context, spec)) < 0 || (view.Owns(slot) && view.IsUp) ? slot
            : Redirect(context, spec.Flags, slot, view) == Refused ? Refused : slot;
    }

    /// <summary>Routes inside a transaction or script in standalone mode. That was admitted as a whole, and finishes
    /// even if this node stops being the primary, in which case its reply is never sent.</summary>
    public int RouteHeld(CommandContext context, CommandSpec spec) =>
        RefuseDatabase(context, spec, member.View) ? Refused : TableOf(context, spec);

    /// <summary>A connection on another database may outlive standalone mode. It must not reach database 0.</summary>
    private static bool RefuseDatabase(CommandContext context, CommandSpec spec, ClusterView view)
    {
        var refused = view.IsStandalone ? CommandFlags.Write : CommandFlags.Write | CommandFlags.ReadOnly;
        if (context.Client.Database == 0 || view is { IsStandalone: true, IsClosing: false } || !spec.Has(refused))
        {
            return false;
        }

        context.Reply.Error(view.IsStandalone ? DataErrors.DatabasesClosing
            : "ERR The cluster is sharded now, and has only database 0");
        return true;
    }

    /// <summary>The table of the first key. Sets <see cref="CommandContext.SpansSlots"/>.</summary>
    private static int TableOf(CommandContext context, CommandSpec spec)
    {
        var keys = context.Keys;
        keys.Clear();
        if (!spec.HasKeySpecs || spec.Keys.First >= context.Count)
        {
            return Keyless;
        }

        var isSingle = spec.Keys is { First: > 0 } && spec.Keys.Last == spec.Keys.First && !spec.Has(CommandFlags.MovableKeys);
        if (!isSingle && (!KeyExtractor.TryFind(spec, context.Words, 0, keys) || keys.Count == 0) && spec.Keys.First == 0)
        {
            return Keyless;
        }

        var database = context.Store.Layout.Physical(context.Client.Database);
        var slot = Tables.Of(database, context[spec.Keys.First > 0 && keys.Count == 0 ? spec.Keys.First : keys[0].Position]);

        // Malformed arguments count as spanning, because the handler may access keys before it rejects them.
        context.SpansSlots = !isSingle && keys.Count == 0;
        for (var i = 1; i < keys.Count && !context.SpansSlots; i++)
        {
            context.SpansSlots = Tables.Of(database, context[keys[i].Position]) != slot;
        }

        return slot;
    }

    private int RouteKeys(CommandContext context, CommandSpec spec, ClusterView view)
    {
        if (!spec.HasKeySpecs || spec.Keys.First >= context.Count)
        {
            return Keyless;
        }

        int slot;
        if (spec.Keys.First == 0 || spec.Has(CommandFlags.MovableKeys))
        {
            slot = SlotOfFoundKeys(context, spec, view);
        }
        else
        {
            slot = context.ParsedSlot >= 0 ? context.ParsedSlot : HashSlot.Of(context[spec.Keys.First]);
            var last = spec.Keys.Last < 0 ? context.Count + spec.Keys.Last : spec.Keys.Last;
            if (last > spec.Keys.First)
            {
                for (var at = spec.Keys.First + spec.Keys.Step; at <= last && at < context.Count; at += spec.Keys.Step)
                {
                    if (HashSlot.Of(context[at]) != slot)
                    {
                        return CrossSlot(context, slot, view);
                    }
                }
            }
        }

        return slot < 0 || (view.Owns(slot) && view.IsUp) ? slot : Redirect(context, spec.Flags, slot, view, IsMigrate(spec));
    }

    /// <summary>Like <see cref="Route"/> for a whole transaction, which must use one slot served here.</summary>
    public int RouteAll(CommandContext context, Transaction transaction)
    {
        var view = member.View;
        var slot = Keyless;
        var flags = CommandFlags.None;
        foreach (var command in transaction.Commands)
        {
            flags |= command.Spec.Flags & ~CommandFlags.Asking;
            if (command.Slot >= 0 && slot >= 0 && command.Slot != slot && !view.IsStandalone)
            {
                // After a broken watch nothing runs, and EXEC answers nil.
                return context.Client.HasBrokenWatch ? Keyless : CrossSlot(context, slot, view);
            }

            slot = Math.Max(slot, command.Slot);
        }

        return slot < 0 || (view.Owns(slot) && view.IsUp) || Redirect(context, flags, slot, view) != Refused ? slot : Refused;
    }

    /// <summary>Rechecks, under its lock, a slot that may be open or changing owner. True if the command may run here
    /// now; otherwise it is parked or an error was written. The lock keeps owner, marks, key presence, fence and freeze
    /// stable.</summary>
    public bool Admit(CommandContext context, CommandSpec spec, SlotTable table)
    {
        var view = member.View;
        var slot = Route(context, spec, view);
        if (slot == Refused)
        {
            return false;
        }

        if (slot != context.Slot || (context.SpansSlots && context.Locks is null))
        {
            // SWAPDB ran between routing and locking.
            context.Parked = Task.CompletedTask;
            return false;
        }

        if (table.IsHeld)
        {
            holds.Wait(context);
            return false;
        }

        if (spec.Reach == CommandReach.Slots && view.MarkOf(context.Slot) is not null)
        {
            return Fenced(context, context.Slot); // Neither node has all of its keys.
        }

        if (view.MarkOf(context.Slot) is { } mark && !IsMigrate(spec) && !spec.Has(CommandFlags.PubSub))
        {
            var found = default(KeyPresence);
            Look(context, spec, table, ref found);
            if (!AdmitMarked(context, mark, view, found))
            {
                return false;
            }
        }

        return !table.IsFenced || spec.Has(CommandFlags.PubSub) || Fenced(context, context.Slot);
    }

    /// <summary>Like <see cref="Admit"/> for the remaining commands of a transaction.</summary>
    public bool AdmitAll(CommandContext context, TransactionRun run, SlotTable table)
    {
        var view = member.View;
        if (!(view.Owns(run.Slot) && view.IsUp)
            && Redirect(context, run.Writes ? CommandFlags.Write : CommandFlags.None, run.Slot, view) == Refused)
        {
            return false;
        }

        if (table.IsHeld)
        {
            holds.Wait(context);
            return false;
        }

        if (view.MarkOf(run.Slot) is { } mark)
        {
            var found = default(KeyPresence);
            foreach (var command in run.Commands.Skip(run.Next).Where(command => command.Slot >= 0))
            {
                context.Take(command);
                Look(context, command.Spec, table, ref found);
            }

            if (!AdmitMarked(context, mark, view, found))
            {
                return false;
            }
        }

        return !table.IsFenced || Fenced(context, run.Slot);
    }

    /// <summary>Also refuses reads: the new owner may accept writes before this node learns of the change.</summary>
    private static bool Fenced(CommandContext context, int slot)
    {
        context.Reply.Error(string.Create(CultureInfo.InvariantCulture, $"TRYAGAIN Hash slot {slot} is changing its owner"));
        return false;
    }

    private static int SlotOfFoundKeys(CommandContext context, CommandSpec spec, ClusterView view)
    {
        var keys = context.Keys;
        keys.Clear();
        if (!KeyExtractor.TryFind(spec, context.Words, 0, keys) || keys.Count == 0)
        {
            // Malformed, or a key count of zero. The handler reports the error, as in Redis.
            return Keyless;
        }

        var slot = HashSlot.Of(context[keys[0].Position]);
        foreach (var (position, _) in keys)
        {
            if (HashSlot.Of(context[position]) != slot)
            {
                return CrossSlot(context, slot, view);
            }
        }

        return slot;
    }

    /// <summary>An unassigned first slot takes precedence over CROSSSLOT, as in getNodeByQuery.</summary>
    private static int CrossSlot(CommandContext context, int first, ClusterView view)
    {
        context.Reply.Error(view.Topology.OwnerOf(Tables.SlotOf(first)) is null
            ? "CLUSTERDOWN Hash slot not served"u8
            : "CROSSSLOT Keys in request don't hash to the same slot"u8);
        return Refused;
    }

    private int Redirect(CommandContext context, CommandFlags flags, int slot, ClusterView view, bool isMigrate = false)
    {
        slot = Tables.SlotOf(slot);
        var owner = view.Topology.OwnerOf(slot);
        if (owner is null)
        {
            context.Reply.Error("CLUSTERDOWN Hash slot not served"u8);
            return Refused;
        }

        if (view.LossError is { } loss && view.Owns(slot))
        {
            context.Reply.Error(loss);
            return Refused;
        }

        if (!view.IsUp && view.LossError is null)
        {
            if (!member.Settings.AllowReadsWhenDown)
            {
                context.Reply.Error("CLUSTERDOWN The cluster is down"u8);
                return Refused;
            }

            if ((flags & CommandFlags.Write) != 0)
            {
                context.Reply.Error("CLUSTERDOWN The cluster is down and only accepts read commands"u8);
                return Refused;
            }

            if (view.Owns(slot))
            {
                return slot;
            }
        }

        var asking = context.Client.Asking || (flags & CommandFlags.Asking) != 0;
        if ((asking || isMigrate) && view.MarkOf(slot) is { Kind: SlotMarkKind.Importing })
        {
            return slot;
        }

        if (MayReadCopy(context, flags, owner, view))
        {
            return slot;
        }

        if (context.Client.SeesReplica)
        {
            context.Reply.Error((flags & (CommandFlags.Write | CommandFlags.PubSub)) != 0
                ? ReplicationChecks.ReadOnly
                : "LOADING This replica is catching up with its primary");
            return Refused;
        }

        if (context.Client is { Route.IsAtPrimary: true, Running: null } && view.IsStandalone && !view.Owns(0))
        {
            // The primary has changed during this batch. The command has not run, and moves with its connection.
            context.Parked = Task.CompletedTask;
            return Refused;
        }

        return !view.Owns(slot) && (holds.IsParked(context, slot) || AwaitsHandOver(context, owner, view))
            ? Refused
            : RedirectTo("MOVED", context, slot, owner);
    }

    /// <summary>
    /// Parks a command on a replica while its shard is handed over. The former primary may have sent the client here,
    /// and some clients follow only one redirect.
    /// </summary>
    private bool AwaitsHandOver(CommandContext context, NodeRecord owner, ClusterView view)
    {
        if (owner.Id != view.Primary || context.Client is not { Running: null, ScriptCaller: null }
            || view.Topology.ShardOf(view.Self) is not { IsElecting: true, Candidate.IsNone: false })
        {
            return false;
        }

        var changed = member.Gate.Obstacle(context.Client.Parking, member.Time, out _);
        context.Parked = member.IsCurrent(view) ? changed : Task.CompletedTask;
        return context.Parked is not null;
    }

    /// <summary>Requires READONLY. Shard channel subscribers must use the owner, where messages arrive.</summary>
    private static bool MayReadCopy(CommandContext context, CommandFlags flags, NodeRecord owner, ClusterView view) =>
        (context.Client.ReadOnly || context.Client.SeesReplica)
        && (flags & (CommandFlags.Write | CommandFlags.PubSub)) == 0 && context.Member.HasCopyOf(owner, view);

    private static int RedirectTo(string kind, CommandContext context, int slot, NodeRecord node)
    {
        // A standalone client cannot follow redirects. It gets here only if the cluster changed during its batch.
        var isPlain = context.Client.Route.IsAtPrimary;
        context.Client.CloseAfterReply |= isPlain;
        context.Reply.Error(
            isPlain ? "TRYAGAIN The primary has changed. Reconnect" : context.Member.Redirection(kind, slot, node));
        return Refused;
    }

    /// <summary>Checks which of the command's keys are here, under the same lock that it then runs under.</summary>
    private static void Look(CommandContext context, CommandSpec spec, SlotTable table, ref KeyPresence found)
    {
        var keys = context.Keys;
        keys.Clear();
        KeyExtractor.TryFind(spec, context.Words, 0, keys);
        foreach (var (position, _) in keys)
        {
            found.Add(context[position], table.Contains(context[position], context.NowMs));
        }
    }

    /// <summary>All keys or none must be here, else TRYAGAIN. An importing slot accepts a single new key.</summary>
    private static bool AdmitMarked(CommandContext context, SlotMark mark, ClusterView view, in KeyPresence found)
    {
        if (found.Missing == 0 || (mark.Kind == SlotMarkKind.Importing && !found.AreSeveral))
        {
            return true;
        }

        if (mark.Kind == SlotMarkKind.Migrating && found.Missing == found.Count && view.Topology.Find(mark.Peer) is { } peer)
        {
            RedirectTo("ASK", context, mark.Slot, peer);
        }
        else
        {
            context.Reply.Error("TRYAGAIN Multiple keys request during rehashing of slot"u8);
        }

        return false;
    }

    /// <summary>MIGRATE moves keys between the two ends of an open slot, so it always runs on local keys.</summary>
    private static bool IsMigrate(CommandSpec spec) => spec.Name == "migrate";

    /// <summary>Which keys of a request are here.</summary>
    private struct KeyPresence
    {
        private byte[]? _first;

        public int Count { get; private set; }

        public int Missing { get; private set; }

        /// <summary>The request has at least two distinct keys.</summary>
        public bool AreSeveral { get; private set; }

        public void Add(ReadOnlySpan<byte> key, bool isHere)
        {
            Count++;
            Missing += isHere ? 0 : 1;
            _first ??= key.ToArray();
            AreSeveral |= !key.SequenceEqual(_first);
        }
    }
}
