using System.Globalization;
using Trefoil.KeyValue.Scripting.Lua;
using Xunit;

namespace Trefoil.Unit.KeyValue.Scripting.Lua;

public sealed class SandboxTests : IDisposable
{
    private readonly LuaState _state = TestLua.Create();

    public void Dispose() => _state.Dispose();

    [Theory]
    [InlineData("_G", "_G _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo getmetatable ipairs "
        + "load loadstring math next os pairs pcall rawequal rawget rawset select setmetatable string struct table "
        + "tonumber tostring type unpack xpcall")]
    [InlineData("os", "clock")]
    [InlineData("coroutine", "create resume running status wrap yield")]
    [InlineData("getmetatable('')", "__index")]
    public void Only_the_allowed_names_exist(string table, string names) => Assert.Equal(
        (LuaStatus.Ok, names),
        _state.Run($"local t = {{}} for k in pairs({table}) do t[#t + 1] = k end table.sort(t) return table.concat(t, ' ')"));

    [Theory]
    [InlineData("return type(loadstring(string.dump(function() end)))", "nil")]
    [InlineData("local _, t = pairs(math) return select(2, pcall(rawset, t, 'pi', 3))", "Attempt to modify a readonly table")]
    [InlineData("local n = 0 setmetatable({}, {__gc = function() n = 1 end}) collectgarbage() return n", "0")]
    [InlineData("local n = 0 for _ in next, {}, nil, setmetatable({}, {__close = function() n = 1 end}) do end return n", "0")]
    [InlineData("local __luaConcat = 1 return __luaConcat .. 2", "12")]
    public void Nothing_leads_out(string script, string result) => Assert.Equal((LuaStatus.Ok, result), _state.Run(script));

    [Theory]
    [InlineData("while true do xpcall(spin, spin) end")]
    [InlineData("while true do coroutine.resume(coroutine.create(function() pcall(coroutine.wrap(spin)) spin() end)) end")]
    [InlineData("local function f(n) if n > 0 then coroutine.wrap(f)(n - 1) coroutine.wrap(f)(n - 1) end end f(60)")]
    [InlineData("local function f() pcall(f) pcall(f) end f()")]
    [InlineData("('a'):rep(100):find(('a*'):rep(30) .. 'b')")]
    [InlineData("('x'):gsub('.', spin)")]
    [InlineData("table.sort({1, 2}, spin)")]
    [InlineData("table.insert({}, -2^31, 1)")]
    [InlineData("load(function() return ' ' end)")]
    [InlineData("local t = {} for i = 1, 99 do t = {t, t} end cjson.encode(t)")]
    [InlineData("local t = {} for i = 1, 99 do t[i] = t end cmsgpack.pack(t)")]
    public void A_runaway_script_is_killed(string script)
    {
        var polls = 0;
        _state.Interrupt = () => ++polls == 20;
        Assert.Equal(LuaStatus.Killed, _state.Run("local function spin() while true do end end; do " + script + " end").Status);
        Assert.Equal((LuaStatus.Ok, "2"), _state.Run("for i = 1, 5000 do end return 1 + 1"));
    }

    [Fact]
    public void A_cycle_of_call_metamethods_is_killed_although_it_is_one_instruction()
    {
        _state.Interrupt = () => true;
        Assert.Equal(LuaStatus.Killed, _state.Run("local t = {} setmetatable(t, {__call = t}) t()").Status);
    }

    [Fact]
    public unsafe void Large_blocks_are_reused_and_kept_up_to_a_quarter_of_the_limit()
    {
        _state.MemoryLimit = 16 << 20;
        var result = _state.Run("local t = {} for i = 1, 9 do t[i] = ('x'):rep(1e6 + i) .. i end return t[7]:sub(-2)");
        _state.Collect();
        var kept = _state.Heap->Large.Bytes;
        _state.Stack.PushString(new byte[1_000_000]);

        Assert.Equal((LuaStatus.Ok, "x7"), result);
        Assert.InRange(kept, 2 << 20, 4 << 20);
        Assert.InRange(kept - _state.Heap->Large.Bytes, 1_000_000, 2_000_000);
    }

    [Theory]
    [InlineData("('x'):rep(1e12)")]
    [InlineData("local s = 'x' while true do s = s .. s end")]
    [InlineData("local t = {} while true do table.insert(t, 1) end")]
    [InlineData("local s, t = ('x'):rep(1e5), {} for i = 1, 1e3 do t[i] = s end table.concat(t)")]
    [InlineData("local s = ('x'):rep(1e5) s:gsub('.', s)")]
    [InlineData("cjson.decode('[' .. ('{},'):rep(2e5) .. '1]')")]
    [InlineData("cmsgpack.unpack('\\221\\255\\255\\255\\255' .. ('\\144'):rep(5e5))")]
    [InlineData("('x'):gsub('.', function() local t while true do t = {t} end end)")]
    [InlineData("collectgarbage('stop') local t while true do t = {t} end")]
    public void Memory_is_limited_and_given_back(string script)
    {
        _state.MemoryLimit = 4 << 20;
        Assert.Equal(LuaStatus.OutOfMemory, _state.Run(script).Status);
        Assert.InRange(_state.MemoryUsed, 1, 1_200_000);
        var used = _state.Run("for i = 1, 3e4 do local t = {i} end return gcinfo()").Text;
        Assert.InRange(int.Parse(used, CultureInfo.InvariantCulture), 1, 2000);
    }

    [Theory]
    [InlineData("local function f() return 1 + f() end f()", "stack overflow")]
    [InlineData("local function f() ('x'):gsub('.', f) end f()", "C stack overflow")]
    [InlineData("local function f() coroutine.wrap(f)() end f()", "C stack overflow")]
    [InlineData("local t = setmetatable({}, {__index = function(t, k) return t[k + 1] + 1 end}) return t[1]", "C stack overflow")]
    [InlineData("('a'):rep(1e5):find(('a?'):rep(1e5))", "pattern too complex")]
    [InlineData("local c = cjson.new() c.decode_max_depth(1e9) c.decode(('['):rep(1e5))", "too many nested")]
    [InlineData("local c, t = cjson.new(), {} t[1] = t c.encode_max_depth(1e9) c.encode(t)", "excessive nesting")]
    [InlineData("cmsgpack.unpack(('\\145'):rep(1e5))", "stack overflow")]
    [InlineData("assert(loadstring('return ' .. ('('):rep(1e5)))", "too many syntax levels")]
    [InlineData("assert(loadstring('return ' .. ('a or '):rep(2e4) .. 'a'))", "control structure too long")]
    public void Recursion_ends_in_an_error_even_on_a_small_stack(string script, string error)
    {
        (LuaStatus Status, string Text) result = default;
        var thread = new Thread(() => result = _state.Run(script), 512 * 1024);
        thread.Start();
        thread.Join();
        Assert.Equal(LuaStatus.Error, result.Status);
        Assert.Contains(error, result.Text, StringComparison.Ordinal);
        Assert.InRange(_state.MemoryUsed, 1, 1_200_000);
    }
}
