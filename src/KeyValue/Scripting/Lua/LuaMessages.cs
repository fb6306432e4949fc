using System.Text;
using System.Text.RegularExpressions;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>Rewords the errors of the Lua 5.4 virtual machine as Lua 5.1 words them.</summary>
internal static partial class LuaMessages
{
    private const int MaxLength = 1024;

    /// <summary>Rewords the error value on top of the stack, and returns 1.</summary>
    public static int Translate(LuaStack stack)
    {
        if (stack.TypeOf(-1) != LuaType.String || stack.Length(-1) > MaxLength)
        {
            return 1;
        }

        var message = PreludePosition().Replace(Encoding.Latin1.GetString(stack.ToBytes(-1)), "");
        message = Operand().Replace(message, static match =>
        {
            var (action, type, kind, name) = (match.Groups[1], match.Groups[2], match.Groups[3].Value, match.Groups[4].Value);
            return kind is "local" or "global" or "field" or "upvalue" or "method"
                ? $"{action} {kind} '{(name == "integer index" ? "?" : name)}' ({type})"
                : $"{action} {type}";
        });
        message = LoopValue().Replace(message, "$1 must be a number");
        stack.Pop();
        stack.PushString(Yield().Replace(message, "attempt to yield across metamethod/C-call boundary"));
        return 1;
    }

    [GeneratedRegex(@"^prelude:\d+: ")]
    private static partial Regex PreludePosition();

    [GeneratedRegex(@"(attempt to (?:index|call|perform arithmetic on|get length of)) (a \w+ value) \(([a-z ]+) '(.*)'\)$")]
    private static partial Regex Operand();

    [GeneratedRegex(@"bad ('for' (?:initial value|limit|step)) \(number expected, got \w+\)$")]
    private static partial Regex LoopValue();

    [GeneratedRegex("attempt to yield (?:from outside a coroutine|across a C-call boundary)$")]
    private static partial Regex Yield();
}
