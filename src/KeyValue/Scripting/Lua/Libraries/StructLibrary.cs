namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary><c>struct</c>: packs values into C structures, with the sizes of 64-bit Linux.</summary>
internal static class StructLibrary
{
    public static void Open(LuaStack stack)
    {
        stack.SetFunction("pack"u8, Pack);
        stack.SetFunction("size"u8, Size);
        stack.SetFunction("unpack"u8, Unpack);
    }

    private static int Pack(LuaStack stack)
    {
        var format = new Format(stack);
        using var buffer = stack.State.RentBuffer();
        stack.PushNil();
        for (var argument = 2; format.MoveNext();)
        {
            buffer.Append(0, format.Padding(buffer.Length));
            if (format.Option == 'x')
            {
                buffer.Append(0);
            }
            else if (format.Option is 'c' or 's')
            {
                var text = stack.CheckBytes(argument++);
                stack.Check(text.Length >= format.Size, argument, "string too short");
                buffer.Append(format.Size == 0 ? text : text[..format.Size]);
                buffer.Append(0, format.Option == 's' ? 1 : 0);
            }
            else
            {
                Write(stack.CheckNumber(argument++), format, buffer.Extend(format.Size));
            }
        }

        return buffer.Push(stack);
    }

    private static void Write(double value, in Format format, Span<byte> bytes)
    {
        var bits = format.Option switch
        {
            'f' => BitConverter.SingleToUInt32Bits((float)value),
            'd' => BitConverter.DoubleToUInt64Bits(value),
            _ => LuaNumbers.ToUnsigned(value),
        };
        for (var at = 0; at < bytes.Length; at++, bits >>= 8)
        {
            bytes[format.IsBigEndian ? bytes.Length - 1 - at : at] = (byte)bits;
        }
    }

    private static double Read(in Format format, ReadOnlySpan<byte> bytes)
    {
        ulong bits = 0;
        for (var at = 0; at < bytes.Length; at++)
        {
            bits = (bits << 8) | bytes[format.IsBigEndian ? at : bytes.Length - 1 - at];
        }

        var unused = 64 - (8 * Math.Min(bytes.Length, 8));
        return format.Option switch
        {
            'f' => BitConverter.UInt32BitsToSingle((uint)bits),
            'd' => BitConverter.UInt64BitsToDouble(bits),
            >= 'a' => (double)((long)(bits << unused) >> unused),
            _ => (double)bits,
        };
    }

    private static int Unpack(LuaStack stack)
    {
        var format = new Format(stack);
        var data = stack.CheckBytes(2);
        var offset = stack.OptionalInteger(3, 1);
        stack.Check(offset != 0, 3, "offset must be 1 or greater");
        var at = offset is > 0 and <= int.MaxValue ? offset - 1 : int.MaxValue;
        var first = stack.Top;
        while (format.MoveNext())
        {
            at += format.Padding(at);
            var size = format is { Option: 'c', Size: 0 } ? TakeSize(stack, first) : format.Size;
            stack.Check(size >= 0 && size <= data.Length - at, 2, "data string too short");
            if (!stack.TryDescend())
            {
                throw new LuaException("stack overflow (too many results)");
            }

            var rest = data[(int)at..];
            if (format.Option == 's')
            {
                size = rest.IndexOf((byte)0) + 1;
                _ = size > 0 ? stack.Return(rest[..(int)(size - 1)]) : throw new LuaException("unfinished string in data");
            }
            else if (format.Option != 'x')
            {
                _ = format.Option == 'c' ? stack.Return(rest[..(int)size]) : stack.Return(Read(format, rest[..(int)size]));
            }

            at += size;
        }

        stack.PushNumber(at + 1);
        return stack.Top - first;
    }

    private static long TakeSize(LuaStack stack, int first)
    {
        if (stack.Top == first || !stack.TryNumber(-1, out var size))
        {
            throw new LuaException("format 'c0' needs a previous size");
        }

        stack.Pop();
        return LuaNumbers.ToInteger(size);
    }

    private static int Size(LuaStack stack)
    {
        var format = new Format(stack);
        long total = 0;
        while (format.MoveNext())
        {
            stack.Check(format.Option != 's', 1, "option 's' has no fixed size");
            stack.Check(format is not { Option: 'c', Size: 0 }, 1, "option 'c0' has no fixed size");
            total += (long)format.Padding(total) + format.Size;
        }

        return stack.Return(total);
    }

    /// <summary>Walks over the fields of the format in argument 1.</summary>
    private ref struct Format(LuaStack stack)
    {
        private const int MaxIntegerSize = 32;

        private ReadOnlySpan<byte> _rest = LuaNumbers.BeforeZero(stack.CheckBytes(1));
        private int _alignment = 1;

        public char Option { get; private set; }

        public int Size { get; private set; }

        public bool IsBigEndian { get; private set; }

        public readonly int Padding(long offset) =>
            Size == 0 || Option == 'c' ? 0 : (int)((Math.Min(Size, _alignment) - (offset & Mask)) & Mask);

        private readonly int Mask => Math.Min(Size, _alignment) - 1;

        public bool MoveNext()
        {
            while (!_rest.IsEmpty)
            {
                stack.State.Step();
                Option = (char)_rest[0];
                _rest = _rest[1..];
                if (Option is '<' or '>')
                {
                    IsBigEndian = Option == '>';
                }
                else if (Option == '!')
                {
                    _alignment = Number(8);
                    if (!int.IsPow2(_alignment))
                    {
                        throw new LuaException($"alignment {_alignment} is not a power of 2");
                    }
                }
                else if (Option != ' ')
                {
                    Size = ReadSize();
                    return true;
                }
            }

            return false;
        }

        private int ReadSize() => Option switch
        {
            's' => 0,
            'b' or 'B' or 'x' => 1,
            'h' or 'H' => 2,
            'f' => 4,
            'l' or 'L' or 'T' or 'd' => 8,
            'c' => Number(1),
            'i' or 'I' => Number(4) is var size && size <= MaxIntegerSize
                ? size
                : throw new LuaException($"integral size {size} is larger than limit of {MaxIntegerSize}"),
            _ => throw stack.BadArgument(1, $"invalid format option '{Option}'"),
        };

        private int Number(int absent)
        {
            long value = -1;
            for (; !_rest.IsEmpty && char.IsAsciiDigit((char)_rest[0]); _rest = _rest[1..])
            {
                value = (Math.Max(value, 0) * 10) + (_rest[0] - '0');
                if (value > int.MaxValue)
                {
                    throw new LuaException("integral size overflow");
                }
            }

            return value < 0 ? absent : (int)value;
        }
    }
}
