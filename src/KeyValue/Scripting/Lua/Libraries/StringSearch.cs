using System.Buffers;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>The functions of <c>string</c> that take a pattern.</summary>
internal static class StringSearch
{
    private static readonly SearchValues<byte> Specials = SearchValues.Create("^$*+?.([%-"u8);

    public static void Open(LuaStack stack)
    {
        var iterator = stack.State.Bind(NextMatch);
        stack.SetFunction("find"u8, static s => Find(s, wantsPositions: true));
        stack.SetFunction("gfind"u8, s => AllMatches(s, iterator));
        stack.SetFunction("gmatch"u8, s => AllMatches(s, iterator));
        stack.SetFunction("gsub"u8, Substitute);
        stack.SetFunction("match"u8, static s => Find(s, wantsPositions: false));
    }

    private static int Find(LuaStack stack, bool wantsPositions)
    {
        var text = stack.CheckBytes(1);
        var pattern = stack.CheckBytes(2);
        var start = (int)Math.Clamp(StringLibrary.Position(stack.OptionalInteger(3, 1), text.Length) - 1, 0, text.Length);
        stack.State.Step(pattern.Length / LuaArguments.BytesPerStep);
        if (wantsPositions && (stack.ToBoolean(4) || !LuaNumbers.BeforeZero(pattern).ContainsAny(Specials)))
        {
            var found = FindPlain(stack.State, text, pattern, start);
            return found < 0 ? stack.ReturnNil() : stack.Return(found + 1) + stack.Return(found + pattern.Length);
        }

        var isAnchored = pattern is [(byte)'^', ..];
        var matcher = new PatternMatcher(stack, text, isAnchored ? pattern[1..] : pattern);
        for (var last = isAnchored ? start : text.Length; start <= last; start++)
        {
            if (matcher.MatchAt(start) is not PatternMatcher.NoMatch and var end)
            {
                var positions = wantsPositions ? stack.Return(start + 1) + stack.Return(end) : 0;
                return positions + matcher.PushCaptures(start, end, orWhole: !wantsPositions);
            }
        }

        return stack.ReturnNil();
    }

    /// <summary>Looks for a short prefix first, since one search for a long string can take quadratic time.</summary>
    private static int FindPlain(LuaState state, ReadOnlySpan<byte> text, ReadOnlySpan<byte> wanted, int start)
    {
        var prefix = wanted[..Math.Min(wanted.Length, 32)];
        for (int skipped; (skipped = text[start..].IndexOf(prefix)) >= 0; start++)
        {
            state.Step(1 + (((long)skipped + wanted.Length) / LuaArguments.BytesPerStep));
            start += skipped;
            if (text[start..].StartsWith(wanted))
            {
                return start;
            }
        }

        state.Step((text.Length - start) / LuaArguments.BytesPerStep);
        return -1;
    }

    private static int AllMatches(LuaStack stack, HostFunction iterator)
    {
        _ = stack.CheckBytes(1);
        _ = stack.CheckBytes(2);
        stack.Top = 2;
        stack.PushNumber(0);
        iterator.Push(stack, 3);
        return 1;
    }

    private static int NextMatch(LuaStack stack)
    {
        var text = stack.StringAt(HostFunction.Upvalue(1));
        var matcher = new PatternMatcher(stack, text, stack.StringAt(HostFunction.Upvalue(2)));
        for (var start = (int)stack.ToNumber(HostFunction.Upvalue(3)); start <= text.Length; start++)
        {
            if (matcher.MatchAt(start) is not PatternMatcher.NoMatch and var end)
            {
                stack.PushNumber(Math.Max(end, start + 1));
                stack.Replace(HostFunction.Upvalue(3));
                return matcher.PushCaptures(start, end);
            }
        }

        return 0;
    }

    private static int Substitute(LuaStack stack)
    {
        var text = stack.CheckBytes(1);
        var pattern = stack.CheckBytes(2);
        var most = (int)stack.OptionalInteger(4, text.Length + 1);
        var isText = stack.IsText(3);
        stack.Check(isText || stack.TypeOf(3) is LuaType.Function or LuaType.Table, 3, "string/function/table expected");
        var isAnchored = pattern is [(byte)'^', ..];
        var matcher = new PatternMatcher(stack, text, isAnchored ? pattern[1..] : pattern);
        using var buffer = stack.State.RentBuffer();
        var (count, copied) = (0, 0);
        for (int at = 0, last = isAnchored ? 0 : text.Length; at <= last && count < most;)
        {
            var end = matcher.MatchAt(at);
            if (end != PatternMatcher.NoMatch)
            {
                buffer.Append(text[copied..at]);
                var isReplaced = isText
                    ? Expand(stack, matcher, text, at, end, buffer)
                    : Ask(stack, matcher, at, end, buffer);
                copied = isReplaced ? end : at;
                count++;
            }

            at = Math.Max(end, at + 1);
        }

        buffer.Append(text[copied..]);
        return buffer.Push(stack) + stack.Return(count);
    }

    /// <summary>Appends the replacement string, with captures for <c>%0</c> to <c>%9</c>.</summary>
    private static bool Expand(
        LuaStack stack, in PatternMatcher matcher, ReadOnlySpan<byte> text, int start, int end, LuaBuffer buffer)
    {
        var template = stack.ToBytes(3);
        for (int next; (next = template.IndexOf((byte)'%')) >= 0; template = template[Math.Min(next + 2, template.Length)..])
        {
            stack.State.Step();
            buffer.Append(template[..next]);
            var code = next + 1 < template.Length ? template[next + 1] : (byte)0;
            if (code is > (byte)'0' and <= (byte)'9')
            {
                matcher.PushCapture(code - '1', start, end);
                _ = buffer.TryAppend(stack, -1);
                stack.Pop();
            }
            else
            {
                buffer.Append(code == '0' ? text[start..end] : [code]);
            }
        }

        buffer.Append(template);
        return true;
    }

    /// <summary>
    /// Appends what the function or table gives for the match, and returns false if the match is to stay.
    /// </summary>
    private static bool Ask(LuaStack stack, in PatternMatcher matcher, int start, int end, LuaBuffer buffer)
    {
        if (stack.TypeOf(3) == LuaType.Function)
        {
            stack.PushCopy(3);
            stack.Call(matcher.PushCaptures(start, end));
        }
        else if (stack.HasMetatable(3))
        {
            stack.PushCopy(3);
            matcher.PushCapture(0, start, end);
            stack.Call("index"u8, 2);
        }
        else
        {
            matcher.PushCapture(0, start, end);
            _ = stack.Get(3);
        }

        var replaces = stack.ToBoolean(-1);
        if (replaces && !buffer.TryAppend(stack, -1))
        {
            throw new LuaException($"invalid replacement value (a {stack.TypeName(-1)})");
        }

        stack.Pop();
        return replaces;
    }
}
