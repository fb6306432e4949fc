using Trefoil.KeyValue.Scripting.Lua;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Scripting.Lua;

public sealed class Lua51Tests
{
    private const string Folder = "tests/Unit/KeyValue/Scripting/Lua/";

    [Fact]
    public void Scripts_give_the_results_and_errors_that_they_give_on_Valkey()
    {
        using var state = TestLua.Create();
        var show = File.ReadAllText(Repository.PathOf(Folder + "show.lua"));
        var cases = File.ReadLines(Repository.PathOf(Folder + "answers.txt")).Skip(1).Chunk(2).ToList();
        Assert.NotEmpty(cases);
        Assert.All(cases, pair =>
        {
            state.Stack.PushString(pair[0].Replace("<NL>", "\n", StringComparison.Ordinal));
            state.SetGlobal("source"u8);
            Assert.Equal(pair[1].Trim(), state.Run(show).Text.Trim());
        });
    }

    [Fact]
    public void An_uncaught_error_has_its_line_after_comments_and_long_strings()
    {
        using var state = TestLua.Create();
        Assert.Equal(
            (LuaStatus.Error, "user_script:5: attempt to index local 'x' (a nil value)"),
            state.Run("--[[\n]] local s = [[\r\n\r\n]] -- remark\nlocal x return x.y"));
        Assert.Equal(("@user_script", 5), state.ErrorPosition);
    }

    [Fact]
    public void Random_numbers_start_as_on_Valkey()
    {
        using var state = TestLua.Create();
        Assert.Equal("397 841", state.Run("return math.random(1000) .. ' ' .. math.random(1000)").Text);
    }
}
