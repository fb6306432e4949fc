using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>A blocked XREAD or XREADGROUP. XREADGROUP also ends when its key or group is deleted.</summary>
internal sealed class BlockedRead(Connection client, BlockedCommands all, StreamRead read)
    : BlockedOnKeys(client, all, read.Keys)
{
    private bool _isRewritten;

    public override bool Writes => read.IsInGroup;

    public override bool IsRewritten => _isRewritten;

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

        // A key may be named many times, and this runs within another client's command.
        reply.MaxBytes = ReplyLimit.Of(Member);
        try
        {
            if (!read.TryAnswer(tables, reply, nowMs))
            {
                reply.NullArray();
            }
        }
        catch (ReplyTooLongException)
        {
            ReplyLimit.Refuse(reply, mark: 0, Member, Writes);
        }
    }

    /// <summary>Replaces each <c>$</c> with the ID that it stood for.</summary>
    protected override QueuedCommand Rewrite(QueuedCommand command)
    {
        var (arguments, ranges) = (new List<byte>(command.Arguments), command.Ranges.ToArray());
        Span<byte> text = stackalloc byte[StreamId.MaxLength];
        for (var i = 0; i < Keys.Count; i++)
        {
            ref var range = ref ranges[ranges.Length - Keys.Count + i];
            if (command.Arguments.AsSpan(range.Start, range.Length) is [(byte)'$'])
            {
                range = new(arguments.Count, read.PositionOf(i)!.Value.Format(text));
                arguments.AddRange(text[..range.Length]);
                _isRewritten = true;
            }
        }

        return command with { Arguments = [.. arguments], Ranges = ranges };
    }
}
