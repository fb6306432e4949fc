using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>A blocked XREAD or XREADGROUP. XREADGROUP also ends when its key or group is deleted.</summary>
internal sealed class BlockedRead(Connection client, BlockedCommands all, StreamRead read)
    : BlockedOnKeys(client, all, read.Keys)
{
    public override bool Writes => read.IsInGroup;

    public override bool EndsOnDeletion => Writes;

    public override bool IsReady(byte[] key, KeyEntry entry) => !IsInFlight(key) && (read.Problem(key, entry) is null
        ? entry.Stream is { } stream && read.HasEntries(key, stream)
        : read.IsInGroup);

    /// <inheritdoc/>
    /// <remarks>It reads all its keys, since a transaction may have added to several.</remarks>
    public override void Serve(
        SlotTable table, SlotLocks? locks, byte[] key, KeyEntry entry, RespWriter reply, long nowMs)
    {
        if (!entry.Exists && Member.RedirectionOfMissing(Tables.SlotOf(table.Slot)) is { } redirection)
        {
            reply.Error(redirection);
            return;
        }

        var tables = new SlotTable?[Keys.Count];
        for (var i = 0; i < tables.Length; i++)
        {
            // Once the cluster is sharded, another slot may be frozen or owned by another node.
            var slot = SlotOf(Keys[i]);
            tables[i] = IsInFlight(Keys[i]) ? null
                : slot == table.Slot ? table
                : Member.Store.IsStandalone ? locks?.Join(slot)
                : null;
            if (tables[i] is { } own && read.Problem(Keys[i], own.Look(Keys[i], nowMs)) is { } error)
            {
                reply.Error(error);
                return;
            }
        }

        if (!read.TryAnswer(tables, reply, nowMs))
        {
            reply.NullArray();
        }
    }
}
