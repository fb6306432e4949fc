using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>The CLUSTER subcommands that query. Mutations are in <see cref="ClusterChanges"/>.</summary>
internal sealed class ClusterCommands(Keyspace store, SlotHandover handover, CommandTraffic traffic, Guard guard)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        .. ClusterChanges.Bindings,
        .. ReplicaCommands.Bindings,
        .. MigrationCommands.Bindings,
        new("cluster|info", ClusterReplies.Info),
        new("cluster|nodes", ClusterReplies.Nodes),
        new("cluster|slots", ClusterReplies.Slots),
        new("cluster|shards", ClusterReplies.Shards),
        new("cluster|links", ClusterReplies.Links),
        new("cluster|myid", context => context.Reply.Bulk(ClusterReplies.Myself(context).RespId)),
        new("cluster|myshardid", context => context.Reply.Bulk(NodeRecord.RespIdOf(ClusterReplies.Myself(context).ShardId))),
        new("cluster|keyslot", context => context.Reply.Integer(HashSlot.Of(context[2]))),
        new("cluster|countkeysinslot", CountKeysInSlot),
        new("cluster|getkeysinslot", GetKeysInSlot),
        new("cluster|slot-stats", new SlotStatsCommand(store, traffic).Run),
        new("cluster|setslot", new SetSlotCommand(handover).Run),
        new("trefoil.giveslot", new SetSlotCommand(handover).LetGo),
        new("cluster|flushslot", FlushSlot),
        new("clusterscan", ClusterScan.Run),
        new("cluster|count-failure-reports", CountFailureReports),
        new("cluster|saveconfig", context => context.Reply.Ok()),
        new("cluster|help", HelpText.Subcommands),
        new("trefoil.drain", PlacementCommands.Drain),
        new("trefoil.peer", Peer),
        new("trefoil.topology", TopologySince),
    ];

    /// <summary>The member with the 40-digit id at <paramref name="index"/>; null after an error reply.</summary>
    public static NodeRecord? Member(CommandContext context, int index, string complaint = "Unknown node")
    {
        var id = Encoding.Latin1.GetString(context[index]);
        if (context.Cluster.Topology.FindByRespId(id) is { } node)
        {
            return node;
        }

        context.Reply.Error(Encoding.Latin1.GetBytes($"ERR {complaint} {id}"));
        return null;
    }

    private static void CountKeysInSlot(CommandContext context)
    {
        if (Number(context, 2) is { } slot)
        {
            if (slot is < 0 or >= HashSlot.Count)
            {
                context.Reply.Error("ERR Invalid slot"u8);
            }
            else
            {
                context.Reply.Integer(context.Store.IsHidden((int)slot) ? 0 : context.Store.CountIn((int)slot));
            }
        }
    }

    private static void GetKeysInSlot(CommandContext context)
    {
        if (Number(context, 2) is not { } slot || Number(context, 3) is not { } count)
        {
            return;
        }

        if (slot is < 0 or >= HashSlot.Count || count < 0)
        {
            context.Reply.Error("ERR Invalid slot or number of keys"u8);
            return;
        }

        List<byte[]> keys;
        var table = context.Store.Table((int)slot);
        lock (table)
        {
            keys = context.Store.IsHidden((int)slot) ? [] : table.Keys((int)Math.Min(count, int.MaxValue));
        }

        context.Reply.Array(keys.Count);
        foreach (var key in keys)
        {
            context.Reply.Bulk(key);
        }
    }

    /// <summary>ASYNC and SYNC are equivalent, as in FLUSHALL. A hidden slot's keys belong to another node.</summary>
    private static void FlushSlot(CommandContext context)
    {
        if (context.Count > 4)
        {
            context.UnknownSubcommand();
        }
        else if (SlotArguments.Slot(context, 2) is not { } slot)
        {
            return;
        }
        else if (context.Count == 4 && !context.Is(3, "ASYNC"u8) && !context.Is(3, "SYNC"u8))
        {
            context.SyntaxError();
        }
        else
        {
            using (context.Store.Locks.Enter())
            {
                var table = context.Store.Locks.Join(slot);
                if (!context.Store.IsFollowing && !context.Store.IsHidden(slot))
                {
                    table.RemoveAll();
                }
            }

            context.Client.WrittenLsn = context.Store.LastLsn;
            context.Reply.Ok();
        }
    }

    /// <summary>SWIM spreads one suspicion, not per-witness reports, so this is 1 if suspected or dead.</summary>
    private static void CountFailureReports(CommandContext context)
    {
        if (Member(context, 2) is { } node)
        {
            context.Reply.Integer(context.Cluster.HealthOf(node.Id).State is NodeLiveness.Suspect or NodeLiveness.Dead ? 1 : 0);
        }
    }

    private void Peer(CommandContext context)
    {
        // Fields with a prefix can name databases and settings, so they need a login.
        var isKnown = guard.UserOf(context.Client) is not null;
        var fields = context.Member.PeerFields.Where(field => isKnown || !field.Key.Contains(':')).ToList();
        context.Reply.Array(fields.Count * 2);
        foreach (var (name, value) in fields)
        {
            context.Reply.Bulk(name);
            context.Reply.Bulk(value);
        }
    }

    /// <summary>The whole topology, for external observers; nothing if unchanged since the given version.</summary>
    private static void TopologySince(CommandContext context)
    {
        // A static topology has no time-series shards or tags, so `trefoil` asks for the current file.
        if (context[1].SequenceEqual("FILE"u8) && context.Cluster is StaticClusterSource { File: { } file })
        {
            context.Reply.Array(3);
            context.Reply.Bulk(file.Text);
            context.Reply.Bulk(file.Self.Name);
            context.Reply.Bulk($"{file.States}");
            return;
        }

        var topology = UserSettings.WithoutUsers(context.Cluster.Topology);
        if (Number(context, 1) is not { } known)
        {
            return;
        }

        if ((ulong)known == topology.Version)
        {
            context.Reply.Null();
        }
        else
        {
            context.Reply.Bulk(topology.WithoutSchema().Encode());
        }
    }

    private static long? Number(CommandContext context, int index)
    {
        if (RespNumber.TryParse(context[index], out var value))
        {
            return value;
        }

        context.Reply.Error("ERR value is not an integer or out of range"u8);
        return null;
    }
}
