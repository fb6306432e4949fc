using Trefoil.KeyValue.Scripting.Lua;
using Xunit;

namespace Trefoil.Unit.KeyValue.Scripting.Lua;

public sealed class LuaStateTests : IDisposable
{
    private readonly LuaState _state = TestLua.Create();

    public LuaStateTests()
    {
        var stack = _state.Stack;
        stack.NewTable();
        stack.SetFunction("twice"u8, Twice);
        stack.SetFunction("broken"u8, _ => throw new InvalidOperationException("a bug"));
        stack.MakeReadOnly();
        _state.SetGlobal("host"u8);
    }

    public void Dispose() => _state.Dispose();

    [Fact]
    public void A_host_function_returns_values_and_errors()
    {
        Assert.Equal((LuaStatus.Ok, "42"), _state.Run("return host.twice(21)"));
        Assert.Equal((LuaStatus.Ok, "no number"), _state.Run("return select(2, pcall(host.twice))"));
        Assert.Equal((LuaStatus.Error, "no number"), _state.Run("\n\nreturn host.twice({})"));
        Assert.Equal(("@user_script", 3), _state.ErrorPosition);
    }

    [Fact]
    public void An_exception_ends_the_script_and_reaches_the_caller()
    {
        Assert.Throws<InvalidOperationException>(() => _state.Run("while true do pcall(host.broken) end"));
        Assert.Equal((LuaStatus.Ok, "2"), _state.Run("return host.twice(1)"));
    }

    [Fact]
    public void A_killed_script_leaves_the_state_usable()
    {
        _state.Interrupt = () => true;
        Assert.Equal(LuaStatus.Killed, _state.Run("while true do pcall(function() while true do end end) end").Status);
        _state.Interrupt = null;
        Assert.Equal((LuaStatus.Ok, "2"), _state.Run("for i = 1, 5000 do end return host.twice(1)"));
    }

    [Fact]
    public void Globals_can_be_switched_under_compiled_functions()
    {
        _state.Stack.NewTable();
        _state.UseGlobals(_state.Stack.Keep());
        Assert.Equal(
            (LuaStatus.Error, "user_script:1: Script attempted to access nonexistent global variable 'host'"),
            _state.Run("return host"));
        _state.UseGlobals(_state.Globals);
        Assert.Equal((LuaStatus.Ok, "2"), _state.Run("return host.twice(1)"));
    }

    [Fact]
    public void A_missing_library_is_a_problem_and_no_exception()
    {
        Assert.False(LuaState.TryCreate("no-such-lua", out _, out var problem));
        Assert.Contains("no-such-lua did not load", problem, StringComparison.Ordinal);
    }

    private static int Twice(LuaStack stack)
    {
        if (!stack.TryNumber(1, out var number))
        {
            return stack.Fail("no number"u8);
        }

        stack.PushNumber(2 * number);
        return 1;
    }
}
