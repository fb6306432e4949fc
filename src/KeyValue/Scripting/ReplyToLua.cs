using System.Globalization;
using Trefoil.KeyValue.Scripting.Lua;

namespace Trefoil.KeyValue.Scripting;

/// <summary>Turns a command's reply into a Lua value. The reply is this server's own, so it is whole and shallow.</summary>
internal static class ReplyToLua
{
    /// <summary>Pushes the first value of <paramref name="reply"/>, and moves past it.</summary>
    public static void Push(LuaStack stack, ref ReadOnlySpan<byte> reply)
    {
        var (type, end) = ((char)reply[0], reply.IndexOf((byte)'\r'));
        var line = reply[1..end];
        reply = reply[(end + 2)..];
        switch (type)
        {
            case '$' or '*' when line[0] == '-':
                stack.PushBoolean(false);
                break;
            case '$':
                stack.PushString(Body(ref reply, line));
                break;
            case ':':
                stack.PushNumber(Integer(line));
                break;
            case '+' or '(':
                stack.PushString(line);
                Wrap(stack, type == '+' ? "ok"u8 : "big_number"u8);
                break;
            case '-':
                ScriptErrors.Push(stack, line, isCounted: true);
                break;
            case '#':
                stack.PushBoolean(line[0] == 't');
                break;
            case ',':
                stack.PushNumber(Double(line));
                Wrap(stack, "double"u8);
                break;
            case '=':
                Verbatim(stack, Body(ref reply, line));
                break;
            case '*' or '>' or '%' or '~' or '|':
                Aggregate(stack, ref reply, type, (int)Integer(line));
                break;
            default:
                stack.PushNil();
                break;
        }
    }

    private static void Aggregate(LuaStack stack, ref ReadOnlySpan<byte> reply, char type, int count)
    {
        if (!stack.TryGrow(8))
        {
            throw LuaException.OutOfMemory();
        }

        if (type is '*' or '>')
        {
            stack.NewTable(count);
            for (var i = 1; i <= count; i++)
            {
                Push(stack, ref reply);
                stack.SetItem(-2, i);
            }

            return;
        }

        stack.NewTable(fields: count);
        for (var i = 0; i < count; i++)
        {
            Push(stack, ref reply);
            if (type == '~')
            {
                stack.PushBoolean(true);
            }
            else
            {
                Push(stack, ref reply);
            }

            stack.Set(-3);
        }

        if (type == '|')
        {
            // Scripts do not see attributes, only the reply that follows them.
            stack.Pop();
            Push(stack, ref reply);
        }
        else
        {
            Wrap(stack, type == '%' ? "map"u8 : "set"u8);
        }
    }

    private static void Verbatim(LuaStack stack, ReadOnlySpan<byte> body)
    {
        stack.PushString(body[4..]);
        Wrap(stack, "string"u8);
        stack.PushString(body[..3]);
        stack.SetField(-2, "format"u8);
        Wrap(stack, "verbatim_string"u8);
    }

    /// <summary>Replaces the value on top by a table that has it in one field.</summary>
    public static void Wrap(LuaStack stack, ReadOnlySpan<byte> field)
    {
        stack.NewTable(fields: 1);
        stack.Insert(-2);
        stack.SetField(-2, field);
    }

    private static ReadOnlySpan<byte> Body(scoped ref ReadOnlySpan<byte> reply, scoped ReadOnlySpan<byte> length)
    {
        var body = reply[..(int)Integer(length)];
        reply = reply[(body.Length + 2)..];
        return body;
    }

    private static long Integer(ReadOnlySpan<byte> line)
    {
        var value = 0L;
        foreach (var digit in line[(line[0] == '-' ? 1 : 0)..])
        {
            value = (value * 10) + (digit - '0');
        }

        return line[0] == '-' ? -value : value;
    }

    private static double Double(ReadOnlySpan<byte> line) =>
        line.EndsWith("inf"u8) ? (line[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity)
        : double.TryParse(line, CultureInfo.InvariantCulture, out var value) ? value
        : double.NaN;
}
