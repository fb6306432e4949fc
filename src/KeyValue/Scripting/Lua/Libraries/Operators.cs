using System.Text;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>The operators that convert between numbers and strings, which Lua 5.4 does differently.</summary>
internal static class Operators
{
    public static void OpenStringArithmetic(LuaStack stack)
    {
        Add(stack, "__add", static (a, b) => a + b);
        Add(stack, "__sub", static (a, b) => a - b);
        Add(stack, "__mul", static (a, b) => a * b);
        Add(stack, "__div", static (a, b) => a / b);
        Add(stack, "__mod", static (a, b) => a - (Math.Floor(a / b) * b));
        Add(stack, "__pow", Math.Pow);
        Add(stack, "__unm", static (a, _) => -a);
    }

    /// <summary>
    /// A chain of <c>..</c>. The last argument has one line for each operand, with its name for errors.
    /// </summary>
    public static int Concat(LuaStack stack)
    {
        const int Short = 256;
        var count = stack.Top - 1;
        Span<byte> text = stackalloc byte[Short + LuaNumbers.MaxLength];
        var length = 0;
        for (var index = 1; index <= count; index++)
        {
            var type = stack.TypeOf(index);
            if (type == LuaType.Number && length <= Short)
            {
                length += LuaNumbers.Format(stack.ToNumber(index), text[length..]);
            }
            else if (type == LuaType.String && stack.StringAt(index) is var part && part.TryCopyTo(text[length..]))
            {
                length += part.Length;
            }
            else
            {
                return ConcatAny(stack, count);
            }
        }

        stack.PushString(text[..length]);
        return 1;
    }

    private static int ConcatAny(LuaStack stack, int count)
    {
        stack.Insert(1);
        while (stack.Top > 2)
        {
            var run = 0;
            long length = 0;
            for (; run < stack.Top - 1 && stack.IsText(-1 - run); run++)
            {
                length += stack.TypeOf(-1 - run) == LuaType.String ? stack.Length(-1 - run) : LuaNumbers.MaxLength;
            }

            if (run >= 2)
            {
                Join(stack, run, length);
            }
            else if (stack.TryGetMetafield(-2, "__concat"u8) || stack.TryGetMetafield(-1, "__concat"u8))
            {
                stack.Insert(-3);
                stack.Call(2);
            }
            else
            {
                var bad = stack.IsText(-2) ? stack.Top : stack.Top - 1;
                var names = Encoding.Latin1.GetString(stack.ToBytes(1)).Split('\n');
                var name = bad < stack.Top || stack.Top == count + 1 ? names.ElementAtOrDefault(bad - 2) : null;
                var type = $"a {stack.TypeName(bad)} value";
                throw new LuaException($"attempt to concatenate {(string.IsNullOrEmpty(name) ? type : $"{name} ({type})")}");
            }
        }

        return 1;
    }

    private static void Join(LuaStack stack, int count, long length)
    {
        stack.State.Step(length / LuaArguments.BytesPerStep);
        stack.State.Reserve(length);
        for (var index = -count; index < 0; index++)
        {
            _ = stack.ToBytes(index);
        }

        LuaNative.lua_concat(stack.Handle, count);
    }

    private static void Add(LuaStack stack, string name, Func<double, double, double> operation)
    {
        var key = Encoding.Latin1.GetBytes(name);
        stack.SetFunction(key, s =>
        {
            var isNumber = s.TryNumber(1, out var first);
            if (isNumber && s.TryNumber(2, out var second))
            {
                return s.Return(operation(first, second));
            }

            if (s.TypeOf(2) == LuaType.String || !s.TryGetMetafield(2, key))
            {
                throw new LuaException($"attempt to perform arithmetic on a {s.TypeName(isNumber ? 2 : 1)} value");
            }

            s.Insert(1);
            s.Call(2);
            return 1;
        });
    }
}
