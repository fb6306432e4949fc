namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary><c>table</c>. As in Lua 5.1 it ignores metamethods.</summary>
internal static class TableLibrary
{
    public static void Open(LuaStack stack)
    {
        stack.SetFunction("concat"u8, Concat);
        stack.SetFunction("getn"u8, static s => s.Return(Length(s)));
        stack.SetFunction("insert"u8, Insert);
        stack.SetFunction("maxn"u8, MaxKey);
        stack.SetFunction("remove"u8, Remove);
        stack.SetFunction("setn"u8, static _ => throw new LuaException("'setn' is obsolete"));
        stack.SetFunction("sort"u8, Sort);
    }

    private static int Length(LuaStack stack)
    {
        stack.CheckType(1, LuaType.Table);
        return stack.Length(1);
    }

    private static int Concat(LuaStack stack)
    {
        var separator = stack.IsAbsent(2) ? [] : stack.CheckBytes(2);
        var length = Length(stack);
        long first = (int)stack.OptionalInteger(3, 1);
        long last = (int)stack.OptionalInteger(4, length);
        using var buffer = stack.State.RentBuffer();
        for (var index = first; index <= last; index++)
        {
            stack.State.Step();
            _ = stack.GetItem(1, index);
            if (!buffer.TryAppend(stack, -1))
            {
                throw new LuaException($"invalid value ({stack.TypeName(-1)}) at index {index} in table for 'concat'");
            }

            stack.Pop();
            buffer.Append(index < last ? separator : []);
        }

        return buffer.Push(stack);
    }

    private static int Insert(LuaStack stack)
    {
        stack.CheckWritableTable(1);
        var end = stack.Length(1) + 1L;
        var position = stack.Top switch
        {
            2 => end,
            3 => (int)stack.CheckInteger(2),
            _ => throw new LuaException("wrong number of arguments to 'insert'"),
        };
        for (var index = end; index > position; index--)
        {
            Move(stack, index - 1, index);
        }

        stack.SetItem(1, position);
        return 0;
    }

    private static int Remove(LuaStack stack)
    {
        stack.CheckWritableTable(1);
        var last = stack.Length(1);
        var position = (int)stack.OptionalInteger(2, last);
        if (position < 1 || position > last)
        {
            return 0;
        }

        _ = stack.GetItem(1, position);
        for (; position < last; position++)
        {
            Move(stack, position + 1, position);
        }

        stack.PushNil();
        stack.SetItem(1, last);
        return 1;
    }

    private static void Move(LuaStack stack, long from, long to)
    {
        stack.State.Step();
        _ = stack.GetItem(1, from);
        stack.SetItem(1, to);
    }

    private static int MaxKey(LuaStack stack)
    {
        stack.CheckType(1, LuaType.Table);
        double max = 0;
        for (stack.PushNil(); stack.Next(1); stack.Pop())
        {
            stack.State.Step();
            max = stack.TypeOf(-2) == LuaType.Number ? Math.Max(max, stack.ToNumber(-2)) : max;
        }

        return stack.Return(max);
    }

    private static int Sort(LuaStack stack)
    {
        stack.CheckWritableTable(1);
        if (!stack.IsAbsent(2))
        {
            stack.CheckType(2, LuaType.Function);
        }

        stack.Top = 2;
        Sort(stack, 1, stack.Length(1));
        return 0;
    }

    /// <summary>Quicksort with the pivots of Lua 5.1, so that equal items end in the same order.</summary>
    private static void Sort(LuaStack stack, long low, long high)
    {
        while (low < high)
        {
            _ = Order(stack, low, high);
            var middle = (low + high) / 2;
            if (high - low > 1 && !Order(stack, low, middle))
            {
                _ = Order(stack, middle, high);
            }

            if (high - low <= 2)
            {
                return;
            }

            var pivot = Partition(stack, low, middle, high);
            if (pivot - low < high - pivot)
            {
                Sort(stack, low, pivot - 1);
                low = pivot + 1;
            }
            else
            {
                Sort(stack, pivot + 1, high);
                high = pivot - 1;
            }
        }
    }

    private static long Partition(LuaStack stack, long low, long middle, long high)
    {
        const int Pivot = 3;
        const int Item = 4;
        _ = stack.GetItem(1, middle);
        Swap(stack, middle, high - 1);
        var (up, down) = (low, high - 1);
        while (true)
        {
            while (Scan(stack, ++up, Item, Pivot))
            {
                CheckOrder(up <= high);
            }

            while (Scan(stack, --down, Pivot, Item))
            {
                CheckOrder(down >= low);
            }

            if (down < up)
            {
                stack.Pop();
                Swap(stack, high - 1, up);
                return up;
            }

            Swap(stack, up, down);
        }
    }

    private static void CheckOrder(bool isWithinRange)
    {
        if (!isWithinRange)
        {
            throw new LuaException("invalid order function for sorting");
        }
    }

    private static bool Scan(LuaStack stack, long index, int left, int right)
    {
        _ = stack.GetItem(1, index);
        var isLess = IsLess(stack, left, right);
        stack.Pop();
        return isLess;
    }

    /// <summary>Swaps two items if the second is less, and says whether it did.</summary>
    private static bool Order(LuaStack stack, long first, long second)
    {
        _ = stack.GetItem(1, first);
        _ = stack.GetItem(1, second);
        if (!IsLess(stack, 4, 3))
        {
            stack.Pop(2);
            return false;
        }

        stack.SetItem(1, first);
        stack.SetItem(1, second);
        return true;
    }

    private static void Swap(LuaStack stack, long first, long second)
    {
        _ = stack.GetItem(1, first);
        _ = stack.GetItem(1, second);
        stack.SetItem(1, first);
        stack.SetItem(1, second);
    }

    private static bool IsLess(LuaStack stack, int left, int right)
    {
        stack.State.Step();
        var type = stack.TypeOf(left);
        if (!stack.IsAbsent(2))
        {
            stack.PushCopy(2);
        }
        else if (type == LuaType.Number && stack.TypeOf(right) == type)
        {
            return stack.ToNumber(left) < stack.ToNumber(right);
        }
        else if (type == LuaType.String && stack.TypeOf(right) == type)
        {
            var text = stack.StringAt(left);
            stack.State.Step(text.Length / LuaArguments.BytesPerStep);
            return text.SequenceCompareTo(stack.StringAt(right)) < 0;
        }
        else
        {
            stack.State.PushPrelude(stack, "less"u8);
        }

        stack.PushCopy(left);
        stack.PushCopy(right);
        stack.Call(2);
        var isLess = stack.ToBoolean(-1);
        stack.Pop();
        return isLess;
    }
}
