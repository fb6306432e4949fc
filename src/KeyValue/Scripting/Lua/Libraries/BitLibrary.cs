using System.Buffers.Binary;
using System.Globalization;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary><c>bit</c>, as LuaBitOp defines it: operations on signed 32-bit numbers.</summary>
internal static class BitLibrary
{
    public static void Open(LuaStack stack)
    {
        stack.SetFunction("tobit"u8, static s => s.Return(Bits(s, 1)));
        stack.SetFunction("bnot"u8, static s => s.Return(~Bits(s, 1)));
        stack.SetFunction("band"u8, static s => Fold(s, static (a, b) => a & b));
        stack.SetFunction("bor"u8, static s => Fold(s, static (a, b) => a | b));
        stack.SetFunction("bxor"u8, static s => Fold(s, static (a, b) => a ^ b));
        stack.SetFunction("lshift"u8, static s => s.Return(Bits(s, 1) << Bits(s, 2)));
        stack.SetFunction("rshift"u8, static s => s.Return(Bits(s, 1) >>> Bits(s, 2)));
        stack.SetFunction("arshift"u8, static s => s.Return(Bits(s, 1) >> Bits(s, 2)));
        stack.SetFunction("rol"u8, static s => s.Return(int.RotateLeft(Bits(s, 1), Bits(s, 2))));
        stack.SetFunction("ror"u8, static s => s.Return(int.RotateRight(Bits(s, 1), Bits(s, 2))));
        stack.SetFunction("bswap"u8, static s => s.Return(BinaryPrimitives.ReverseEndianness(Bits(s, 1))));
        stack.SetFunction("tohex"u8, ToHex);
    }

    /// <summary>Adding 2^52 + 2^51 rounds to an integer and leaves it in the low bits.</summary>
    private static int Bits(LuaStack stack, int index) =>
        (int)BitConverter.DoubleToInt64Bits(stack.CheckNumber(index) + 6755399441055744.0);

    private static int Fold(LuaStack stack, Func<int, int, int> operation)
    {
        var result = Bits(stack, 1);
        for (var index = stack.Top; index > 1; index--)
        {
            result = operation(result, Bits(stack, index));
        }

        return stack.Return(result);
    }

    private static int ToHex(LuaStack stack)
    {
        var value = Bits(stack, 1);
        long digits = stack.TypeOf(2) == LuaType.None ? 8 : Bits(stack, 2);
        Span<byte> text = stackalloc byte[8];
        _ = value.TryFormat(text, out _, digits < 0 ? "X8" : "x8", CultureInfo.InvariantCulture);
        return stack.Return(text[^(int)Math.Min(Math.Abs(digits), 8)..]);
    }
}
