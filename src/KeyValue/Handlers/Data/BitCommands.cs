using System.Buffers.Binary;
using System.Numerics;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>SETBIT, GETBIT, BITCOUNT, BITPOS: a string as an array of bits, the highest bit of a byte first.</summary>
internal static class BitCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("setbit", SetBit),
        new("getbit", GetBit),
        new("bitcount", BitCount),
        new("bitpos", BitPos),
        new("bitop", BitOperation.BitOp),
        new("bitfield", BitfieldCommands.Bitfield),
        new("bitfield_ro", BitfieldCommands.BitfieldReadOnly),
    ];

    /// <summary>Parses a bit offset or replies with an error. If <c>unit</c> is set, #n means n × unit bits.</summary>
    public static bool TryOffset(CommandContext context, int index, int unit, out long offset)
    {
        var text = context[index];
        var counted = unit > 0 && !text.IsEmpty && text[0] == '#';
        if (IntegerText.TryParse(counted ? text[1..] : text, out offset))
        {
            offset = counted ? unchecked(offset * unit) : offset;
            if (offset >= 0 && offset >> 3 < StringWrites.MaxLengthIn(context))
            {
                return true;
            }
        }

        context.Reply.Error("ERR bit offset is not an integer or out of range"u8);
        return false;
    }

    private static void SetBit(CommandContext context)
    {
        if (!TryOffset(context, 2, 0, out var offset))
        {
            return;
        }

        if (!IntegerText.TryParse(context[3], out var bit) || bit is not (0 or 1))
        {
            context.Reply.Error("ERR bit is not an integer or out of range"u8);
            return;
        }

        var entry = context.Find();
        if (!context.IsStringOrNone(entry))
        {
            return;
        }

        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        var text = entry.Exists ? entry.Text(digits) : default;
        var at = (int)(offset >> 3);
        var mask = 0x80 >> (int)(offset & 7);
        var before = at < text.Length ? text[at] : 0;
        var after = bit == 1 ? before | mask : before & ~mask;
        if (at >= text.Length || after != before)
        {
            context.Table().WriteRange(context[1], at, [(byte)after], context.NowMs);
            context.Notify(KeyEvents.String, "setbit"u8, context[1]);
        }
        else
        {
            context.Table().MakeRaw(context[1], context.NowMs);
        }

        context.Reply.Integer((before & mask) == 0 ? 0 : 1);
    }

    private static void GetBit(CommandContext context)
    {
        if (!TryOffset(context, 2, 0, out var offset))
        {
            return;
        }

        var entry = context.Read();
        if (!context.IsStringOrNone(entry))
        {
            return;
        }

        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        var text = entry.Exists ? entry.Text(digits) : default;
        var at = (int)(offset >> 3);
        context.Reply.Integer(at < text.Length ? (text[at] >> (int)(7 - (offset & 7))) & 1 : 0);
    }

    private static void BitCount(CommandContext context)
    {
        if (!TryRange(context, 2, out var first, out var last, out var inBits))
        {
            return;
        }

        var entry = context.Read();
        if (context.IsStringOrNone(entry))
        {
            Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
            var text = entry.Exists ? entry.Text(digits) : default;
            var isBackwards = first < 0 && last < 0 && first > last;
            context.Reply.Integer(isBackwards ? 0 : Ones(text, BitRange.Of(first, last, text.Length, inBits)));
        }
    }

    private static void BitPos(CommandContext context)
    {
        if (!context.TryInteger(2, out var bit))
        {
            return;
        }

        if (bit is not (0 or 1))
        {
            context.Reply.Error("ERR The bit argument must be 1 or 0."u8);
            return;
        }

        if (!TryRange(context, 3, out var first, out var last, out var inBits))
        {
            return;
        }

        var entry = context.Read();
        if (!entry.Exists)
        {
            // An absent key is an infinite run of zeros.
            context.Reply.Integer(bit == 1 ? -1 : 0);
            return;
        }

        if (!context.IsStringOrNone(entry))
        {
            return;
        }

        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        var text = entry.Text(digits);
        var range = BitRange.Of(first, last, text.Length, inBits);
        var found = range.IsEmpty ? -1 : First(text, range, bit == 1);
        var endless = bit == 0 && context.Count < 5 && !range.IsEmpty;
        context.Reply.Integer(found < 0 && endless ? text.Length * 8L : found);
    }

    /// <summary>Parses <c>[start [end [BYTE|BIT]]]</c>, or replies with an error.</summary>
    private static bool TryRange(CommandContext context, int index, out long first, out long last, out bool inBits)
    {
        (first, last, inBits) = (0, -1, false);
        if (context.Count > index + 3)
        {
            context.SyntaxError();
            return false;
        }

        return (context.Count <= index || context.TryInteger(index, out first)) && TryUnit(context, index + 2, out inBits)
            && (context.Count <= index + 1 || context.TryInteger(index + 1, out last));
    }

    private static bool TryUnit(CommandContext context, int index, out bool inBits)
    {
        inBits = context.Count > index && context.Is(index, "BIT"u8);
        if (inBits || context.Count <= index || context.Is(index, "BYTE"u8))
        {
            return true;
        }

        context.SyntaxError();
        return false;
    }

    private static long Ones(ReadOnlySpan<byte> bytes, BitRange range)
    {
        if (range.IsEmpty)
        {
            return 0;
        }

        var (first, last) = ((int)(range.First >> 3), (int)((range.End - 1) >> 3));
        var before = bytes[first] & ~(0xFF >> (int)(range.First & 7));
        var behind = bytes[last] & ((1 << (int)(-range.End & 7)) - 1);
        return Ones(bytes[first..(last + 1)]) - BitOperations.PopCount((uint)before) - BitOperations.PopCount((uint)behind);
    }

    private static long Ones(ReadOnlySpan<byte> bytes)
    {
        var count = 0L;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            count += BitOperations.PopCount(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (var rest in bytes)
        {
            count += BitOperations.PopCount((uint)rest);
        }

        return count;
    }

    /// <summary>Position of the first matching bit in the range; -1 if none.</summary>
    private static long First(ReadOnlySpan<byte> bytes, BitRange range, bool one)
    {
        var dull = one ? (byte)0 : (byte)0xFF;
        for (var at = range.First; at < range.End;)
        {
            // Map matching bits to 1, and bits before the range to 0.
            var bits = (uint)(bytes[(int)(at >> 3)] ^ dull) & (0xFFu >> (int)(at & 7));
            if (bits != 0)
            {
                at = (at & ~7L) + BitOperations.LeadingZeroCount(bits) - 24;
                return at < range.End ? at : -1;
            }

            var next = (int)(at >> 3) + 1;
            var skipped = next < bytes.Length ? bytes[next..].IndexOfAnyExcept(dull) : -1;
            at = skipped < 0 ? range.End : (next + skipped) * 8L;
        }

        return -1;
    }
}
