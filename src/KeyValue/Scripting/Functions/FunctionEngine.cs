using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Scripting.Lua;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Scripting.Functions;

/// <summary>The interpreter shared by all libraries, separate from EVAL's.</summary>
/// <remarks>A library's top-level code sees only <c>register_function</c>, <c>log</c> and constants. It reads no key,
/// clock or random number, so every node gets the same functions from the same source.</remarks>
internal sealed class FunctionEngine : IDisposable
{
    private readonly TimeProvider _time;
    private readonly ScriptHost _scripts;
    private readonly ScriptEngine _engine;
    private readonly int _loadingGlobals;
    private Library? _loading;

    private FunctionEngine(TimeProvider time, ScriptHost scripts, LuaState state)
    {
        (_time, _scripts, _engine) = (time, scripts, new ScriptEngine(state, scripts, isForFunctions: true));
        var stack = state.Stack;
        stack.NewTable();
        stack.NewTable();
        ServerApi.AddCommon(stack, scripts.Log);
        stack.SetFunction("register_function"u8, Register);

        // A table that has served as the globals raises an error for a missing name, as Redis' table does here.
        stack.PushCopy(-1);
        state.UseGlobals(stack.Keep());
        state.UseGlobals(state.Globals);
        stack.MakeReadOnly();
        stack.PushCopy(-1);
        stack.SetField(-3, "redis"u8);
        stack.SetField(-2, "server"u8);
        _loadingGlobals = stack.Keep();
    }

    public LuaState State => _engine.State;

    /// <summary>Null, with the problem, if this platform has no Lua.</summary>
    public static FunctionEngine? Create(TimeProvider time, ScriptHost scripts, out string? problem) =>
        LuaState.TryCreate(out var state, out problem) ? new FunctionEngine(time, scripts, state) : null;

    /// <summary>Runs a library's code to add its functions. Returns null, or the error without its code.</summary>
    /// <remarks>After an error, <see cref="Unload"/> is still needed.</remarks>
    public string? Load(Library library, TimeSpan limit)
    {
        var (interrupt, began) = (State.Interrupt, 0L);
        State.Interrupt = () => _time.GetElapsedTime(began = began == 0 ? _time.GetTimestamp() : began) > limit;
        State.MemoryLimit = _scripts.MemoryLimit;
        State.UseGlobals(_loadingGlobals);
        _loading = library;
        try
        {
            return Run(library.Code.AsSpan(library.Code.IndexOf((byte)'\n'))) ?? Check(library);
        }
        finally
        {
            (_loading, State.Interrupt) = (null, interrupt);
            State.UseGlobals(State.Globals);
            State.Clear();
        }
    }

    public void Unload(Library library)
    {
        library.Functions.ForEach(function => State.Stack.Release(function.Callback));
        library.Functions.Clear();
    }

    public void Call(CommandContext context, LibraryFunction function)
    {
        if (!RespNumber.TryParse(context[2], out _))
        {
            context.Reply.Error("ERR Bad number of keys provided"u8);
        }
        else if (ScriptRun.TryCountKeys(context, out var keys))
        {
            _engine.Run(context, function.Callback, function.Flags, keys);
        }
    }

    public void Dispose() => _engine.Dispose();

    private static string? Check(Library library) =>
        library.Functions.Count == 0 ? "No functions registered"
        : !library.Functions.TrueForAll(function => LibraryHeader.IsName(function.Name)) ? $"Function {LibraryHeader.NameRule}"
        : library.Functions.DistinctBy(function => function.Name).Count() < library.Functions.Count
            ? "Function already exists in the library"
        : null;

    private string? Run(ReadOnlySpan<byte> code)
    {
        var memory = ScriptErrors.OutOfMemory(State.MemoryLimit);
        if (code.Length > State.MemoryLimit)
        {
            return $"Error compiling function: {memory}";
        }

        if (!State.TryCompile(code, "@user_function"))
        {
            return $"Error compiling function: {Encoding.Latin1.GetString(ScriptErrors.Line(State.Stack.ToBytes(-1)))}";
        }

        return State.Call(arguments: 0) switch
        {
            LuaStatus.Ok => null,
            LuaStatus.Killed => "Error registering functions: ERR FUNCTION LOAD timeout",
            LuaStatus.OutOfMemory => $"Error registering functions: {memory}",
            _ => $"Error registering functions: {Encoding.Latin1.GetString(ScriptErrors.Describe(State.Stack))}",
        };
    }

    private int Register(LuaStack stack)
    {
        var problem = _loading is null
            ? "server.register_function can only be called on FUNCTION LOAD command"
            : Registration.Add(stack, _loading);
        return problem is null ? 0 : ScriptErrors.Raise(stack, Encoding.ASCII.GetBytes($"ERR {problem}"));
    }
}
