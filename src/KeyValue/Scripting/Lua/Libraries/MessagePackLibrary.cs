namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary><c>cmsgpack</c>: MessagePack without its binary and extension types.</summary>
internal static class MessagePackLibrary
{
    /// <summary>Deeper tables are packed as nil, which also ends cycles.</summary>
    private const int MaxNesting = 16;

    public static void Open(LuaStack stack)
    {
        stack.SetFunction("pack"u8, Pack);
        stack.SetFunction("unpack"u8, static s => Unpack(s, 0, 0));
        stack.SetFunction("unpack_one"u8, static s => Unpack(s, 1, (int)s.OptionalInteger(2, 0)));
        stack.SetFunction("unpack_limit"u8, static s => Unpack(s, (int)s.CheckInteger(2), (int)s.OptionalInteger(3, 0)));
        stack.PushString("cmsgpack"u8);
        stack.SetField(-2, "_NAME"u8);
        stack.PushString("lua-cmsgpack 0.4.0"u8);
        stack.SetField(-2, "_VERSION"u8);
    }

    private static int Pack(LuaStack stack)
    {
        var count = stack.Top;
        stack.Check(count > 0, 0, "MessagePack pack needs input.");
        stack.Check(count * 2 <= LuaArguments.MaxValues, 0, "Too many arguments for MessagePack pack.");
        using var buffer = stack.State.RentBuffer();
        for (var index = 1; index <= count; index++)
        {
            stack.PushCopy(index);
            Write(stack, buffer, 0);
        }

        return buffer.Push(stack);
    }

    /// <summary>Packs and pops the value on top of the stack.</summary>
    private static void Write(LuaStack stack, LuaBuffer buffer, int level)
    {
        stack.State.Step();
        switch (stack.TypeOf(-1))
        {
            case LuaType.String:
                var text = stack.StringAt(-1);
                if (text.Length is >= 32 and <= byte.MaxValue)
                {
                    Write(buffer, 0xd9, text.Length, 1);
                }
                else
                {
                    WriteLength(buffer, text.Length, 0xa0, 32, 0xda);
                }

                buffer.Append(text);
                break;
            case LuaType.Number:
                WriteNumber(buffer, stack.ToNumber(-1));
                break;
            case LuaType.Boolean:
                buffer.Append(stack.ToBoolean(-1) ? (byte)0xc3 : (byte)0xc2);
                break;
            case LuaType.Table when level < MaxNesting:
                WriteTable(stack, buffer, level + 1);
                break;
            default:
                buffer.Append(0xc0);
                break;
        }

        stack.Pop();
    }

    private static void Write(LuaBuffer buffer, int code, long value, int size)
    {
        var bytes = buffer.Extend(1 + size);
        bytes[0] = (byte)code;
        for (var at = size; at > 0; at--, value >>= 8)
        {
            bytes[at] = (byte)value;
        }
    }

    private static void WriteLength(LuaBuffer buffer, int length, int shortCode, int shortLimit, int code16)
    {
        var (code, size) = length < shortLimit ? (shortCode | length, 0)
            : length <= ushort.MaxValue ? (code16, 2)
            : (code16 + 1, 4);
        Write(buffer, code, length, size);
    }

    private static void WriteNumber(LuaBuffer buffer, double value)
    {
        var whole = LuaNumbers.ToInteger(value);
        if (whole != value)
        {
            var isSingle = (float)value == value;
            var bits = isSingle ? BitConverter.SingleToInt32Bits((float)value) : BitConverter.DoubleToInt64Bits(value);
            Write(buffer, isSingle ? 0xca : 0xcb, bits, isSingle ? 4 : 8);
            return;
        }

        var (code, size) = whole switch
        {
            > uint.MaxValue => (0xcf, 8),
            > ushort.MaxValue => (0xce, 4),
            > byte.MaxValue => (0xcd, 2),
            > sbyte.MaxValue => (0xcc, 1),
            >= -32 => ((int)whole, 0),
            >= sbyte.MinValue => (0xd0, 1),
            >= short.MinValue => (0xd1, 2),
            >= int.MinValue => (0xd2, 4),
            _ => (0xd3, 8),
        };
        Write(buffer, code, whole, size);
    }

    private static void WriteTable(LuaStack stack, LuaBuffer buffer, int level)
    {
        Descend(stack);
        var table = stack.Top;
        _ = stack.SeeThrough(table);
        var (count, max) = JsonEncoder.MeasureArray(stack, table, countsAll: true);
        if (max == count)
        {
            WriteLength(buffer, count, 0x90, 16, 0xdc);
            for (var index = 1; index <= count; index++)
            {
                _ = stack.GetItem(table, index);
                Write(stack, buffer, level);
            }

            return;
        }

        WriteLength(buffer, count, 0x80, 16, 0xde);
        for (stack.PushNil(); stack.Next(table);)
        {
            stack.PushCopy(-2);
            Write(stack, buffer, level);
            Write(stack, buffer, level);
        }
    }

    private static void Descend(LuaStack stack)
    {
        if (!stack.TryDescend())
        {
            throw new LuaException(
                "stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)");
        }
    }

    /// <summary>With a limit or an offset, the first result is the next offset, or -1 at the end.</summary>
    private static int Unpack(LuaStack stack, int limit, int offset)
    {
        var data = stack.CheckBytes(1);
        if (offset < 0 || limit < 0 || offset > data.Length)
        {
            throw new LuaException(offset < 0 || limit < 0
                ? $"Invalid request to unpack with offset of {offset} and limit of {data.Length}."
                : $"Start offset {offset} greater than input length {data.Length}.");
        }

        stack.Top = 1;
        var wantsAll = limit == 0 && offset == 0;
        var rest = data[offset..];
        for (var count = 0; !rest.IsEmpty && (wantsAll || count < limit); count++)
        {
            Read(stack, ref rest);
        }

        if (!wantsAll)
        {
            stack.PushNumber(rest.IsEmpty ? -1 : data.Length - rest.Length);
            stack.Insert(2);
        }

        return stack.Top - 1;
    }

    private static void Read(LuaStack stack, ref ReadOnlySpan<byte> rest)
    {
        stack.State.Step();
        Descend(stack);
        var code = Take(ref rest, 1)[0];
        switch (code)
        {
            case < 0x80 or >= 0xe0:
                stack.PushNumber((sbyte)code);
                break;
            case < 0xa0:
                ReadTable(stack, ref rest, code & 15, isMap: code < 0x90);
                break;
            case < 0xc0 or 0xd9 or 0xda or 0xdb:
                var length = code < 0xc0 ? code & 31 : Integer(ref rest, 1 << (code - 0xd9));
                _ = stack.Return(Take(ref rest, length));
                break;
            case 0xc0:
                stack.PushNil();
                break;
            case 0xc2 or 0xc3:
                stack.PushBoolean(code == 0xc3);
                break;
            case 0xca:
                stack.PushNumber(BitConverter.Int32BitsToSingle((int)Integer(ref rest, 4)));
                break;
            case 0xcb:
                stack.PushNumber(BitConverter.Int64BitsToDouble(Integer(ref rest, 8)));
                break;
            case >= 0xcc and <= 0xd3:
                var size = 1 << (code & 3);
                var unused = code < 0xd0 ? 0 : 64 - (8 * size);
                stack.PushNumber(Integer(ref rest, size) << unused >> unused);
                break;
            case >= 0xdc:
                var count = Integer(ref rest, 2 << (code & 1));
                ReadTable(stack, ref rest, count, isMap: code >= 0xde);
                break;
            default:
                throw new LuaException("Bad data format in input.");
        }
    }

    private static void ReadTable(LuaStack stack, ref ReadOnlySpan<byte> rest, long count, bool isMap)
    {
        stack.NewTable();
        for (long index = 1; index <= count; index++)
        {
            Read(stack, ref rest);
            if (isMap)
            {
                Read(stack, ref rest);
                stack.Set(-3);
            }
            else
            {
                stack.SetItem(-2, index);
            }
        }
    }

    private static long Integer(ref ReadOnlySpan<byte> rest, int size)
    {
        long value = 0;
        foreach (var part in Take(ref rest, size))
        {
            value = (value << 8) | part;
        }

        return value;
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, long count)
    {
        var taken = count <= rest.Length ? rest[..(int)count] : throw new LuaException("Missing bytes in input.");
        rest = rest[(int)count..];
        return taken;
    }
}
