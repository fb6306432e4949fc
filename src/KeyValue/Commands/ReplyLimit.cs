using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Output;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>Answers an error in place of a reply that the node has no memory for.</summary>
/// <remarks>It applies to reads, and to commands with the trait <see cref="CommandTraits.Amplifies"/>. Other writes
/// return no more than they remove or are sent, and an error would lose that.</remarks>
internal static class ReplyLimit
{
    /// <summary>What one array holds, less room for the replies around it.</summary>
    private const int MostBytes = 2000 << 20;

    /// <summary>Replacing a reply of this length with the error would save nothing.</summary>
    private const int ShortBytes = 512;

    /// <summary>Runs a command's handler. The commands of a script have the script's limit instead.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Run(CommandContext context, CommandSpec spec)
    {
        if ((spec.Has(CommandFlags.ReadOnly) || spec.Has(CommandTraits.Amplifies)) && !context.IsNested)
        {
            RunLimited(context, spec);
        }
        else
        {
            spec.Handler!(context);
        }
    }

    /// <summary>The bytes beyond which a reply's buffer does not grow. Any one value fits.</summary>
    /// <remarks>A buffer takes three times its length while it doubles. The bound of the output is half of the memory
    /// that the keys leave, so that is little more than this memory.</remarks>
    public static int Of(ShardMember member)
    {
        var output = member.Group.Output.Limit;
        if (member.Settings.MemoryRoom == 0 || output >= OutputBudget.DefaultLimit)
        {
            return MostBytes;
        }

        var oneValue = Math.Min(member.Settings.Limits.MaxBulk, MostBytes) + ShortBytes;
        return (int)Math.Max(output / 4 * 3, oneValue);
    }

    /// <summary>The output's greatest length after this command. A transaction's replies count together.</summary>
    public static long EndOf(CommandContext context)
    {
        var (mark, limit) = ((long)context.Reply.Length, Of(context.Member));
        return context.Client.Running is null ? mark + limit : Math.Max(limit, mark + ShortBytes);
    }

    /// <summary>Ends a handler early whose reply will need so many more bytes.</summary>
    /// <exception cref="ReplyTooLongException">They are too many.</exception>
    public static void Require(RespWriter reply, long bytes)
    {
        if (reply.Length + bytes > reply.MaxBytes)
        {
            throw new ReplyTooLongException($"a reply of more than {reply.MaxBytes} bytes");
        }
    }

    /// <summary>Replaces what was written after <paramref name="mark"/> with the error.</summary>
    public static void Refuse(RespWriter reply, int mark, ShardMember member, bool isWrite)
    {
        reply.Truncate(mark);
        reply.Trim();
        reply.Error($"ERR reply too long: this node has room for {Of(member) >> 20} MiB per command or transaction. "
            + $"Ask for less at a time{(isWrite ? ". The command may have made changes" : "")}");
    }

    private static void RunLimited(CommandContext context, CommandSpec spec)
    {
        var reply = context.Reply;
        var (mark, outer, end) = (reply.Length, reply.MaxBytes, EndOf(context));
        if (outer <= end)
        {
            // Whoever has set the lower limit handles it.
            spec.Handler!(context);
            return;
        }

        if (context.Client.Running is { HasRefusedReply: true })
        {
            // Each further read would fill the buffer again.
            Refuse(reply, mark, context.Member, isWrite: false);
            return;
        }

        bool fits;
        reply.MaxBytes = (int)end;
        try
        {
            spec.Handler!(context);

            // A buffer can be larger than the limit. A transaction must leave that room to the replies of its writes.
            fits = reply.Length <= end || context.Client.Running is null;
        }
        catch (Exception failure) when (failure is ReplyTooLongException || IsOutOfMemory(failure, spec))
        {
            fits = false;
        }
        finally
        {
            reply.MaxBytes = outer;
        }

        if (!fits)
        {
            context.Client.Running?.HasRefusedReply = true;
            Refuse(reply, mark, context.Member, spec.Has(CommandFlags.Write));
        }
    }

    /// <summary>A read has changed nothing, so its client can go on. The store's refusal has its own error.</summary>
    private static bool IsOutOfMemory(Exception failure, CommandSpec spec) =>
        failure is OutOfMemoryException and not InsufficientMemoryException && !spec.IsReplicated;
}
