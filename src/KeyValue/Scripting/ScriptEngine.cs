using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Scripting.Lua;

namespace Trefoil.KeyValue.Scripting;

/// <summary>An interpreter with the <c>redis</c> table: runs a script or function and writes its reply.</summary>
internal sealed class ScriptEngine : IDisposable
{
    /// <summary>KEYS and ARGV larger than this are freed after the call instead of by the next one.</summary>
    private const int KeptArgumentBytes = 64 << 10;

    private readonly ScriptHost _host;
    private readonly ReplyFromLua _reply;
    private readonly bool _isForFunctions;

    public ScriptEngine(LuaState state, ScriptHost host, bool isForFunctions)
    {
        (State, _host, _isForFunctions) = (state, host, isForFunctions);
        _reply = new ReplyFromLua(host.Run);
        state.Interrupt = host.Run.Interrupt;
        new ServerApi(host).Push(state.Stack, isForFunctions);
        state.Stack.PushCopy(-1);
        state.SetGlobal("redis"u8);
        state.SetGlobal("server"u8);
    }

    public LuaState State { get; }

    /// <summary>As of the last <see cref="Clear"/>. Readable from any thread.</summary>
    public long MemoryUsed { get; private set; }

    /// <summary>Null, with the error written, if this platform has no Lua.</summary>
    public static ScriptEngine? TryCreate(CommandContext context, ScriptHost host, bool isForFunctions)
    {
        if (LuaState.TryCreate(out var state, out var problem))
        {
            return new ScriptEngine(state, host, isForFunctions);
        }

        context.Reply.Error($"ERR {problem}");
        return null;
    }

    /// <summary>Runs a kept function with the keys and arguments that follow <c>numkeys</c>, or refuses to.</summary>
    public void Run(CommandContext context, int function, ScriptFlags flags, int keys)
    {
        var (run, limit, bytes) = (_host.Run, _host.MemoryLimit, 0L);
        for (var i = 3; i < context.Count; i++)
        {
            bytes += context[i].Length;
        }

        if (bytes > limit)
        {
            context.Reply.Error(ScriptErrors.OutOfMemory(limit));
            return;
        }

        if (!run.TryBegin(context, flags, _isForFunctions))
        {
            return;
        }

        try
        {
            State.MemoryLimit = limit;
            var status = Call(context, function, keys);
            if (status == LuaStatus.Ok)
            {
                _reply.Write(State.Stack, limit);
            }
            else
            {
                WriteFailure(context, status);
            }
        }
        finally
        {
            run.End();
            if (bytes > KeptArgumentBytes && !_isForFunctions)
            {
                SetArguments(context, keys: 0, end: 3);
            }

            Clear();
        }
    }

    /// <summary>Call after each use of <see cref="State"/>.</summary>
    public void Clear()
    {
        State.Clear();
        MemoryUsed = State.MemoryUsed;
    }

    public void Dispose() => State.Dispose();

    private LuaStatus Call(CommandContext context, int function, int keys)
    {
        State.Stack.PushKept(function);
        SetArguments(context, keys, context.Count);
        return State.Call(_isForFunctions ? 2 : 0);
    }

    /// <summary>A function gets the two tables on the stack, a script as globals.</summary>
    private void SetArguments(CommandContext context, int keys, int end)
    {
        PushList(context, 3, 3 + keys);
        PushList(context, 3 + keys, end);
        if (!_isForFunctions)
        {
            State.SetGlobal("ARGV"u8);
            State.SetGlobal("KEYS"u8);
        }
    }

    private void PushList(CommandContext context, int first, int end)
    {
        var stack = State.Stack;
        stack.NewTable(end - first);
        for (var i = first; i < end; i++)
        {
            stack.PushString(context[i]);
            stack.SetItem(-2, i - first + 1);
        }
    }

    private void WriteFailure(CommandContext context, LuaStatus status)
    {
        var message = status switch
        {
            LuaStatus.Killed => Encoding.ASCII.GetBytes(ScriptErrors.Killed(_isForFunctions)),
            LuaStatus.OutOfMemory => Encoding.ASCII.GetBytes(ScriptErrors.OutOfMemory(State.MemoryLimit)),
            _ => ScriptErrors.Describe(State.Stack),
        };
        var (source, line) = State.ErrorPosition;
        var place = line > 0 ? $" script: on {source}:{line}." : "";
        context.IsErrorCounted = status == LuaStatus.Error && ScriptErrors.IsCounted(State.Stack);
        context.Reply.Error([.. message, .. Encoding.Latin1.GetBytes(place)]);
    }
}
