using System.Runtime.CompilerServices;
using System.Text;
using static Trefoil.KeyValue.Scripting.Lua.LuaNative;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>Reads arguments 1 to <see cref="LuaStack.Top"/>, pushes results and returns their number.</summary>
internal delegate int LuaFunction(LuaStack stack);

/// <summary>
/// The stack of one Lua thread. Indexes are those of Lua's C API. Tables are accessed raw, so nothing here runs script
/// code or raises a Lua error. There is room for 16 pushes; <see cref="TryGrow"/> makes more.
/// </summary>
internal readonly unsafe struct LuaStack(LuaState state, nint handle)
{
    /// <summary>What a host function returns to raise the value on top of the stack.</summary>
    public const int Raise = -1;

    /// <summary>As a number of results: as many as the function returns.</summary>
    public const int AllResults = -1;

    public LuaState State { get; } = state;

    public nint Handle { get; } = handle;

    public int Top
    {
        get => lua_gettop(Handle);
        set => lua_settop(Handle, value);
    }

    public bool TryGrow(int slots) => lua_checkstack(Handle, slots) != 0;

    public void Pop(int count = 1) => lua_settop(Handle, -count - 1);

    public int Absolute(int index) => index > 0 ? index : lua_absindex(Handle, index);

    /// <summary>Moves the top value to <paramref name="index"/>, shifting the others up.</summary>
    public void Insert(int index) => lua_rotate(Handle, index, 1);

    public void Remove(int index)
    {
        lua_rotate(Handle, index, -1);
        Pop();
    }

    /// <summary>Pops a value and stores it at <paramref name="index"/>.</summary>
    public void Replace(int index)
    {
        lua_copy(Handle, -1, index);
        Pop();
    }

    public LuaType TypeOf(int index) => lua_type(Handle, index);

    public bool ToBoolean(int index) => lua_toboolean(Handle, index) != 0;

    /// <summary>The value of a number. <see cref="TryNumber"/> also converts strings.</summary>
    public double ToNumber(int index) => lua_tonumberx(Handle, index, null);

    public bool TryNumber(int index, out double value)
    {
        var type = TypeOf(index);
        if (type != LuaType.String)
        {
            value = type == LuaType.Number ? ToNumber(index) : 0;
            return type == LuaType.Number;
        }

        var text = StringAt(index);
        State.Charge(text.Length / 8);
        return LuaNumbers.TryParse(text, out value);
    }

    /// <summary>
    /// The bytes of a string, valid while Lua holds it. A number is first replaced by its text, so do not pass the key
    /// of a traversal. Other types give an empty span.
    /// </summary>
    public ReadOnlySpan<byte> ToBytes(int index)
    {
        if (TypeOf(index) == LuaType.Number)
        {
            ReplaceByText(Absolute(index));
        }

        return StringAt(index);
    }

    public void PushNil() => lua_pushnil(Handle);

    public void PushBoolean(bool value) => lua_pushboolean(Handle, value ? 1 : 0);

    public void PushNumber(double value) => lua_pushnumber(Handle, value);

    public void PushString(scoped ReadOnlySpan<byte> value)
    {
        fixed (byte* bytes = value)
        {
            lua_pushlstring(Handle, bytes, (nuint)value.Length);
        }
    }

    /// <summary>Pushes text in which each character is one byte (Latin-1).</summary>
    public void PushString(string value) => PushString(Encoding.Latin1.GetBytes(value));

    public void PushCopy(int index) => lua_pushvalue(Handle, index);

    /// <summary>The delegate lives as long as the state, so push each one once.</summary>
    public void PushFunction(LuaFunction function) => State.Bind(function).Push(this);

    public void NewTable(int items = 0, int fields = 0) => lua_createtable(Handle, items, fields);

    /// <summary>The length of a table or string.</summary>
    public int Length(int index) => (int)Math.Min(lua_rawlen(Handle, index), int.MaxValue);

    /// <summary>Pushes <c>table[key]</c>.</summary>
    public LuaType GetItem(int table, long key) => lua_rawgeti(Handle, table, key);

    /// <summary>Pops a value into <c>table[key]</c>.</summary>
    public void SetItem(int table, long key) => lua_rawseti(Handle, table, key);

    /// <summary>Pushes <c>table[name]</c>.</summary>
    public LuaType GetField(int table, ReadOnlySpan<byte> name)
    {
        PushString(name);
        return Get(table is < 0 and > Registry ? table - 1 : table);
    }

    /// <summary>Pops a value into <c>table[name]</c>.</summary>
    public void SetField(int table, ReadOnlySpan<byte> name)
    {
        PushString(name);
        Insert(-2);
        lua_rawset(Handle, table is < 0 and > Registry ? table - 1 : table);
    }

    /// <summary>Sets a field of the table on top of the stack to a host function.</summary>
    public void SetFunction(ReadOnlySpan<byte> name, LuaFunction function)
    {
        PushFunction(function);
        SetField(-2, name);
    }

    /// <summary>Replaces the key on top of the stack by its value in the table.</summary>
    public LuaType Get(int table) => lua_rawget(Handle, table);

    /// <summary>Pops a value and the key below it into the table.</summary>
    /// <exception cref="LuaException">The key is nil or NaN.</exception>
    public void Set(int table)
    {
        var type = TypeOf(-2);
        if (type == LuaType.Nil || (type == LuaType.Number && double.IsNaN(ToNumber(-2))))
        {
            throw new LuaException(type == LuaType.Nil ? "table index is nil" : "table index is NaN")
            {
                HasPosition = false,
            };
        }

        lua_rawset(Handle, table);
    }

    /// <summary>Pops a key (nil at first, then the last one unchanged) and pushes the next key and its value.</summary>
    public bool Next(int table) => lua_next(Handle, table) != 0;

    /// <summary>Pops a value and keeps it until <see cref="Release"/>.</summary>
    public int Keep() => luaL_ref(Handle, Registry);

    public void PushKept(int reference) => lua_rawgeti(Handle, Registry, reference);

    public void Release(int reference) => luaL_unref(Handle, Registry, reference);

    /// <summary>Pushes the message, for <c>return stack.Fail(...)</c> in a host function.</summary>
    public int Fail(ReadOnlySpan<byte> message)
    {
        PushString(message);
        return Raise;
    }

    /// <summary>Replaces the table on top of the stack by a view of it that scripts cannot change.</summary>
    public void MakeReadOnly() => State.CallPrelude(this, "readonly"u8, 1);

    /// <summary>The chunk name and line of the innermost script function that is running.</summary>
    public (string Source, int Line) Position() => LuaFrames.Innermost(this);

    /// <summary>As <see cref="ToBytes"/>, for a value that is known not to be a number.</summary>
    internal ReadOnlySpan<byte> StringAt(int index)
    {
        nuint length;
        var bytes = lua_tolstring(Handle, index, &length);
        return new ReadOnlySpan<byte>(bytes, (int)length);
    }

    [SkipLocalsInit]
    private void ReplaceByText(int index)
    {
        Span<byte> text = stackalloc byte[LuaNumbers.MaxLength];
        PushString(text[..LuaNumbers.Format(ToNumber(index), text)]);
        Replace(index);
    }
}
