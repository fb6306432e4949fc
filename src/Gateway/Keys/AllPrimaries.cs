using System.Globalization;
using System.Text;
using Trefoil.Client;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>Sends keyspace-wide commands to every primary and merges the replies. <paramref name="chance"/> is a random
/// number.</summary>
internal sealed class AllPrimaries(ClusterClient cluster, ulong chance)
{
    /// <summary>The maximum number of slot runs that one SCAN visits without finding a key.</summary>
    private const int MostRuns = 64;

    private const int CursorShift = 32; // a node's cursor is (slot, place in it)

    public Task<byte[]> AskAsync(CommandSpec spec, RespCommand command, CancellationToken cancellation) => spec.Name switch
    {
        "scan" => ScanAsync(command, cancellation),
        "randomkey" => RandomKeyAsync(command, cancellation),
        var name when name.Split('|')[0] is "script" or "function" =>
            ScriptAdministration.AskAsync(cluster, name, command, cancellation),
        _ => AskAllAsync(command, RoutingPolicies.ResponsePolicyOf(spec), cancellation),
    };

    private async Task<byte[]> AskAllAsync(RespCommand command, ResponsePolicy joining, CancellationToken cancellation)
    {
        var replies = await cluster.ForwardToAllAsync(command, cancellation);
        if (Array.Find(replies, reply => reply[0] == (byte)'-') is { } failed)
        {
            return failed;
        }

        using var joined = new RespWriter();
        switch (joining)
        {
            case ResponsePolicy.Sum:
                joined.Integer(replies.Sum(reply => RespReply.Parse(reply).Integer));
                break;
            case ResponsePolicy.AllSucceeded:
                joined.Ok();
                break;
            default:
                joined.Array(replies.Sum(reply => RespReply.Parse(reply).Items!.Count));
                Array.ForEach(replies, reply => joined.Raw(reply.AsSpan(reply.AsSpan().IndexOf((byte)'\n') + 1)));
                break;
        }

        return joined.Written.ToArray();
    }

    /// <summary>A key of a random node, or of the next non-empty one. Nodes are not weighted by key count.</summary>
    private async Task<byte[]> RandomKeyAsync(RespCommand command, CancellationToken cancellation)
    {
        var replies = await cluster.ForwardToAllAsync(command, cancellation);
        var full = Array.FindAll(replies, reply => !reply.AsSpan().StartsWith("$-1"u8) && reply[0] is not ((byte)'_' or (byte)'-'));
        return full.Length == 0 ? replies[0] : full[chance % (ulong)full.Length];
    }

    /// <summary>Scans the slots in order, each at its current owner, so a key that exists throughout is found even if
    /// its slot moves. A node continues into its next slot, so only keys of the requested run of slots are
    /// kept.</summary>
    private async Task<byte[]> ScanAsync(RespCommand command, CancellationToken cancellation)
    {
        if (!ulong.TryParse(Encoding.ASCII.GetString(command.Arguments[1].Span), NumberStyles.None, CultureInfo.InvariantCulture, out var cursor)
            || cursor >> CursorShift >= HashSlot.Count)
        {
            return "-ERR invalid cursor\r\n"u8.ToArray();
        }

        var keys = new List<ReadOnlyMemory<byte>>();
        for (var run = 0; run < MostRuns && keys.Count == 0; run++)
        {
            var first = (int)(cursor >> CursorShift);
            var (reply, map) = await cluster.ScanAsync(first, With(command, cursor), cancellation);
            var parsed = RespReply.Parse(reply);
            if (parsed.Items is not [var next, var found])
            {
                return reply;
            }

            var end = EndOfRun(map!, first);
            keys.AddRange(found.Items!.Select(key => key.Bytes!.Value).Where(key => HashSlot.Of(key.Span) is var slot && slot >= first && slot < end));
            cursor = ulong.Parse(next.Text!, CultureInfo.InvariantCulture);
            if (cursor == 0 || (int)(cursor >> CursorShift) >= end)
            {
                cursor = end == HashSlot.Count ? 0 : (ulong)end << CursorShift;
            }

            if (cursor == 0)
            {
                break;
            }
        }

        using var answer = new RespWriter();
        answer.Array(2);
        answer.Bulk(cursor.ToString(CultureInfo.InvariantCulture));
        answer.Array(keys.Count);
        keys.ForEach(key => answer.Bulk(key.Span));
        return answer.Written.ToArray();
    }

    /// <summary>The first slot after <paramref name="slot"/> that another node owns.</summary>
    private static int EndOfRun(SlotMap map, int slot)
    {
        var end = slot + 1;
        while (end < HashSlot.Count && map.IndexOf(end) == map.IndexOf(slot))
        {
            end++;
        }

        return end;
    }

    private static RespCommand With(RespCommand scan, ulong cursor)
    {
        var words = scan.Arguments.ToArray();
        words[1] = Encoding.ASCII.GetBytes(cursor.ToString(CultureInfo.InvariantCulture));
        return new RespCommand(words) { IsRepeatable = true };
    }
}
