namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary><c>string</c>, in the C locale.</summary>
internal static class StringLibrary
{
    public static void Open(LuaStack stack)
    {
        stack.SetFunction("byte"u8, Bytes);
        stack.SetFunction("char"u8, Characters);
        stack.SetFunction("format"u8, StringFormat.Format);
        stack.SetFunction("len"u8, static s => s.Return(s.CheckBytes(1).Length));
        stack.SetFunction("lower"u8, static s => ChangeCase(s, 'A'));
        stack.SetFunction("rep"u8, Repeat);
        stack.SetFunction("reverse"u8, Reverse);
        stack.SetFunction("sub"u8, static s => s.Return(Slice(s.CheckBytes(1), s.CheckInteger(2), s.OptionalInteger(3, -1))));
        stack.SetFunction("upper"u8, static s => ChangeCase(s, 'a'));
        StringSearch.Open(stack);
    }

    /// <summary>
    /// Counts a negative position from the end. The result is from 1, or 0 if it is before the start.
    /// </summary>
    public static long Position(long position, int length) => Math.Max(position < 0 ? position + length + 1 : position, 0);

    private static ReadOnlySpan<byte> Slice(ReadOnlySpan<byte> text, long first, long last)
    {
        first = Math.Max(Position(first, text.Length), 1);
        last = Math.Min(Position(last, text.Length), text.Length);
        return first <= last ? text[(int)(first - 1)..(int)last] : [];
    }

    private static int Bytes(LuaStack stack)
    {
        var text = stack.CheckBytes(1);
        var first = Position(stack.OptionalInteger(2, 1), text.Length);
        text = Slice(text, first, stack.OptionalInteger(3, first));
        if (text.Length > LuaArguments.MaxValues - stack.Top || !stack.TryGrow(text.Length))
        {
            throw new LuaException("stack overflow (string slice too long)");
        }

        stack.State.Step(text.Length);
        foreach (var value in text)
        {
            stack.PushNumber(value);
        }

        return text.Length;
    }

    private static int Characters(LuaStack stack)
    {
        using var buffer = stack.State.RentBuffer();
        for (int index = 1, count = stack.Top; index <= count; index++)
        {
            var code = stack.CheckInteger(index);
            stack.Check(code is >= 0 and <= byte.MaxValue, index, "invalid value");
            buffer.Append((byte)code);
        }

        return buffer.Push(stack);
    }

    private static int ChangeCase(LuaStack stack, char firstLetter)
    {
        var text = stack.CheckBytes(1);
        using var buffer = stack.State.RentBuffer();
        var changed = buffer.Extend(text.Length);
        for (var at = 0; at < text.Length; at++)
        {
            changed[at] = (uint)(text[at] - firstLetter) < 26 ? (byte)(text[at] ^ 32) : text[at];
        }

        return buffer.Push(stack);
    }

    private static int Reverse(LuaStack stack)
    {
        var text = stack.CheckBytes(1);
        using var buffer = stack.State.RentBuffer();
        var reversed = buffer.Extend(text.Length);
        text.CopyTo(reversed);
        reversed.Reverse();
        return buffer.Push(stack);
    }

    private static int Repeat(LuaStack stack)
    {
        var text = stack.CheckBytes(1);
        var length = text.Length * Math.Clamp(stack.CheckInteger(2), 0, uint.MaxValue);
        using var buffer = stack.State.RentBuffer();
        var all = buffer.Extend(length);
        if (length > 0)
        {
            text.CopyTo(all);
        }

        for (long done = text.Length; done < length; done *= 2)
        {
            all[..(int)Math.Min(done, length - done)].CopyTo(all[(int)done..]);
        }

        return buffer.Push(stack);
    }
}
