using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Scripting.Lua;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Scripting;

/// <summary>Writes a script's result as RESP. Tables are read raw, so no script code runs.</summary>
/// <remarks>A small table can hold itself, or one large string many times. So both depth and size are limited.</remarks>
internal sealed class ReplyFromLua(ScriptRun run)
{
    private const int MaxDepth = 1000;
    private const int TablesPerPoll = 256;

    private long _end;
    private int _tables;
    private bool _isTooDeep;
    private bool _isKilled;

    private RespWriter Reply => run.Caller.Reply;

    private bool IsOver => _isKilled || Reply.Length > _end;

    /// <summary>Writes the value on top of the stack, or an error if that takes more than <paramref name="limit"/> bytes.</summary>
    public void Write(LuaStack stack, long limit)
    {
        var mark = Reply.Length;
        _end = Math.Min(mark + limit, ReplyLimit.EndOf(run.Caller));
        (_tables, _isTooDeep, _isKilled) = (0, false, false);
        Value(stack, stack.TypeOf(-1), depth: 0);
        if (IsOver && !_isKilled && _end < mark + limit)
        {
            ReplyLimit.Refuse(Reply, mark, run.Caller.Member, isWrite: true);
        }
        else if (IsOver)
        {
            Reply.Truncate(mark);
            Reply.Error(_isKilled ? ScriptErrors.Killed(run.IsFunction) : ScriptErrors.OutOfMemory(limit));
        }
    }

    /// <summary>Writes the value on top of the stack, and pops it.</summary>
    private void Value(LuaStack stack, LuaType type, int depth)
    {
        switch (type)
        {
            case LuaType.String:
                Reply.Bulk(stack.ToBytes(-1));
                break;
            case LuaType.Number:
                // What C's conversion gives on x64 for a number out of range.
                var number = stack.ToNumber(-1);
                Reply.Integer(Math.Abs(number) < -(double)long.MinValue ? (long)number : long.MinValue);
                break;
            case LuaType.Boolean when run.Inner.Reply.Protocol == 3 || stack.ToBoolean(-1):
                Boolean(stack.ToBoolean(-1));
                break;
            case LuaType.Table:
                Table(stack, depth);
                break;
            default:
                Reply.Null();
                break;
        }

        stack.Pop();
    }

    private void Boolean(bool value)
    {
        if (run.Inner.Reply.Protocol == 3)
        {
            Reply.Boolean(value);
        }
        else
        {
            Reply.Integer(1);
        }
    }

    private void Table(LuaStack stack, int depth)
    {
        _isKilled |= ++_tables % TablesPerPoll == 0 && run.Interrupt();
        _isTooDeep |= depth == MaxDepth || !stack.TryGrow(8);
        if (_isTooDeep)
        {
            Reply.Error("ERR reached lua stack limit"u8);
            return;
        }

        var table = stack.Top;
        if (!TryTyped(stack, table, depth))
        {
            List(stack, table, depth);
        }

        stack.Top = table;
    }

    /// <summary>A table whose field names a RESP type. Leaves what it looked up on the stack.</summary>
    private bool TryTyped(LuaStack stack, int table, int depth)
    {
        if (stack.GetField(table, "err"u8) == LuaType.String)
        {
            Reply.Error(ScriptErrors.Line(stack.ToBytes(-1)).Trim("\r\n"u8));
            stack.Top = table;
            run.Caller.IsErrorCounted = depth == 0 && ScriptErrors.IsCounted(stack);
        }
        else if (stack.GetField(table, "ok"u8) == LuaType.String)
        {
            Reply.Simple(ScriptErrors.Line(stack.ToBytes(-1)));
        }
        else if (stack.GetField(table, "double"u8) == LuaType.Number)
        {
            Reply.Double(stack.ToNumber(-1));
        }
        else if (stack.GetField(table, "big_number"u8) == LuaType.String)
        {
            var digits = stack.ToBytes(-1).ToArray().AsSpan();
            digits.Replace((byte)'\r', (byte)' ');
            digits.Replace((byte)'\n', (byte)' ');
            Reply.BigNumber(digits);
        }
        else
        {
            return (stack.GetField(table, "verbatim_string"u8) == LuaType.Table && TryVerbatim(stack))
                || TryPairs(stack, table, isMap: true, depth) || TryPairs(stack, table, isMap: false, depth);
        }

        return true;
    }

    private bool TryVerbatim(LuaStack stack)
    {
        if (stack.GetField(-1, "format"u8) != LuaType.String || stack.GetField(-2, "string"u8) != LuaType.String)
        {
            return false;
        }

        var format = ScriptErrors.Line(stack.ToBytes(-2));
        Reply.Verbatim(Encoding.Latin1.GetString(format[..Math.Min(format.Length, 3)]).PadRight(3), stack.ToBytes(-1));
        return true;
    }

    private bool TryPairs(LuaStack stack, int table, bool isMap, int depth)
    {
        stack.Top = table;
        if (stack.GetField(table, isMap ? "map"u8 : "set"u8) != LuaType.Table)
        {
            return false;
        }

        var (pairs, count) = (table + 1, 0);
        for (stack.PushNil(); stack.Next(pairs); stack.Pop())
        {
            count++;
        }

        if (isMap)
        {
            Reply.Map(count);
        }
        else
        {
            Reply.Set(count);
        }

        for (stack.PushNil(); !IsOver && stack.Next(pairs); stack.Top = pairs + 1)
        {
            stack.PushCopy(-2);
            Value(stack, stack.TypeOf(-1), depth + 1);
            if (isMap)
            {
                Value(stack, stack.TypeOf(-1), depth + 1);
            }
        }

        return true;
    }

    /// <summary>The items up to the first nil.</summary>
    private void List(LuaStack stack, int table, int depth)
    {
        var count = 0;
        for (stack.Top = table; stack.GetItem(table, count + 1) != LuaType.Nil; stack.Pop())
        {
            count++;
        }

        Reply.Array(count);
        for (var i = 1; i <= count && !IsOver; i++)
        {
            Value(stack, stack.GetItem(table, i), depth + 1);
        }
    }
}
