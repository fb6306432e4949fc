namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>Thrown in a host function, it becomes a Lua error. Each character of the message is one byte.</summary>
internal sealed class LuaException(string message) : Exception(message)
{
    /// <summary>Whether the caller's position, such as <c>user_script:1: </c>, goes before the message.</summary>
    public bool HasPosition { get; init; } = true;

    /// <summary>Whether the error is the value on top of the stack, as after a nested call that failed.</summary>
    public bool IsOnStack { get; private init; }

    public static LuaException OnStack() => new("error in a nested call") { IsOnStack = true };

    public static LuaException OutOfMemory() => new("not enough memory") { HasPosition = false };
}
