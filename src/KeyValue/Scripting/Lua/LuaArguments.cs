using System.Runtime.CompilerServices;
using System.Text;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>
/// For host functions: Lua 5.1's argument checks, results and nested calls. All throw <see cref="LuaException"/>.
/// </summary>
internal static class LuaArguments
{
    /// <summary>Lua 5.1's limit on the values that a C function holds.</summary>
    public const int MaxValues = 8000;

    /// <summary>How many bytes are copied in about the time of one instruction.</summary>
    public const int BytesPerStep = 32;

    public static string TypeName(this LuaStack stack, int index) => stack.TypeOf(index) switch
    {
        LuaType.None => "no value",
        LuaType.Nil => "nil",
        LuaType.Boolean => "boolean",
        LuaType.Number => "number",
        LuaType.String => "string",
        LuaType.Table => "table",
        LuaType.Function => "function",
        LuaType.Thread => "thread",
        _ => "userdata",
    };

    public static bool IsAbsent(this LuaStack stack, int index) => stack.TypeOf(index) <= LuaType.Nil;

    /// <summary>Whether it is a string, or a number, which converts to one.</summary>
    public static bool IsText(this LuaStack stack, int index) => stack.TypeOf(index) is LuaType.String or LuaType.Number;

    public static LuaException BadArgument(this LuaStack stack, int index, string problem)
    {
        var (name, isMethod) = LuaFrames.Callee(stack);
        return new LuaException(isMethod && index == 1
            ? $"calling '{name}' on bad self ({problem})"
            : $"bad argument #{(isMethod ? index - 1 : index)} to '{name}' ({problem})");
    }

    public static LuaException BadType(this LuaStack stack, int index, string expected) =>
        stack.BadArgument(index, $"{expected} expected, got {stack.TypeName(index)}");

    public static void Check(this LuaStack stack, bool condition, int index, string problem)
    {
        if (!condition)
        {
            throw stack.BadArgument(index, problem);
        }
    }

    public static void CheckAny(this LuaStack stack, int index) =>
        stack.Check(stack.TypeOf(index) != LuaType.None, index, "value expected");

    public static void CheckType(this LuaStack stack, int index, LuaType type)
    {
        if (stack.TypeOf(index) != type)
        {
            throw stack.BadType(index, type.ToString().ToLowerInvariant());
        }
    }

    public static double CheckNumber(this LuaStack stack, int index) =>
        stack.TryNumber(index, out var value) ? value : throw stack.BadType(index, "number");

    public static long CheckInteger(this LuaStack stack, int index) => LuaNumbers.ToInteger(stack.CheckNumber(index));

    public static long OptionalInteger(this LuaStack stack, int index, long absent) =>
        stack.IsAbsent(index) ? absent : stack.CheckInteger(index);

    public static ReadOnlySpan<byte> CheckBytes(this LuaStack stack, int index) =>
        stack.IsText(index) ? stack.ToBytes(index) : throw stack.BadType(index, "string");

    /// <summary>The position of a string argument among the options.</summary>
    public static int CheckOption(this LuaStack stack, int index, params ReadOnlySpan<string> options)
    {
        var bytes = stack.CheckBytes(index);
        var name = Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, 100)]);
        return options.IndexOf(name) is >= 0 and var found
            ? found
            : throw stack.BadArgument(index, $"invalid option '{name}'");
    }

    /// <summary>Whether a recursive function may go one level deeper, on both Lua's stack and the thread's.</summary>
    public static bool TryDescend(this LuaStack stack) =>
        stack.Top < MaxValues && stack.TryGrow(8) && RuntimeHelpers.TryEnsureSufficientExecutionStack();

    public static int Return(this LuaStack stack, double value)
    {
        stack.PushNumber(value);
        return 1;
    }

    public static int Return(this LuaStack stack, scoped ReadOnlySpan<byte> value)
    {
        stack.State.Step(value.Length / BytesPerStep);
        stack.State.Reserve(value.Length);
        stack.PushString(value);
        return 1;
    }

    public static int ReturnNil(this LuaStack stack)
    {
        stack.PushNil();
        return 1;
    }

    /// <summary>Calls the function below the arguments. Its error becomes that of the running host function.</summary>
    public static void Call(this LuaStack stack, int arguments, int results = 1)
    {
        if (!stack.State.TryCall(stack, arguments, results))
        {
            throw LuaException.OnStack();
        }
    }

    /// <summary>Calls a function of the prelude with the arguments on top of the stack.</summary>
    public static void Call(this LuaStack stack, ReadOnlySpan<byte> function, int arguments, int results = 1)
    {
        stack.State.PushPrelude(stack, function);
        stack.Insert(-1 - arguments);
        stack.Call(arguments, results);
    }

    /// <summary>Pushes a field of the value's metatable, or nothing if there is none.</summary>
    public static bool TryGetMetafield(this LuaStack stack, int index, ReadOnlySpan<byte> name)
    {
        if (LuaNative.lua_getmetatable(stack.Handle, index) == 0)
        {
            return false;
        }

        if (stack.GetField(-1, name) == LuaType.Nil)
        {
            stack.Pop(2);
            return false;
        }

        stack.Remove(-2);
        return true;
    }

    public static bool HasMetatable(this LuaStack stack, int index)
    {
        var found = LuaNative.lua_getmetatable(stack.Handle, index);
        stack.Pop(found);
        return found != 0;
    }

    /// <summary>
    /// If the table is a read-only view, replaces it by its contents, which must not reach the script.
    /// </summary>
    public static bool SeeThrough(this LuaStack stack, int index)
    {
        if (!stack.HasMetatable(index))
        {
            return false;
        }

        index = stack.Absolute(index);
        stack.State.PushPrelude(stack, "views"u8);
        stack.PushCopy(index);
        var isView = stack.Get(-2) == LuaType.Table;
        if (isView)
        {
            LuaNative.lua_copy(stack.Handle, -1, index);
        }

        stack.Pop(2);
        return isView;
    }

    public static void CheckWritableTable(this LuaStack stack, int index)
    {
        stack.CheckType(index, LuaType.Table);
        if (stack.SeeThrough(index))
        {
            throw new LuaException("Attempt to modify a readonly table") { HasPosition = false };
        }
    }
}
