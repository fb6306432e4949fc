using System.Runtime.InteropServices;
using System.Text;
using static Trefoil.KeyValue.Scripting.Lua.LuaNative;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>Reads the call stack for error messages. Level 0 is the running host function.</summary>
internal static unsafe class LuaFrames
{
    public const string Prelude = "=prelude";

    public static (string Source, int Line) Innermost(LuaStack stack)
    {
        for (var level = 0; TryRead(stack, level, "Sl"u8, out var frame); level++)
        {
            if (frame.Line > 0 && Text(frame.Source) is not Prelude and var source)
            {
                return (source, frame.Line);
            }
        }

        return ("", 0);
    }

    /// <summary>Such as <c>user_script:1: </c>, or nothing if no script function is at that level.</summary>
    public static string Where(LuaStack stack, int level) =>
        TryRead(stack, level, "Sl"u8, out var frame) && frame.Line > 0 && Text(frame.Source) is not Prelude and var name
            ? $"{ShortName(name)}:{frame.Line}: "
            : "";

    /// <summary>The name by which the running host function was called.</summary>
    public static (string Name, bool IsMethod) Callee(LuaStack stack) =>
        TryRead(stack, 0, "n"u8, out var frame) && frame.Name is not null
            ? (Text(frame.Name), Text(frame.NameKind) == "method")
            : ("?", false);

    /// <summary>A chunk's name as messages show it. Syntax errors have room for 80 bytes.</summary>
    public static string ShortName(string source, int room = 60)
    {
        if (source.StartsWith('@') || source.StartsWith('='))
        {
            return source[1..Math.Min(source.Length, room)];
        }

        var end = source.AsSpan().IndexOfAny('\n', '\r');
        var length = Math.Min(end < 0 ? source.Length : end, room - 17);
        return $"[string \"{source[..length]}{(length < source.Length ? "..." : "")}\"]";
    }

    private static bool TryRead(LuaStack stack, int level, ReadOnlySpan<byte> what, out Frame frame)
    {
        frame = default;
        fixed (Frame* address = &frame)
        fixed (byte* options = what)
        {
            return lua_getstack(stack.Handle, level, address) != 0 && lua_getinfo(stack.Handle, options, address) != 0;
        }
    }

    private static string Text(byte* text) =>
        Encoding.Latin1.GetString(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(text));
}
