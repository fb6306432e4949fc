using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>The options before the keys of XREAD and XREADGROUP.</summary>
internal sealed class ReadOptions
{
    /// <summary>Maximum entries per stream.</summary>
    public long Count { get; private set; } = long.MaxValue;

    /// <summary>Null without BLOCK.</summary>
    public TimeSpan? Timeout { get; private set; }

    /// <summary>Null for XREAD.</summary>
    public byte[]? Group { get; private set; }

    public byte[] Consumer { get; private set; } = [];

    public bool NoAck { get; private set; }

    public int FirstKey { get; private set; }

    /// <summary>Parses the options; null with the error written.</summary>
    public static ReadOptions? Read(CommandContext context, bool inGroup)
    {
        var options = new ReadOptions();
        for (var at = 1; at < context.Count && options.FirstKey == 0; at++)
        {
            if (!options.TryRead(context, ref at, inGroup))
            {
                return null;
            }
        }

        if (options.FirstKey == 0)
        {
            context.SyntaxError();
        }
        else if ((context.Count - options.FirstKey) % 2 != 0)
        {
            context.Reply.Error($"ERR Unbalanced '{context.Command.Name}' list of streams: "
                + $"for each stream key an ID or '{(inGroup ? '>' : '$')}' must be specified.");
        }
        else if (inGroup && options.Group is null)
        {
            context.Reply.Error("ERR Missing GROUP option for XREADGROUP"u8);
        }
        else
        {
            return options;
        }

        return null;
    }

    private bool TryRead(CommandContext context, ref int at, bool inGroup)
    {
        var left = context.Count - at - 1;
        if (left > 0 && context.Is(at, "BLOCK"u8))
        {
            var isValid = BlockingTimeout.TryReadMilliseconds(context, ++at, out var timeout);
            Timeout = timeout;
            return isValid;
        }

        if (left > 0 && context.Is(at, "COUNT"u8))
        {
            var isValid = context.TryInteger(++at, out var count);
            Count = count > 0 ? count : long.MaxValue;
            return isValid;
        }

        if (left > 0 && context.Is(at, "STREAMS"u8))
        {
            FirstKey = at + 1;
            return true;
        }

        if (left > 1 && context.Is(at, "GROUP"u8))
        {
            (Group, Consumer) = (context[++at].ToArray(), context[++at].ToArray());
            return inGroup || context.Fail(
                "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead."u8);
        }

        if (context.Is(at, "NOACK"u8))
        {
            NoAck = true;
            return inGroup || context.Fail(
                "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead."u8);
        }

        return context.Fail(StreamErrors.Syntax);
    }
}
