using System.Globalization;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>
/// <c>string.format</c>. Numbers other than a plain <c>%d</c> go to the native function, and so to C's.
/// </summary>
internal static class StringFormat
{
    private static ReadOnlySpan<byte> Flags => "-+ #0"u8;

    public static int Format(LuaStack stack)
    {
        var format = stack.CheckBytes(1);
        var (argument, count) = (1, stack.Top);
        using var buffer = stack.State.RentBuffer();
        for (int next; (next = format.IndexOf((byte)'%')) >= 0;)
        {
            stack.State.Step();
            buffer.Append(format[..next]);
            format = format[(next + 1)..];
            if (format is [(byte)'%', ..])
            {
                buffer.Append((byte)'%');
                format = format[1..];
                continue;
            }

            stack.Check(++argument <= count, argument, "no value");
            var item = Parse(format);
            Append(stack, argument, item, buffer);
            format = format[(item.Flags.Length + item.Sizes.Length + 1)..];
        }

        buffer.Append(format);
        return buffer.Push(stack);
    }

    private static Item Parse(ReadOnlySpan<byte> format)
    {
        var flags = format.IndexOfAnyExcept(Flags) is >= 0 and var other ? other : format.Length;
        if (flags > Flags.Length)
        {
            throw new LuaException("invalid format (repeated flags)");
        }

        var at = flags;
        var width = TwoDigits(format, ref at);
        var precision = -1;
        if (format[at..] is [(byte)'.', ..])
        {
            at++;
            precision = TwoDigits(format, ref at);
        }

        var conversion = at < format.Length ? (char)format[at] : '\0';
        return char.IsAsciiDigit(conversion)
            ? throw new LuaException("invalid format (width or precision too long)")
            : new Item
            {
                Flags = format[..flags],
                Sizes = format[flags..at],
                Width = width,
                Precision = precision,
                Conversion = conversion,
            };
    }

    private static int TwoDigits(ReadOnlySpan<byte> format, ref int at)
    {
        var value = 0;
        for (var end = Math.Min(at + 2, format.Length); at < end && char.IsAsciiDigit((char)format[at]); at++)
        {
            value = (value * 10) + (format[at] - '0');
        }

        return value;
    }

    private static void Append(LuaStack stack, int argument, Item item, LuaBuffer buffer)
    {
        switch (item.Conversion)
        {
            case 'd' or 'i' when item.Flags.IsEmpty && item.Sizes.IsEmpty:
                Span<byte> digits = stackalloc byte[20];
                _ = stack.CheckInteger(argument).TryFormat(digits, out var length, default, CultureInfo.InvariantCulture);
                buffer.Append(digits[..length]);
                break;
            case 'd' or 'i':
                LuaNative.lua_pushinteger(stack.Handle, stack.CheckInteger(argument));
                AppendNative(stack, item, "-+ 0"u8, buffer);
                break;
            case 'o' or 'u' or 'x' or 'X':
                LuaNative.lua_pushinteger(stack.Handle, (long)LuaNumbers.ToUnsigned(stack.CheckNumber(argument)));
                AppendNative(stack, item, item.Conversion == 'u' ? "-0"u8 : "-#0"u8, buffer);
                break;
            case 'e' or 'E' or 'f' or 'g' or 'G':
                stack.PushNumber(stack.CheckNumber(argument));
                AppendNative(stack, item, Flags, buffer);
                break;
            case 'c':
                var code = stack.CheckInteger(argument) is var whole && whole == (int)whole ? (byte)whole : (byte)0;
                var width = code != 0 ? item.Width : item.Flags.Contains((byte)'-') ? 0 : item.Width - 1;
                AppendPadded(code == 0 ? [] : [code], item with { Width = width }, buffer);
                break;
            case 's':
                var text = stack.CheckBytes(argument);
                text = item.Precision >= 0 ? text[..Math.Min(text.Length, item.Precision)] : text;
                AppendPadded(text.Length < 100 ? LuaNumbers.BeforeZero(text) : text, item, buffer);
                break;
            case 'q':
                AppendQuoted(stack.CheckBytes(argument), buffer);
                break;
            default:
                throw new LuaException($"invalid option '%{item.Conversion.ToString().Trim('\0')}' to 'format'");
        }
    }

    /// <summary>Formats and pops the number on top of the stack. Lua 5.4 refuses the flags that C ignores.</summary>
    private static void AppendNative(LuaStack stack, Item item, ReadOnlySpan<byte> allowed, LuaBuffer buffer)
    {
        Span<byte> format = stackalloc byte[16];
        var length = 0;
        format[length++] = (byte)'%';
        foreach (var flag in allowed)
        {
            format[length] = flag;
            length += item.Flags.Contains(flag) ? 1 : 0;
        }

        item.Sizes.CopyTo(format[length..]);
        length += item.Sizes.Length;
        format[length++] = (byte)item.Conversion;
        stack.PushString(format[..length]);
        stack.Insert(-2);
        stack.Call("format"u8, 2);
        buffer.Append(stack.ToBytes(-1));
        stack.Pop();
    }

    private static void AppendPadded(scoped ReadOnlySpan<byte> text, Item item, LuaBuffer buffer)
    {
        var isLeft = item.Flags.Contains((byte)'-');
        buffer.Append((byte)' ', isLeft ? 0 : item.Width - text.Length);
        buffer.Append(text);
        buffer.Append((byte)' ', isLeft ? item.Width - text.Length : 0);
    }

    private static void AppendQuoted(ReadOnlySpan<byte> text, LuaBuffer buffer)
    {
        buffer.Append((byte)'"');
        foreach (var symbol in text)
        {
            buffer.Append((char)symbol switch
            {
                '"' or '\\' or '\n' => [(byte)'\\', symbol],
                '\r' => "\\r"u8,
                '\0' => "\\000"u8,
                _ => [symbol],
            });
        }

        buffer.Append((byte)'"');
    }

    private readonly ref struct Item
    {
        public ReadOnlySpan<byte> Flags { get; init; }

        /// <summary>The width and precision as they were written.</summary>
        public ReadOnlySpan<byte> Sizes { get; init; }

        public int Width { get; init; }

        public int Precision { get; init; }

        public char Conversion { get; init; }
    }
}
