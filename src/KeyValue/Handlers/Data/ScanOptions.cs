using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Cursor and options of SCAN, HSCAN, SSCAN and ZSCAN.</summary>
internal ref struct ScanOptions
{
    private const int DefaultCount = 10;

    private static readonly EntryType[] Types = Enum.GetValues<EntryType>();

    public int Count { get; private set; }

    /// <summary>Empty with <see cref="HasPattern"/> false: everything matches.</summary>
    public ReadOnlySpan<byte> Pattern { get; private set; }

    public bool HasPattern { get; private set; }

    /// <summary><see cref="EntryType.None"/> accepts every type.</summary>
    public EntryType Type { get; private set; }

    /// <summary>NOVALUES of HSCAN, or NOSCORES of ZSCAN.</summary>
    public bool NamesOnly { get; private set; }

    /// <summary>The only slot that CLUSTERSCAN is to read.</summary>
    public int? Slot { get; private set; }

    public readonly bool Accepts(ReadOnlySpan<byte> text) => !HasPattern || GlobPattern.IsMatch(Pattern, text);

    public readonly bool Accepts(EntryType type) => Type == EntryType.None || Type == type;

    public static bool TryParse(CommandContext context, int first, bool allowType, out ScanOptions options)
    {
        options = new ScanOptions { Count = DefaultCount };
        for (var i = first; i < context.Count; i += 2)
        {
            var hasValue = i + 1 < context.Count;
            if (hasValue && context.Is(i, "COUNT"u8))
            {
                if (!context.TryInteger(i + 1, out var count))
                {
                    return false;
                }

                if (count < 1)
                {
                    context.SyntaxError();
                    return false;
                }

                options.Count = (int)Math.Min(count, int.MaxValue);
            }
            else if (hasValue && context.Command.Reach == CommandReach.Slots && context.Is(i, "SLOT"u8))
            {
                if (!options.TryTakeSlot(context, i + 1))
                {
                    return false;
                }
            }
            else if (hasValue && context.Is(i, "MATCH"u8))
            {
                if (!context.AcceptsPattern(context[i + 1]))
                {
                    return false;
                }

                options.Pattern = context[i + 1];
                options.HasPattern = !options.Pattern.SequenceEqual("*"u8);
            }
            else if (hasValue && allowType && context.Is(i, "TYPE"u8))
            {
                if (!options.TryType(context, i + 1))
                {
                    return false;
                }
            }
            else if (context.Is(i, "NOVALUES"u8) || context.Is(i, "NOSCORES"u8))
            {
                var (option, command) = context.Is(i, "NOVALUES"u8) ? ("NOVALUES", "HSCAN") : ("NOSCORES", "ZSCAN");
                if (!command.Equals(context.Command.Name, StringComparison.OrdinalIgnoreCase))
                {
                    context.Reply.Error($"ERR {option} option can only be used in {command}");
                    return false;
                }

                options.NamesOnly = true;
                i--;
            }
            else
            {
                context.SyntaxError();
                return false;
            }
        }

        return true;
    }

    /// <summary>Parses a cursor (leading spaces, zeros or a plus are allowed), or replies with an error.</summary>
    public static bool TryCursor(CommandContext context, int index, out ulong cursor)
    {
        const NumberStyles Styles = NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign;
        if (ulong.TryParse(context[index], Styles, CultureInfo.InvariantCulture, out cursor))
        {
            return true;
        }

        context.Reply.Error(DataErrors.Cursor);
        return false;
    }

    private bool TryTakeSlot(CommandContext context, int index)
    {
        if (Slot is not null)
        {
            context.Reply.Error("ERR SLOT option can only be specified once"u8);
            return false;
        }

        Slot = SlotArguments.Slot(context, index);
        return Slot is not null;
    }

    private bool TryType(CommandContext context, int index)
    {
        foreach (var type in Types)
        {
            if (type != EntryType.None && Ascii.EqualsIgnoreCase(context[index], KeyCommands.NameOf(type)))
            {
                Type = type;
                return true;
            }
        }

        var name = Encoding.Latin1.GetString(context[index][..Math.Min(context[index].Length, 1024)]).Split('\0')[0];
        context.Reply.Error(Encoding.Latin1.GetBytes($"ERR unknown type name '{name}'"));
        return false;
    }
}
