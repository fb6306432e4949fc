using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static Trefoil.KeyValue.Scripting.Lua.LuaNative;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>A delegate that Lua can call. All of them are entered through <see cref="Enter"/>.</summary>
internal sealed unsafe class HostFunction : IDisposable
{
    private readonly LuaState _state;
    private readonly LuaFunction _function;
    private GCHandle<HostFunction> _self;

    public HostFunction(LuaState state, LuaFunction function)
    {
        _state = state;
        _function = function;
        _self = new GCHandle<HostFunction>(this);
    }

    /// <summary>Set for the error handler, whose own failure would call it again.</summary>
    public bool IsHandler { get; set; }

    /// <summary>The index of a value that was given to <see cref="Push"/>, counted from 1.</summary>
    public static int Upvalue(int number) => Registry - 1 - number;

    /// <summary>Pops <paramref name="upvalues"/> values and pushes a closure that holds them.</summary>
    public void Push(LuaStack stack, int upvalues = 0)
    {
        lua_pushlightuserdata(stack.Handle, GCHandle<HostFunction>.ToIntPtr(_self));
        stack.Insert(-1 - upvalues);
        lua_pushcclosure(stack.Handle, (nint)(delegate* unmanaged[Cdecl]<nint, int>)&Enter, upvalues + 1);
    }

    public void Dispose() => _self.Dispose();

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Enter(nint thread)
    {
        var target = GCHandle<HostFunction>.FromIntPtr(lua_touserdata(thread, Upvalue(0))).Target;
        var state = target._state;
        var stack = new LuaStack(state, thread);
        var heap = state.Heap;
        var mayRefuse = heap->MayRefuse;
        heap->MayRefuse = false;
        int results;
        try
        {
            if (target.IsHandler)
            {
                results = target._function(stack);
            }
            else if (state.IsKilled)
            {
                results = stack.Fail("killed"u8);
            }
            else
            {
                state.Step();
                results = target._function(stack);
                state.Reserve(0);
            }
        }
        catch (Exception exception)
        {
            PushError(stack, exception);
            results = LuaStack.Raise;
        }

        if (results < 0)
        {
            RaiseAfterReturn(stack);
            results = 0;
        }

        heap->MayRefuse = mayRefuse;
        return results;
    }

    private static void PushError(LuaStack stack, Exception exception)
    {
        if (exception is LuaException { IsOnStack: true })
        {
            return;
        }

        stack.Top = 0;
        if ((exception is OutOfMemoryException ? LuaException.OutOfMemory() : exception) is LuaException error)
        {
            stack.PushString(error.HasPosition ? LuaFrames.Where(stack, 1) + error.Message : error.Message);
            return;
        }

        stack.State.Abort(exception);
        stack.PushString("killed"u8);
    }

    /// <summary>
    /// Leaves the error in a to-be-closed slot. Lua closes the slot once the managed frame has returned, and its
    /// <c>__close</c> raises the error. So a call that succeeds pays for no wrapper.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void RaiseAfterReturn(LuaStack stack)
    {
        lua_copy(stack.Handle, -1, 1);
        stack.Top = 1;
        stack.PushKept(stack.State.ErrorBox);
        stack.Insert(1);
        stack.SetItem(1, 1);
        lua_toclose(stack.Handle, 1);
    }
}
