namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>The settings of one <c>cjson</c> module. Their values index a Lua table that its functions share.</summary>
internal enum JsonSetting
{
    SparseConvert = 1,
    SparseRatio,
    SparseSafe,
    EncodeDepth,
    DecodeDepth,
    Precision,
    KeepBuffer,
    EncodeInvalidNumbers,
    DecodeInvalidNumbers,
}

/// <summary><c>cjson</c>, as Lua CJSON 2.1.0. As in Redis, changed settings outlast the script.</summary>
internal sealed class JsonLibrary
{
    private static readonly int[] Defaults = [0, 2, 10, 1000, 1000, 14, 1, 0, 1];

    private readonly (string Name, HostFunction Function)[] _functions;

    private JsonLibrary(LuaState state) => _functions =
    [
        ("decode", state.Bind(JsonDecoder.Decode)),
        ("decode_invalid_numbers", state.Bind(static s => Switch(Only(s, 1), 1, JsonSetting.DecodeInvalidNumbers))),
        ("decode_max_depth", state.Bind(static s => Number(Only(s, 1), 1, JsonSetting.DecodeDepth, 1))),
        ("encode", state.Bind(JsonEncoder.Encode)),
        ("encode_invalid_numbers", state.Bind(static s => Switch(Only(s, 1), 1, JsonSetting.EncodeInvalidNumbers))),
        ("encode_keep_buffer", state.Bind(static s => Switch(Only(s, 1), 1, JsonSetting.KeepBuffer))),
        ("encode_max_depth", state.Bind(static s => Number(Only(s, 1), 1, JsonSetting.EncodeDepth, 1))),
        ("encode_number_precision", state.Bind(static s => Number(Only(s, 1), 1, JsonSetting.Precision, 1, 14))),
        ("encode_sparse_array", state.Bind(SparseArray)),
        ("new", state.Bind(New)),
    ];

    public static void Open(LuaStack stack) => new JsonLibrary(stack.State).Fill(stack);

    /// <summary>A setting of the module whose function is running.</summary>
    public static int Get(LuaStack stack, JsonSetting setting)
    {
        _ = stack.GetItem(HostFunction.Upvalue(1), (int)setting);
        var value = (int)stack.ToNumber(-1);
        stack.Pop();
        return value;
    }

    public static void PushNull(LuaStack stack) => LuaNative.lua_pushlightuserdata(stack.Handle, 0);

    private static void Set(LuaStack stack, JsonSetting setting, int value)
    {
        stack.PushNumber(value);
        stack.SetItem(HostFunction.Upvalue(1), (int)setting);
    }

    private static LuaStack Only(LuaStack stack, int arguments)
    {
        stack.Check(stack.Top <= arguments, arguments + 1, "found too many arguments");
        stack.Top = arguments;
        return stack;
    }

    private static int SparseArray(LuaStack stack) =>
        Switch(Only(stack, 3), 1, JsonSetting.SparseConvert)
        + Number(stack, 2, JsonSetting.SparseRatio, 0)
        + Number(stack, 3, JsonSetting.SparseSafe, 0);

    private static int Number(LuaStack stack, int index, JsonSetting setting, int min, int max = int.MaxValue)
    {
        if (!stack.IsAbsent(index))
        {
            var value = (int)stack.CheckInteger(index);
            stack.Check(value >= min && value <= max, 1, $"expected integer between {min} and {max}");
            Set(stack, setting, value);
        }

        return stack.Return(Get(stack, setting));
    }

    private static int Switch(LuaStack stack, int index, JsonSetting setting)
    {
        if (stack.TypeOf(index) == LuaType.Boolean)
        {
            Set(stack, setting, stack.ToBoolean(index) ? 1 : 0);
        }
        else if (!stack.IsAbsent(index))
        {
            ReadOnlySpan<string> options = ["off", "on", "null"];
            Set(stack, setting, stack.CheckOption(index, setting == JsonSetting.EncodeInvalidNumbers ? options : options[..2]));
        }

        if (Get(stack, setting) is < 2 and var value)
        {
            stack.PushBoolean(value == 1);
            return 1;
        }

        return stack.Return("null"u8);
    }

    private int New(LuaStack stack)
    {
        stack.NewTable();
        Fill(stack);
        return 1;
    }

    private void Fill(LuaStack stack)
    {
        stack.NewTable(Defaults.Length);
        for (var index = 0; index < Defaults.Length; index++)
        {
            stack.PushNumber(Defaults[index]);
            stack.SetItem(-2, index + 1);
        }

        foreach (var (name, function) in _functions)
        {
            stack.PushString(name);
            stack.PushCopy(-2);
            function.Push(stack, 1);
            stack.Set(-4);
        }

        stack.Pop();
        PushNull(stack);
        stack.SetField(-2, "null"u8);
        stack.PushString("cjson"u8);
        stack.SetField(-2, "_NAME"u8);
        stack.PushString("2.1.0"u8);
        stack.SetField(-2, "_VERSION"u8);
    }
}
