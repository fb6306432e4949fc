using System.Buffers;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary><c>cjson.encode</c>.</summary>
internal readonly struct JsonEncoder(LuaStack stack, LuaBuffer buffer)
{
    private static readonly SearchValues<byte> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, 32).Select(code => (byte)code), .. "\"\\/\x7f"u8]);

    private readonly int _maxDepth = JsonLibrary.Get(stack, JsonSetting.EncodeDepth);
    private readonly int _precision = JsonLibrary.Get(stack, JsonSetting.Precision);

    public static int Encode(LuaStack stack)
    {
        stack.Check(stack.Top == 1, 1, "expected 1 argument");
        using var buffer = stack.State.RentBuffer();
        new JsonEncoder(stack, buffer).Write(0);
        return buffer.Push(stack);
    }

    /// <summary>Counts the keys and finds the largest, which is -1 unless all are positive integers.</summary>
    public static (int Count, long Max) MeasureArray(LuaStack stack, int table, bool countsAll)
    {
        var (count, max) = (0, 0L);
        for (stack.PushNil(); stack.Next(table); count++)
        {
            stack.State.Step();
            stack.Pop();
            var key = stack.TypeOf(-1) == LuaType.Number ? stack.ToNumber(-1) : 0;
            max = max >= 0 && key >= 1 && double.IsInteger(key) ? Math.Max(max, (long)key) : -1;
            if (max < 0 && !countsAll)
            {
                stack.Pop();
                break;
            }
        }

        return (count, max);
    }

    private LuaException Unfit(int index, string reason) => new($"Cannot serialise {stack.TypeName(index)}: {reason}");

    /// <summary>Writes and pops the value on top of the stack.</summary>
    private void Write(int depth)
    {
        stack.State.Step();
        switch (stack.TypeOf(-1))
        {
            case LuaType.String:
                WriteString(stack.StringAt(-1));
                break;
            case LuaType.Number:
                WriteNumber(-1);
                break;
            case LuaType.Boolean:
                buffer.Append(stack.ToBoolean(-1) ? "true"u8 : "false"u8);
                break;
            case LuaType.Nil or LuaType.LightUserData:
                buffer.Append("null"u8);
                break;
            case LuaType.Table:
                WriteTable(depth + 1);
                break;
            default:
                throw Unfit(-1, "type not supported");
        }

        stack.Pop();
    }

    private void WriteTable(int depth)
    {
        if (depth > _maxDepth || !stack.TryDescend())
        {
            throw new LuaException($"Cannot serialise, excessive nesting ({depth})");
        }

        var table = stack.Top;
        _ = stack.SeeThrough(table);
        var (count, max) = MeasureArray(stack, table, countsAll: false);
        if (max <= 0 || (max > count && IsTooSparse(count, max)))
        {
            WriteObject(table, depth);
            return;
        }

        for (long index = 1; index <= max; index++)
        {
            buffer.Append(index == 1 ? (byte)'[' : (byte)',');
            _ = stack.GetItem(table, index);
            Write(depth);
        }

        buffer.Append((byte)']');
    }

    private bool IsTooSparse(int count, long max)
    {
        long ratio = JsonLibrary.Get(stack, JsonSetting.SparseRatio);
        var isSparse = ratio > 0 && max > count * ratio && max > JsonLibrary.Get(stack, JsonSetting.SparseSafe);
        return isSparse && JsonLibrary.Get(stack, JsonSetting.SparseConvert) == 0
            ? throw Unfit(-1, "excessively sparse array")
            : isSparse;
    }

    private void WriteObject(int table, int depth)
    {
        buffer.Append((byte)'{');
        stack.PushNil();
        for (var isFirst = true; stack.Next(table); isFirst = false)
        {
            buffer.Append(isFirst ? [] : ","u8);
            switch (stack.TypeOf(-2))
            {
                case LuaType.String:
                    WriteString(stack.StringAt(-2));
                    break;
                case LuaType.Number:
                    buffer.Append((byte)'"');
                    WriteNumber(-2);
                    buffer.Append((byte)'"');
                    break;
                default:
                    throw Unfit(-2, "table key must be a number or string");
            }

            buffer.Append((byte)':');
            Write(depth);
        }

        buffer.Append((byte)'}');
    }

    private void WriteNumber(int index)
    {
        var value = stack.ToNumber(index);
        switch (double.IsFinite(value) ? 1 : JsonLibrary.Get(stack, JsonSetting.EncodeInvalidNumbers))
        {
            case 0:
                throw Unfit(index, "must not be NaN or Inf");
            case 1:
                buffer.AppendNumber(double.IsNaN(value) ? Math.Abs(value) : value, _precision);
                break;
            default:
                buffer.Append("null"u8);
                break;
        }
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        buffer.Append((byte)'"');
        for (int next; (next = text.IndexOfAny(Escaped)) >= 0; text = text[(next + 1)..])
        {
            stack.State.Step();
            buffer.Append(text[..next]);
            var symbol = text[next];
            var hex = "0123456789abcdef"u8;
            buffer.Append(JsonDecoder.Unescaped.IndexOf(symbol) is >= 0 and var known
                ? [(byte)'\\', JsonDecoder.Escapes[known]]
                : [(byte)'\\', (byte)'u', (byte)'0', (byte)'0', hex[symbol >> 4], hex[symbol & 15]]);
        }

        buffer.Append(text);
        buffer.Append((byte)'"');
    }
}
