using Trefoil.KeyValue.Scripting.Lua;

namespace Trefoil.KeyValue.Scripting;

/// <summary>Errors as scripts see them, in a table with the field <c>err</c>, and as clients do.</summary>
internal static class ScriptErrors
{
    private const int MaxMessageBytes = 1 << 20;

    /// <summary>Marks the error of a command, which INFO errorstats has counted already. Valkey's name.</summary>
    private static ReadOnlySpan<byte> CountedField => "ignore_error_stats_update"u8;

    public static string Killed(bool isFunction) =>
        $"ERR Script killed by user with {(isFunction ? "FUNCTION" : "SCRIPT")} KILL.";

    public static string OutOfMemory(long limit) =>
        $"ERR not enough memory: a script, its arguments and its replies may take {limit} bytes (lua-memory-limit)";

    public static void Push(LuaStack stack, scoped ReadOnlySpan<byte> message, bool isCounted = false)
    {
        stack.NewTable(fields: isCounted ? 2 : 1);
        stack.PushString(message);
        stack.SetField(-2, "err"u8);
        if (isCounted)
        {
            stack.PushBoolean(true);
            stack.SetField(-2, CountedField);
        }
    }

    /// <summary>For <c>return</c> in a host function.</summary>
    public static int Raise(LuaStack stack, ReadOnlySpan<byte> message)
    {
        Push(stack, message);
        return LuaStack.Raise;
    }

    /// <summary>Whether the value on top of the stack is the error of a command.</summary>
    public static bool IsCounted(LuaStack stack)
    {
        if (stack.TypeOf(-1) != LuaType.Table)
        {
            return false;
        }

        var isCounted = stack.GetField(-1, CountedField) == LuaType.Boolean && stack.ToBoolean(-1);
        stack.Pop();
        return isCounted;
    }

    /// <summary>The text of the raised value on top of the stack, with its error code.</summary>
    public static byte[] Describe(LuaStack stack)
    {
        switch (stack.TypeOf(-1))
        {
            case LuaType.String or LuaType.Number:
                return [.. "ERR "u8, .. Line(stack.ToBytes(-1))];
            case LuaType.Nil:
                return [.. "ERR nil"u8];
            case LuaType.Boolean:
                return [.. stack.ToBoolean(-1) ? "ERR true"u8 : "ERR false"u8];
            case LuaType.Table:
                var hasText = stack.GetField(-1, "err"u8) is LuaType.String or LuaType.Number;
                byte[] message = [.. hasText ? Line(stack.ToBytes(-1)) : "ERR unknown error"u8];
                stack.Pop();
                return message;
            default:
                return [.. "ERR unknown error"u8];
        }
    }

    /// <summary>What a status or error reply keeps of a string: as in Valkey, nothing from a zero byte on.</summary>
    public static ReadOnlySpan<byte> Line(ReadOnlySpan<byte> text) =>
        text[..Math.Min(text.IndexOf((byte)0) is >= 0 and var zero ? zero : text.Length, MaxMessageBytes)];
}
