namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>Everything that a script can reach besides what the host adds.</summary>
internal static class LuaLibraries
{
    public static void Open(LuaStack stack)
    {
        stack.PushString("Lua 5.1"u8);
        stack.State.SetGlobal("_VERSION"u8);
    }
}
