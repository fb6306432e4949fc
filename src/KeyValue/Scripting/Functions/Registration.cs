using System.Text;
using Trefoil.KeyValue.Scripting.Lua;

namespace Trefoil.KeyValue.Scripting.Functions;

/// <summary>Reads the arguments of <c>register_function</c>: a name and a function, or one table of named ones.</summary>
internal sealed class Registration
{
    private const string Api = "server.register_function";

    /// <summary>The stack index to which the callback is copied from a table.</summary>
    private const int CallbackIndex = 2;

    private string? _name;
    private byte[]? _description;
    private ScriptFlags _flags;

    /// <summary>Adds the function to the library. Returns null, or the error without its code.</summary>
    public static string? Add(LuaStack stack, Library library)
    {
        var read = new Registration();
        var problem = stack.Top switch
        {
            1 => read.Named(stack),
            2 => read.Positional(stack),
            _ => $"wrong number of arguments to {Api}",
        };
        if (problem is null)
        {
            // What is registered is kept outside the interpreter, where its memory limit does not reach.
            stack.State.Reserve(library.Bytes += 128 + (2L * read._name!.Length) + (read._description?.Length ?? 0));
            stack.PushCopy(CallbackIndex);
            library.Functions.Add(new(read._name, stack.Keep(), read._flags, read._description));
        }

        return problem;
    }

    private static string? TextAt(LuaStack stack, int index) =>
        stack.TypeOf(index) is LuaType.String or LuaType.Number ? Encoding.Latin1.GetString(stack.ToBytes(index)) : null;

    private string? Positional(LuaStack stack) =>
        (_name = TextAt(stack, 1)) is null ? $"first argument to {Api} must be a string"
        : stack.TypeOf(CallbackIndex) != LuaType.Function ? $"second argument to {Api} must be a function"
        : null;

    private string? Named(LuaStack stack)
    {
        if (stack.TypeOf(1) != LuaType.Table)
        {
            return $"calling {Api} with a single argument is only applicable to Lua table (representing named arguments).";
        }

        stack.PushNil();
        stack.PushNil();
        while (stack.Next(1))
        {
            if (Field(stack) is { } problem)
            {
                return problem;
            }

            stack.Pop();
        }

        return _name is null ? $"{Api} must get a function name argument"
            : stack.TypeOf(CallbackIndex) != LuaType.Function ? $"{Api} must get a callback argument"
            : null;
    }

    /// <summary>The key and its value are on top of the stack.</summary>
    private string? Field(LuaStack stack)
    {
        if (stack.TypeOf(-2) is not (LuaType.String or LuaType.Number))
        {
            return $"named argument key given to {Api} is not a string";
        }

        switch (stack.TypeOf(-2) == LuaType.String ? TextAt(stack, -2)!.ToLowerInvariant() : "")
        {
            case "function_name":
                return (_name = TextAt(stack, -1)) is null ? $"function_name argument given to {Api} must be a string" : null;
            case "description":
                _description = TextAt(stack, -1) is null ? null : stack.ToBytes(-1).ToArray();
                return _description is null ? $"description argument given to {Api} must be a string" : null;
            case "callback":
                stack.PushCopy(-1);
                stack.Replace(CallbackIndex);
                return stack.TypeOf(-1) != LuaType.Function ? $"callback argument given to {Api} must be a function" : null;
            case "flags":
                return stack.TypeOf(-1) != LuaType.Table
                    ? $"flags argument to {Api} must be a table representing function flags"
                    : Flags(stack);
            default:
                return $"unknown argument given to {Api}";
        }
    }

    private string? Flags(LuaStack stack)
    {
        for (var i = 1; stack.GetItem(-1, i) != LuaType.Nil; i++)
        {
            var flag = Shebang.FlagOf(TextAt(stack, -1)?.ToLowerInvariant() ?? "");
            if (flag == ScriptFlags.None)
            {
                return "unknown flag given";
            }

            _flags |= flag;
            stack.Pop();
        }

        stack.Pop();
        return null;
    }
}
