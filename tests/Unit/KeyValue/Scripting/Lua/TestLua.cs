using System.Text;
using Trefoil.KeyValue.Scripting.Lua;
using Xunit;

namespace Trefoil.Unit.KeyValue.Scripting.Lua;

internal static class TestLua
{
    public static LuaState Create()
    {
        Assert.True(LuaState.TryCreate(out var state, out var problem), problem);
        return state;
    }

    /// <summary>Runs a script that must compile, and returns its result or error as text.</summary>
    public static (LuaStatus Status, string Text) Run(this LuaState state, string script)
    {
        Assert.True(state.TryCompile(Encoding.Latin1.GetBytes(script), "@user_script"), script);
        var result = (state.Call(0), Encoding.Latin1.GetString(state.Stack.ToBytes(-1)));
        state.Clear();
        return result;
    }
}
