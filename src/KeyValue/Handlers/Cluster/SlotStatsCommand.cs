using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>CLUSTER SLOT-STATS, for the slots of this node's shard.</summary>
internal sealed class SlotStatsCommand(Keyspace store, CommandTraffic traffic)
{
    /// <summary>All but the first need cluster-slot-stats-enabled.</summary>
    private readonly Metric[] _metrics =
    [
        new("key-count", slot => store.CountIn(slot)),
        new("cpu-usec", slot => traffic.Of(slot).Micros),
        new("network-bytes-in", slot => traffic.Of(slot).BytesIn),
        new("network-bytes-out", slot => traffic.Of(slot).BytesOut),
    ];

    public void Run(CommandContext context)
    {
        var reply = context.Reply;
        var metrics = traffic.CountsSlots ? _metrics : _metrics[..1];
        var isRange = context.Count == 5 && context.Is(2, "SLOTSRANGE"u8);
        if (!isRange && !context.Is(2, "ORDERBY"u8))
        {
            context.UnknownSubcommand();
        }
        else if ((isRange ? InRange(context) : Ordered(context, metrics))?.ToList() is { } slots)
        {
            reply.Array(slots.Count);
            foreach (var slot in slots)
            {
                reply.Array(2);
                reply.Integer(slot);
                reply.Map(metrics.Length);
                foreach (var metric in metrics)
                {
                    reply.Bulk(metric.Name);
                    reply.Integer(metric.Of(slot));
                }
            }
        }
    }

    private static IEnumerable<int> OwnSlots(CommandContext context)
    {
        var view = context.Member.View;
        var primary = view.IsReplica ? view.Primary : view.Self;
        return Enumerable.Range(0, HashSlot.Count).Where(slot => view.Topology.Owns(primary, slot));
    }

    private static IEnumerable<int>? InRange(CommandContext context)
    {
        if (SlotArguments.Slot(context, 3) is not { } start || SlotArguments.Slot(context, 4) is not { } end)
        {
            return null;
        }

        if (start > end)
        {
            context.Reply.Error($"ERR Start slot number {start} is greater than end slot number {end}");
            return null;
        }

        return OwnSlots(context).Where(slot => slot >= start && slot <= end);
    }

    /// <summary>Null after an error reply. Ties are ordered by ascending slot.</summary>
    private static IEnumerable<int>? Ordered(CommandContext context, Metric[] metrics)
    {
        if (Array.Find(metrics, known => System.Text.Ascii.EqualsIgnoreCase(context[3], known.Name)) is not { } metric)
        {
            context.Reply.Error("ERR Unrecognized sort metric for ORDERBY."u8);
            return null;
        }

        var (limit, sign, limits, orders) = ((long)HashSlot.Count, -1, 0, 0);
        for (var i = 4; i < context.Count; i++)
        {
            if (context.Is(i, "LIMIT"u8) && i + 1 < context.Count)
            {
                if (!Wire.Resp.RespNumber.TryParse(context[++i], out limit) || limit is < 1 or > HashSlot.Count)
                {
                    context.Reply.Error("ERR Limit has to lie in between 1 and 16384 (maximum number of slots)."u8);
                    return null;
                }

                limits++;
            }
            else if (context.Is(i, "ASC"u8) || context.Is(i, "DESC"u8))
            {
                (sign, orders) = (context.Is(i, "ASC"u8) ? 1 : -1, orders + 1);
            }
            else
            {
                context.SyntaxError();
                return null;
            }

            if (limits > 1 || orders > 1)
            {
                context.Reply.Error("ERR Multiple filters of the same type are disallowed."u8);
                return null;
            }
        }

        return OwnSlots(context).OrderBy(slot => sign * metric.Of(slot)).Take((int)limit);
    }

    private sealed record Metric(string Name, Func<int, long> Of);
}
