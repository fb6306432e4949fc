namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>
/// The functions of <c>math</c> that Lua 5.4 lacks or has changed. Random numbers are those of <c>lrand48</c>.
/// </summary>
internal sealed class MathLibrary
{
    private ulong _random = 0x1234_ABCD_330E;

    public static void Open(LuaStack stack)
    {
        var library = new MathLibrary();
        stack.SetFunction("atan"u8, static s => s.Return(Math.Atan(s.CheckNumber(1))));
        stack.SetFunction("atan2"u8, static s => s.Return(Math.Atan2(s.CheckNumber(1), s.CheckNumber(2))));
        stack.SetFunction("ceil"u8, static s => s.Return(Math.Ceiling(s.CheckNumber(1))));
        stack.SetFunction("cosh"u8, static s => s.Return(Math.Cosh(s.CheckNumber(1))));
        stack.SetFunction("floor"u8, static s => s.Return(Math.Floor(s.CheckNumber(1))));
        stack.SetFunction("fmod"u8, Remainder);
        stack.SetFunction("frexp"u8, Decompose);
        stack.SetFunction("ldexp"u8, static s => s.Return(Math.ScaleB(s.CheckNumber(1), (int)s.CheckInteger(2))));
        stack.SetFunction("log"u8, static s => s.Return(Math.Log(s.CheckNumber(1))));
        stack.SetFunction("log10"u8, static s => s.Return(Math.Log10(s.CheckNumber(1))));
        stack.SetFunction("max"u8, static s => Extreme(s, isMax: true));
        stack.SetFunction("min"u8, static s => Extreme(s, isMax: false));
        stack.SetFunction("mod"u8, Remainder);
        stack.SetFunction("modf"u8, Split);
        stack.SetFunction("pow"u8, static s => s.Return(Math.Pow(s.CheckNumber(1), s.CheckNumber(2))));
        stack.SetFunction("random"u8, library.Random);
        stack.SetFunction("randomseed"u8, library.Seed);
        stack.SetFunction("sinh"u8, static s => s.Return(Math.Sinh(s.CheckNumber(1))));
        stack.SetFunction("tanh"u8, static s => s.Return(Math.Tanh(s.CheckNumber(1))));
    }

    private static int Remainder(LuaStack stack) => stack.Return(stack.CheckNumber(1) % stack.CheckNumber(2));

    private static int Extreme(LuaStack stack, bool isMax)
    {
        var best = stack.CheckNumber(1);
        for (int index = 2, count = stack.Top; index <= count; index++)
        {
            var value = stack.CheckNumber(index);
            best = (isMax ? value > best : value < best) ? value : best;
        }

        return stack.Return(best);
    }

    private static int Split(LuaStack stack)
    {
        var value = stack.CheckNumber(1);
        var whole = Math.Truncate(value);
        return stack.Return(whole) + stack.Return(Math.CopySign(double.IsInfinity(value) ? 0 : value - whole, value));
    }

    private static int Decompose(LuaStack stack)
    {
        var value = stack.CheckNumber(1);
        var exponent = value == 0 || !double.IsFinite(value) ? 0 : Math.ILogB(value) + 1;
        return stack.Return(Math.ScaleB(value, -exponent)) + stack.Return(exponent);
    }

    private int Seed(LuaStack stack)
    {
        _random = ((ulong)(uint)stack.CheckInteger(1) << 16) | 0x330E;
        return 0;
    }

    private int Random(LuaStack stack)
    {
        _random = ((_random * 0x5_DEEC_E66D) + 0xB) & 0xFFFF_FFFF_FFFF;
        var fraction = (double)((_random >> 17) % int.MaxValue) / int.MaxValue;
        var count = stack.Top;
        if (count is not (1 or 2))
        {
            return count == 0 ? stack.Return(fraction) : throw new LuaException("wrong number of arguments");
        }

        var low = count == 1 ? 1 : (int)stack.CheckInteger(1);
        var high = (int)stack.CheckInteger(count);
        stack.Check(low <= high, count, "interval is empty");
        return stack.Return(Math.Floor(fraction * ((double)high - low + 1)) + low);
    }
}
