using System.Text;
using static Trefoil.KeyValue.Scripting.Lua.LuaNative;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>The global functions.</summary>
internal static class BaseLibrary
{
    public static void Open(LuaStack stack)
    {
        stack.SetFunction("assert"u8, Assert);
        stack.SetFunction("collectgarbage"u8, CollectGarbage);
        stack.SetFunction("error"u8, Error);
        stack.SetFunction("gcinfo"u8, static s => s.Return(s.State.MemoryUsed >> 10));
        stack.SetFunction("getmetatable"u8, GetMetatable);
        stack.SetFunction("load"u8, Load);
        stack.SetFunction("loadstring"u8, static s => Compile(s, s.CheckBytes(1), s.CheckBytes(s.IsAbsent(2) ? 1 : 2)));
        stack.SetFunction("pcall"u8, ProtectedCall);
        stack.SetFunction("rawget"u8, RawGet);
        stack.SetFunction("rawset"u8, RawSet);
        stack.SetFunction("select"u8, Select);
        stack.SetFunction("setmetatable"u8, SetMetatable);
        stack.SetFunction("tonumber"u8, ToNumber);
        stack.SetFunction("tostring"u8, ToText);
        stack.SetFunction("unpack"u8, Unpack);
        stack.SetFunction("xpcall"u8, HandledCall);

        // The native iterators are faster, and right for a table without a metatable.
        stack.State.PushPrelude(stack, "rawnext"u8);
        stack.State.PushPrelude(stack, "next"u8);
        stack.State.Bind(static s => Iterate(s) + s.ReturnNil()).Push(stack, 2);
        stack.SetField(-2, "pairs"u8);
        stack.State.PushPrelude(stack, "inext"u8);
        stack.PushFunction(NextItem);
        stack.State.Bind(static s => Iterate(s) + s.Return(0)).Push(stack, 2);
        stack.SetField(-2, "ipairs"u8);
    }

    private static int Iterate(LuaStack stack)
    {
        stack.CheckType(1, LuaType.Table);
        stack.PushCopy(HostFunction.Upvalue(stack.HasMetatable(1) ? 2 : 1));
        stack.PushCopy(1);
        return 2;
    }

    private static int NextItem(LuaStack stack)
    {
        stack.CheckType(1, LuaType.Table);
        var index = stack.CheckInteger(2) + 1;
        stack.PushNumber(index);
        return stack.GetItem(1, index) == LuaType.Nil ? 0 : 2;
    }

    private static int Assert(LuaStack stack)
    {
        stack.CheckAny(1);
        if (stack.ToBoolean(1))
        {
            return stack.Top;
        }

        return RaiseAt(stack, 1, stack.IsAbsent(2) ? "assertion failed!"u8 : stack.CheckBytes(2));
    }

    private static int Error(LuaStack stack)
    {
        var level = (int)stack.OptionalInteger(2, 1);
        stack.Top = 1;
        return level > 0 && stack.IsText(1) ? RaiseAt(stack, level, stack.ToBytes(1)) : LuaStack.Raise;
    }

    private static int RaiseAt(LuaStack stack, int level, ReadOnlySpan<byte> message)
    {
        using var buffer = stack.State.RentBuffer();
        buffer.Append(LuaFrames.Where(stack, level));
        buffer.Append(message);
        _ = buffer.Push(stack);
        return LuaStack.Raise;
    }

    private static int ProtectedCall(LuaStack stack)
    {
        stack.CheckAny(1);
        stack.PushBoolean(true);
        stack.Insert(1);
        if (stack.State.TryCall(stack, stack.Top - 2, LuaStack.AllResults))
        {
            return stack.Top;
        }

        if (stack.TypeOf(2) != LuaType.Table)
        {
            _ = LuaMessages.Translate(stack);
        }
        else if (stack.GetField(2, "err"u8) is not (LuaType.String or LuaType.Number))
        {
            stack.Pop();
        }

        return Failed(stack);
    }

    /// <summary>
    /// The handler runs after unwinding: before that it could be inside the hook, where nothing can kill it.
    /// </summary>
    private static int HandledCall(LuaStack stack)
    {
        stack.CheckAny(2);
        stack.Top = 2;
        stack.PushBoolean(true);
        stack.PushCopy(1);
        if (stack.State.TryCall(stack, 0, LuaStack.AllResults))
        {
            return stack.Top - 2;
        }

        _ = LuaMessages.Translate(stack);
        stack.PushCopy(2);
        stack.Insert(-2);
        if (!stack.State.TryCall(stack, 1, 1))
        {
            stack.PushString("error in error handling"u8);
        }

        return Failed(stack);
    }

    private static int Failed(LuaStack stack)
    {
        stack.PushBoolean(false);
        stack.Insert(-2);
        return 2;
    }

    private static int Select(LuaStack stack)
    {
        var count = stack.Top;
        if (stack.TypeOf(1) == LuaType.String && stack.ToBytes(1) is [(byte)'#', ..])
        {
            return stack.Return(count - 1);
        }

        var first = (int)stack.CheckInteger(1);
        first = first < 0 ? count + first : Math.Min(first, count);
        stack.Check(first >= 1, 1, "index out of range");
        return count - first;
    }

    private static int Unpack(LuaStack stack)
    {
        stack.CheckType(1, LuaType.Table);
        long first = (int)stack.OptionalInteger(2, 1);
        long last = (int)stack.OptionalInteger(3, stack.Length(1));
        var count = Math.Max(last - first + 1, 0);
        if (count + stack.Top > LuaArguments.MaxValues || !stack.TryGrow((int)count))
        {
            throw new LuaException("too many results to unpack");
        }

        stack.State.Step(count);
        for (var index = first; index <= last; index++)
        {
            _ = stack.GetItem(1, index);
        }

        return (int)count;
    }

    private static int RawGet(LuaStack stack)
    {
        stack.CheckType(1, LuaType.Table);
        stack.CheckAny(2);
        stack.Top = 2;
        _ = stack.SeeThrough(1);
        _ = stack.Get(1);
        return 1;
    }

    private static int RawSet(LuaStack stack)
    {
        stack.CheckWritableTable(1);
        stack.CheckAny(2);
        stack.CheckAny(3);
        stack.Top = 3;
        stack.Set(1);
        return 1;
    }

    private static int GetMetatable(LuaStack stack)
    {
        stack.CheckAny(1);
        if (stack.TryGetMetafield(1, "__metatable"u8))
        {
            return !stack.ToBoolean(-1) && stack.SeeThrough(1) ? stack.ReturnNil() : 1;
        }

        return lua_getmetatable(stack.Handle, 1) != 0 ? 1 : stack.ReturnNil();
    }

    private static int SetMetatable(LuaStack stack)
    {
        stack.CheckWritableTable(1);
        stack.Check(stack.TypeOf(2) is LuaType.Nil or LuaType.Table, 2, "nil or table expected");
        if (stack.TryGetMetafield(1, "__metatable"u8))
        {
            throw new LuaException("cannot change a protected metatable");
        }

        // A finalizer would run outside the script and its hook. Lua looks for one only now, so it is hidden for now.
        stack.Top = 2;
        var hasFinalizer = stack.TypeOf(2) == LuaType.Table && stack.GetField(2, "__gc"u8) != LuaType.Nil;
        if (hasFinalizer)
        {
            stack.PushNil();
            stack.SetField(2, "__gc"u8);
        }

        stack.PushCopy(2);
        _ = lua_setmetatable(stack.Handle, 1);
        if (hasFinalizer)
        {
            stack.SetField(2, "__gc"u8);
        }

        stack.Top = 1;
        return 1;
    }

    private static int ToNumber(LuaStack stack)
    {
        var radix = stack.OptionalInteger(2, 10);
        if (radix == 10)
        {
            if (stack.TryNumber(1, out var number))
            {
                return stack.Return(number);
            }

            stack.CheckAny(1);
            return stack.ReturnNil();
        }

        var text = stack.CheckBytes(1);
        stack.Check(radix is >= 2 and <= 36, 2, "base out of range");
        stack.State.Step(text.Length);
        return LuaNumbers.TryParseUnsigned(text, (int)radix, out var value) ? stack.Return(value) : stack.ReturnNil();
    }

    private static int ToText(LuaStack stack)
    {
        stack.CheckAny(1);
        stack.Top = 1;
        switch (stack.TypeOf(1))
        {
            case LuaType.Number or LuaType.String:
                _ = stack.ToBytes(1);
                return 1;
            case LuaType.Nil:
                return stack.Return("nil"u8);
            case LuaType.Boolean:
                return stack.Return(stack.ToBoolean(1) ? "true"u8 : "false"u8);
        }

        if (stack.TryGetMetafield(1, "__tostring"u8))
        {
            stack.Insert(1);
            stack.Call(1);
            return 1;
        }

        var address = lua_topointer(stack.Handle, 1);
        stack.PushString($"{stack.TypeName(1)}: {(address == 0 ? "(nil)" : $"0x{address:x}")}");
        return 1;
    }

    private static int CollectGarbage(LuaStack stack)
    {
        var option = stack.IsAbsent(1)
            ? 0
            : stack.CheckOption(1, "collect", "count", "step", "stop", "restart", "setpause", "setstepmul");
        var argument = Math.Clamp(stack.OptionalInteger(2, 0), 0, option == 2 ? 1 << 20 : 1000);
        if (option == 1)
        {
            return stack.Return(stack.State.MemoryUsed / 1024.0);
        }

        stack.State.Step(stack.State.MemoryUsed / LuaArguments.BytesPerStep);
        stack.State.IsCollectorChanged |= option > 2;
        stack.Top = 1;
        stack.PushNumber(argument);
        stack.Call("collectgarbage"u8, 2);
        return 1;
    }

    private static int Load(LuaStack stack)
    {
        stack.CheckType(1, LuaType.Function);
        var name = stack.IsAbsent(2) ? "=(load)"u8 : stack.CheckBytes(2);
        using var source = stack.State.RentBuffer();
        for (var length = -1; length != source.Length; stack.Pop())
        {
            length = source.Length;
            stack.State.Step();
            stack.PushCopy(1);
            if (!stack.State.TryCall(stack, 0, 1))
            {
                return NotCompiled(stack);
            }

            if (!stack.IsAbsent(-1) && !source.TryAppend(stack, -1))
            {
                stack.PushString(LuaFrames.Where(stack, 1) + "reader function must return a string");
                return NotCompiled(stack);
            }
        }

        return Compile(stack, source.Bytes, name);
    }

    private static int Compile(LuaStack stack, ReadOnlySpan<byte> source, ReadOnlySpan<byte> name)
    {
        stack.State.Step(100 + source.Length);
        var chunk = Encoding.Latin1.GetString(name[..Math.Min(name.Length, 100)]).Split('\0')[0];
        return stack.State.TryCompile(stack, source, chunk) ? 1 : NotCompiled(stack);
    }

    private static int NotCompiled(LuaStack stack)
    {
        _ = LuaMessages.Translate(stack);
        stack.PushNil();
        stack.Insert(-2);
        return 2;
    }
}
