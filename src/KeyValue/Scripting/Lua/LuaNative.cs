using System.Runtime.InteropServices;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>
/// The part of Lua 5.4's C API that cannot raise an error, given valid arguments and an allocator that does not refuse.
/// Only calls that never allocate skip the GC transition, since the allocator is managed code.
/// </summary>
internal static unsafe partial class LuaNative
{
    public const string Name = "lua54";
    public const int Registry = -1_001_000;
    public const int CountHook = 8;

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int lua_gettop(nint state);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_settop(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int lua_absindex(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_pushvalue(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_rotate(nint state, int index, int count);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_copy(nint state, int from, int to);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial LuaType lua_type(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int lua_toboolean(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial double lua_tonumberx(nint state, int index, int* isNumber);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte* lua_tolstring(nint state, int index, nuint* length);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial nint lua_touserdata(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial nint lua_topointer(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_pushnil(nint state);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_pushnumber(nint state, double value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_pushinteger(nint state, long value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_pushboolean(nint state, int value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_pushlightuserdata(nint state, nint value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int lua_pushthread(nint state);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial LuaType lua_rawget(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial LuaType lua_rawgeti(nint state, int index, long key);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial ulong lua_rawlen(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int lua_next(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int lua_getmetatable(nint state, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial nint lua_getallocf(nint state, void** data);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial nint lua_gethook(nint state);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial void lua_sethook(nint state, nint hook, int mask, int count);

    [LibraryImport(Name)]
    public static partial nint lua_newstate(
        delegate* unmanaged[Cdecl]<void*, void*, nuint, nuint, void*> allocate, void* data);

    [LibraryImport(Name)]
    public static partial void lua_close(nint state);

    [LibraryImport(Name)]
    public static partial int lua_checkstack(nint state, int slots);

    [LibraryImport(Name)]
    public static partial void lua_pushlstring(nint state, byte* text, nuint length);

    [LibraryImport(Name)]
    public static partial void lua_pushcclosure(nint state, nint function, int upvalues);

    [LibraryImport(Name)]
    public static partial void lua_createtable(nint state, int items, int fields);

    [LibraryImport(Name)]
    public static partial void lua_rawset(nint state, int index);

    [LibraryImport(Name)]
    public static partial void lua_rawseti(nint state, int index, long key);

    [LibraryImport(Name)]
    public static partial int lua_setmetatable(nint state, int index);

    [LibraryImport(Name)]
    public static partial void lua_concat(nint state, int count);

    [LibraryImport(Name)]
    public static partial void lua_toclose(nint state, int index);

    [LibraryImport(Name)]
    public static partial int lua_pcallk(
        nint state, int arguments, int results, int handler, nint context, nint continuation);

    [LibraryImport(Name)]
    public static partial int lua_getstack(nint state, int level, Frame* frame);

    [LibraryImport(Name)]
    public static partial int lua_getinfo(nint state, byte* what, Frame* frame);

    [LibraryImport(Name)]
    public static partial int luaL_loadbufferx(nint state, byte* text, nuint length, byte* name, byte* mode);

    [LibraryImport(Name)]
    public static partial int luaL_ref(nint state, int table);

    [LibraryImport(Name)]
    public static partial void luaL_unref(nint state, int table, int reference);

    [LibraryImport(Name)]
    public static partial int lua_gc(nint state, int what);

    /// <summary>The start of <c>lua_Debug</c>, with room for the rest.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 256)]
    public struct Frame
    {
        public int Event;
        public byte* Name;
        public byte* NameKind;
        public byte* Kind;
        public byte* Source;
        public nuint SourceLength;
        public int Line;
    }
}
