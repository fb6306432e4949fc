using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using System.Text;
using Trefoil.KeyValue.Scripting.Lua.Libraries;
using Trefoil.KeyValue.Scripting.Lua.Syntax;
using static Trefoil.KeyValue.Scripting.Lua.LuaNative;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>A sandboxed interpreter that behaves as Lua 5.1 does in Redis. One thread may use it at a time.</summary>
internal sealed unsafe class LuaState : IDisposable
{
    public const long DefaultMemoryLimit = 256L << 20;

    /// <summary>Lua's strings must fit a span.</summary>
    private const long MaxMemoryLimit = 2000L << 20;
    private const int HookInterval = 1000;
    private const int FullCollection = 2;
    private const long IdleGarbage = 1 << 20;

    private readonly List<HostFunction> _functions = [];
    private readonly Stack<LuaBuffer> _buffers = new();
    private readonly int _prelude;
    private readonly int _handler;
    private readonly nint _raisingHook;
    private ExceptionDispatchInfo? _fault;
    private bool _isRunning;
    private long _steps;
    private long _usedAfterCollection;

    private LuaState(nint library)
    {
        Heap = (LuaHeap*)NativeMemory.AllocZeroed((nuint)sizeof(LuaHeap));
        Heap->Limit = DefaultMemoryLimit;
        Heap->Owner = new GCHandle<LuaState>(this);
        var stack = Stack = new LuaStack(this, lua_newstate(&LuaHeap.Allocate, Heap));
        _ = stack.TryGrow(64);
        RunPrelude(library);
        _raisingHook = lua_gethook(stack.Handle);
        stack.GetField(1, "box"u8);
        ErrorBox = stack.Keep();
        stack.GetField(1, "globals"u8);
        Globals = stack.Keep();
        stack.SetFunction("concat"u8, Operators.Concat);
        stack.SetFunction("translate"u8, LuaMessages.Translate);
        _prelude = stack.Keep();
        stack.PushFunction(NoteError);
        _functions[^1].IsHandler = true;
        _handler = stack.Keep();
        Revive();
        LuaLibraries.Open(stack);
        Collect();
    }

    /// <summary>The main stack, for use between calls. A host function uses the stack that it is given.</summary>
    public LuaStack Stack { get; }

    /// <summary>Asked about every 1000 instructions, on the script's thread. True kills the script.</summary>
    public Func<bool>? Interrupt { get; set; }

    public long MemoryUsed => Heap->Used;

    /// <summary>The most that the whole state may hold while a script runs. It is capped at 2000 MiB.</summary>
    public long MemoryLimit
    {
        get => Heap->Limit;
        set => Heap->Limit = Math.Min(value, MaxMemoryLimit);
    }

    /// <summary>The kept table of globals, which the host may change. Scripts see a read-only view of it.</summary>
    public int Globals { get; }

    /// <summary>The chunk name and line at which the last <see cref="Call"/> failed; line 0 if unknown.</summary>
    public (string Source, int Line) ErrorPosition { get; private set; } = ("", 0);

    public bool IsKilled
    {
        get => Heap->IsKilled;
        private set => Heap->IsKilled = value;
    }

    internal LuaHeap* Heap { get; private set; }

    internal int ErrorBox { get; }

    /// <summary>Whether a script has stopped or tuned the collector, which <see cref="Clear"/> undoes.</summary>
    internal bool IsCollectorChanged { get; set; }

    /// <summary>
    /// Loads the native library at the first call. If that fails, the problem is a sentence for the client.
    /// </summary>
    public static bool TryCreate([NotNullWhen(true)] out LuaState? state, [NotNullWhen(false)] out string? problem) =>
        TryCreate(Name, out state, out problem);

    internal static bool TryCreate(
        string name, [NotNullWhen(true)] out LuaState? state, [NotNullWhen(false)] out string? problem)
    {
        if (NativeLibrary.TryLoad(name, typeof(LuaState).Assembly, DllImportSearchPath.AssemblyDirectory, out var library))
        {
            (state, problem) = (new LuaState(library), null);
            return true;
        }

        state = null;
        problem = $"scripts are unavailable: the native library {name} did not load on "
            + $"{RuntimeInformation.RuntimeIdentifier}. Install Trefoil's build for this platform (Linux needs glibc)";
        return false;
    }

    /// <summary>
    /// Pushes the chunk as a function, or else the error message. The name is such as <c>@user_script</c>.
    /// </summary>
    public bool TryCompile(ReadOnlySpan<byte> source, string name) => TryCompile(Stack, source, name);

    /// <summary>
    /// Calls the function that lies below its arguments on <see cref="Stack"/>, and replaces them all.
    /// </summary>
    /// <remarks>An exception of a host function or of <see cref="Interrupt"/> ends the script and is thrown here.</remarks>
    public LuaStatus Call(int arguments, int results = 1)
    {
        var stack = Stack;
        var handler = stack.Top - arguments;
        stack.PushKept(_handler);
        stack.Insert(handler);
        ErrorPosition = ("", 0);
        _isRunning = true;
        var succeeded = TryCall(stack, arguments, results, handler);
        _isRunning = false;
        stack.Remove(handler);
        return succeeded && !IsKilled ? LuaStatus.Ok : Failure(handler);
    }

    /// <summary>
    /// Empties <see cref="Stack"/>, and collects garbage if there is much. Call it after each script.
    /// </summary>
    public void Clear()
    {
        Stack.Pop(Stack.Top);
        if (IsCollectorChanged)
        {
            IsCollectorChanged = false;
            CallPrelude(Stack, "resetcollector"u8, 0);
            Stack.Pop();
        }

        if (Heap->Used > _usedAfterCollection + Math.Max(IdleGarbage, _usedAfterCollection / 2))
        {
            Collect();
        }
    }

    public void Collect()
    {
        // One collection frees only half of the call frames that a deep recursion left.
        do
        {
            _usedAfterCollection = Heap->Used;
            _ = lua_gc(Stack.Handle, FullCollection);
        }
        while (Heap->Used > IdleGarbage / 8 && Heap->Used < _usedAfterCollection * 3 / 4);

        _usedAfterCollection = Heap->Used;
    }

    /// <summary>Pops a value from <see cref="Stack"/> into <see cref="Globals"/>.</summary>
    public void SetGlobal(ReadOnlySpan<byte> name)
    {
        Stack.PushKept(Globals);
        Stack.Insert(-2);
        Stack.SetField(-2, name);
        Stack.Pop();
    }

    /// <summary>Makes a kept table the globals of all functions, also of those that are compiled already.</summary>
    public void UseGlobals(int reference)
    {
        Stack.PushKept(reference);
        CallPrelude(Stack, "useglobals"u8, 1);
        Stack.Pop();
    }

    /// <summary>
    /// Counts a host function's work, in units of about one instruction, and throws if the script is killed.
    /// </summary>
    public void Step(long steps = 1)
    {
        if ((_steps += steps) >= HookInterval)
        {
            CheckLimits(0);
        }
    }

    /// <summary>Throws in a host function unless that many more bytes fit the memory limit.</summary>
    public void Reserve(long bytes)
    {
        if (bytes > Heap->Limit - Heap->Used)
        {
            CheckLimits(bytes);
        }
    }

    public void Dispose()
    {
        if (Heap is null)
        {
            return;
        }

        lua_close(Stack.Handle);
        _functions.ForEach(function => function.Dispose());
        while (_buffers.TryPop(out var buffer))
        {
            buffer.Free();
        }

        Heap->FreeSpareBlocks();
        Heap->Owner.Dispose();
        NativeMemory.Free(Heap);
        Heap = null;
    }

    internal HostFunction Bind(LuaFunction function)
    {
        _functions.Add(new HostFunction(this, function));
        return _functions[^1];
    }

    /// <summary>Counts work, and leaves the check to the next <see cref="Step"/>.</summary>
    internal void Charge(long steps) => _steps += steps;

    internal LuaBuffer RentBuffer() => _buffers.TryPop(out var buffer) ? buffer : new LuaBuffer(this, _buffers);

    internal bool TryCompile(LuaStack stack, ReadOnlySpan<byte> source, string name)
    {
        using var rewritten = RentBuffer();
        try
        {
            Reserve(2L * source.Length);
            Rewriter.Rewrite(source, LuaFrames.ShortName(name, 80), rewritten);
        }
        catch (LuaException error)
        {
            stack.PushString(error.Message);
            return false;
        }

        PushPrelude(stack, "link"u8);
        Heap->MayRefuse = true;
        var isLoaded = TryLoad(stack, rewritten.Bytes, name.StartsWith('@') ? name : "=" + LuaFrames.ShortName(name));
        Heap->MayRefuse = false;
        if (!isLoaded)
        {
            stack.Remove(-2);
        }

        return isLoaded && TryCall(stack, 1, 1);
    }

    /// <summary>The only way into script code: an error stops at this call, short of any managed frame.</summary>
    internal bool TryCall(LuaStack stack, int arguments, int results, int handler = 0)
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            stack.Pop(arguments + 1);
            stack.PushString("C stack overflow"u8);
            return false;
        }

        Heap->MayRefuse = true;
        var status = lua_pcallk(stack.Handle, arguments, results, handler, 0, 0);
        Heap->MayRefuse = false;
        return status == 0;
    }

    internal void PushPrelude(LuaStack stack, ReadOnlySpan<byte> name)
    {
        stack.PushKept(_prelude);
        stack.GetField(-1, name);
        stack.Remove(-2);
    }

    /// <summary>Calls a function of the prelude that runs no script code. It returns one value.</summary>
    internal void CallPrelude(LuaStack stack, ReadOnlySpan<byte> name, int arguments)
    {
        PushPrelude(stack, name);
        stack.Insert(-1 - arguments);
        if (lua_pcallk(stack.Handle, arguments, 1, 0, 0, 0) != 0)
        {
            throw LuaException.OnStack();
        }
    }

    internal void Abort(Exception exception)
    {
        _fault ??= ExceptionDispatchInfo.Capture(exception);
        IsKilled = true;
    }

    /// <summary>Asks <see cref="Interrupt"/> and returns whether the script is killed. It does not touch Lua.</summary>
    internal bool Poll()
    {
        try
        {
            IsKilled = IsKilled || (_isRunning && Interrupt?.Invoke() == true);
        }
        catch (Exception exception)
        {
            Abort(exception);
        }

        return IsKilled;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnCount(nint thread, nint frame)
    {
        LuaHeap* heap;
        _ = lua_getallocf(thread, (void**)&heap);
        var state = heap->Owner.Target;
        if (state.Poll())
        {
            var mayRefuse = heap->MayRefuse;
            heap->MayRefuse = false;
            state.Kill(new LuaStack(state, thread));
            heap->MayRefuse = mayRefuse;
        }
    }

    private static bool TryLoad(LuaStack stack, ReadOnlySpan<byte> source, string name)
    {
        fixed (byte* text = source, chunk = Encoding.Latin1.GetBytes(name + '\0'), mode = "t"u8)
        {
            return luaL_loadbufferx(stack.Handle, text, (nuint)source.Length, chunk, mode) == 0;
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CheckLimits(long bytes)
    {
        _steps = 0;
        if (Poll())
        {
            throw new LuaException("killed");
        }

        if (bytes > Heap->Limit - Heap->Used && bytes < Heap->Limit)
        {
            _ = lua_gc(Stack.Handle, FullCollection);
        }

        if (bytes > Heap->Limit - Heap->Used)
        {
            throw LuaException.OutOfMemory();
        }
    }

    /// <summary>
    /// A managed hook cannot raise, so it hands over to the debug library's hook, which calls a function of the prelude
    /// that raises before every instruction. Other coroutines follow when their own hook next fires.
    /// </summary>
    private void Kill(LuaStack stack)
    {
        if (stack.Handle != Stack.Handle && stack.TryGrow(4))
        {
            stack.GetField(Registry, "_HOOKKEY"u8);
            _ = lua_pushthread(stack.Handle);
            PushPrelude(stack, "kill"u8);
            stack.Set(-3);
            stack.Pop();
            lua_sethook(stack.Handle, _raisingHook, CountHook, 1);
        }

        lua_sethook(Stack.Handle, _raisingHook, CountHook, 1);
    }

    private void Revive()
    {
        IsKilled = false;
        lua_sethook(Stack.Handle, (nint)(delegate* unmanaged[Cdecl]<nint, nint, void>)&OnCount, CountHook, HookInterval);
    }

    private LuaStatus Failure(int first)
    {
        if (IsKilled)
        {
            Revive();
            lua_settop(Stack.Handle, first - 1);
            var fault = _fault;
            _fault = null;
            fault?.Throw();
            Stack.PushString("killed"u8);
            return LuaStatus.Killed;
        }

        var isMemory = Stack.TypeOf(-1) == LuaType.String && Stack.ToBytes(-1).SequenceEqual("not enough memory"u8);
        return isMemory ? LuaStatus.OutOfMemory : LuaStatus.Error;
    }

    private int NoteError(LuaStack stack)
    {
        ErrorPosition = stack.Position();
        return LuaMessages.Translate(stack);
    }

    /// <summary>Leaves the prelude's table on the stack.</summary>
    private void RunPrelude(nint library)
    {
        using var resource = typeof(LuaState).Assembly.GetManifestResourceStream("prelude.lua")!;
        var source = new byte[resource.Length];
        resource.ReadExactly(source);
        string[] names = ["base", "coroutine", "debug", "math", "os", "string", "table"];
        var loaded = TryLoad(Stack, source, LuaFrames.Prelude);
        foreach (var name in names)
        {
            lua_pushcclosure(Stack.Handle, NativeLibrary.GetExport(library, "luaopen_" + name), 0);
            loaded &= lua_pcallk(Stack.Handle, 0, 1, 0, 0, 0) == 0;
        }

        if (!loaded || lua_pcallk(Stack.Handle, names.Length, 1, 0, 0, 0) != 0)
        {
            throw new InvalidOperationException($"The Lua prelude failed: {Encoding.Latin1.GetString(Stack.ToBytes(-1))}");
        }
    }
}
