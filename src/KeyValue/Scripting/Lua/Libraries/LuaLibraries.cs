namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>
/// With the prelude's <c>seal</c>, the list of everything that a script can reach besides what the host adds.
/// </summary>
internal static class LuaLibraries
{
    public static void Open(LuaStack stack)
    {
        stack.PushKept(stack.State.Globals);
        BaseLibrary.Open(stack);
        Add(stack, "bit"u8, BitLibrary.Open);
        Add(stack, "cjson"u8, JsonLibrary.Open);
        Add(stack, "cmsgpack"u8, MessagePackLibrary.Open);
        Add(stack, "coroutine"u8, OpenCoroutines);
        Add(stack, "math"u8, MathLibrary.Open);
        Add(stack, "string"u8, StringLibrary.Open);
        Add(stack, "struct"u8, StructLibrary.Open);
        Add(stack, "table"u8, TableLibrary.Open);
        stack.NewTable();
        Operators.OpenStringArithmetic(stack);
        stack.Call("seal"u8, 1, 0);
        stack.Pop();
    }

    private static void Add(LuaStack stack, ReadOnlySpan<byte> name, Action<LuaStack> open)
    {
        stack.NewTable();
        open(stack);
        stack.SetField(-2, name);
    }

    private static void OpenCoroutines(LuaStack stack)
    {
        stack.SetFunction("create"u8, static s => NewCoroutine(s, "create"u8));
        stack.SetFunction("wrap"u8, static s => NewCoroutine(s, "wrap"u8));
    }

    /// <summary>
    /// Each coroutine counts its instructions from zero, so a tree of short ones would never reach the hook.
    /// </summary>
    private static int NewCoroutine(LuaStack stack, ReadOnlySpan<byte> native)
    {
        stack.Check(stack.TypeOf(1) == LuaType.Function, 1, "Lua function expected");
        stack.State.Step(100);
        stack.Top = 1;
        stack.Call(native, 1);
        return 1;
    }
}
