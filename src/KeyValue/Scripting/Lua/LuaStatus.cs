namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>How a call ended. Unless it is <see cref="Ok"/>, one error value is on top of the stack.</summary>
internal enum LuaStatus
{
    Ok,
    Error,
    OutOfMemory,
    Killed,
}
