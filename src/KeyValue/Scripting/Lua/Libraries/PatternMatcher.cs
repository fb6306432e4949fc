using System.Runtime.CompilerServices;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary>
/// Matches a Lua 5.1 pattern by backtracking. It counts its steps, so a script that is stuck in it can be killed.
/// </summary>
internal ref struct PatternMatcher(LuaStack stack, ReadOnlySpan<byte> text, ReadOnlySpan<byte> pattern)
{
    public const int NoMatch = -1;

    private const int MaxCaptures = 32;
    private const int Unfinished = -1;
    private const int PositionOnly = -2;

    private readonly LuaStack _stack = stack;
    private readonly ReadOnlySpan<byte> _text = text;
    private readonly ReadOnlySpan<byte> _pattern = LuaNumbers.BeforeZero(pattern);
    private Captures _captures;
    private int _count;

    /// <summary>Returns the end of a match that starts exactly there.</summary>
    public int MatchAt(int start)
    {
        _count = 0;
        return Match(start, 0, 0);
    }

    /// <summary>Pushes the captures, or else the whole match if that is wanted, and returns their number.</summary>
    public readonly int PushCaptures(int start, int end, bool orWhole = true)
    {
        var count = _count == 0 && orWhole ? 1 : _count;
        if (!_stack.TryGrow(count + 4))
        {
            throw new LuaException("stack overflow (too many captures)");
        }

        for (var index = 0; index < count; index++)
        {
            PushCapture(index, start, end);
        }

        return count;
    }

    public readonly void PushCapture(int index, int start, int end)
    {
        if (index >= _count)
        {
            _ = index == 0 ? _stack.Return(_text[start..end]) : throw new LuaException("invalid capture index");
            return;
        }

        var capture = _captures[index];
        _ = capture.Length switch
        {
            Unfinished => throw new LuaException("unfinished capture"),
            PositionOnly => _stack.Return(capture.Start + 1),
            _ => _stack.Return(_text.Slice(capture.Start, capture.Length)),
        };
    }

    private static bool IsInClass(char symbol, char name)
    {
        bool? isIn = (char.IsAsciiLetter(name) ? (char)(name | 32) : name) switch
        {
            'a' => char.IsAsciiLetter(symbol),
            'c' => symbol is < ' ' or '\x7f',
            'd' => char.IsAsciiDigit(symbol),
            'l' => char.IsAsciiLetterLower(symbol),
            'p' => symbol is > ' ' and < '\x7f' && !char.IsAsciiLetterOrDigit(symbol),
            's' => symbol is ' ' or (>= '\t' and <= '\r'),
            'u' => char.IsAsciiLetterUpper(symbol),
            'w' => char.IsAsciiLetterOrDigit(symbol),
            'x' => char.IsAsciiHexDigit(symbol),
            'z' => symbol == 0,
            _ => null,
        };
        return isIn is { } found ? found == char.IsAsciiLetterLower(name) : symbol == name;
    }

    private readonly char Pattern(int at) => at < _pattern.Length ? (char)_pattern[at] : '\0';

    private int Match(int at, int item, int depth)
    {
        if (depth > 32 && !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new LuaException("pattern too complex");
        }

        while (at != NoMatch)
        {
            _stack.State.Step();
            switch (Pattern(item))
            {
                case '\0':
                    return at;
                case '(':
                    return Open(at, item, depth + 1);
                case ')':
                    return Close(at, item, depth + 1);
                case '$' when Pattern(item + 1) == '\0':
                    return at == _text.Length ? at : NoMatch;
                case '%' when Pattern(item + 1) is 'b' or 'f' or (>= '0' and <= '9'):
                    (at, item) = MatchSpecial(at, item);
                    continue;
            }

            var end = ItemEnd(item);
            switch (Pattern(end))
            {
                case '?':
                    if (Accepts(at, item, end) && Match(at + 1, end + 1, depth + 1) is not NoMatch and var found)
                    {
                        return found;
                    }

                    item = end + 1;
                    break;
                case '*' or '+':
                    return Longest(at, item, end, depth + 1);
                case '-':
                    return Shortest(at, item, end, depth + 1);
                default:
                    (at, item) = (Accepts(at, item, end) ? at + 1 : NoMatch, end);
                    break;
            }
        }

        return NoMatch;
    }

    private int Longest(int at, int item, int end, int depth)
    {
        var last = at;
        for (; Accepts(last, item, end); last++)
        {
            _stack.State.Step();
        }

        var found = NoMatch;
        for (var least = Pattern(end) == '+' ? at + 1 : at; last >= least && found == NoMatch; last--)
        {
            found = Match(last, end + 1, depth);
        }

        return found;
    }

    private int Shortest(int at, int item, int end, int depth)
    {
        int found;
        while ((found = Match(at, end + 1, depth)) == NoMatch && Accepts(at, item, end))
        {
            at++;
        }

        return found;
    }

    private int Open(int at, int item, int depth)
    {
        if (_count == MaxCaptures)
        {
            throw new LuaException("too many captures");
        }

        var isPosition = Pattern(item + 1) == ')';
        _captures[_count++] = (at, isPosition ? PositionOnly : Unfinished);
        var found = Match(at, item + (isPosition ? 2 : 1), depth);
        _count -= found == NoMatch ? 1 : 0;
        return found;
    }

    private int Close(int at, int item, int depth)
    {
        var index = _count - 1;
        while (index >= 0 && _captures[index].Length != Unfinished)
        {
            index--;
        }

        if (index < 0)
        {
            throw new LuaException("invalid pattern capture");
        }

        _captures[index].Length = at - _captures[index].Start;
        var found = Match(at, item + 1, depth);
        if (found == NoMatch)
        {
            _captures[index].Length = Unfinished;
        }

        return found;
    }

    /// <summary>A balanced pair, a frontier or a back reference.</summary>
    private readonly (int At, int Item) MatchSpecial(int at, int item)
    {
        if (Pattern(item + 1) == 'b')
        {
            return Pattern(item + 3) == '\0'
                ? throw new LuaException("unbalanced pattern")
                : (Balanced(at, Pattern(item + 2), Pattern(item + 3)), item + 4);
        }

        if (Pattern(item + 1) == 'f')
        {
            var end = Pattern(item + 2) == '['
                ? ItemEnd(item + 2)
                : throw new LuaException("missing '[' after '%f' in pattern");
            var isFrontier = !IsInSet(at == 0 ? '\0' : (char)_text[at - 1], item + 2, end)
                && IsInSet(at == _text.Length ? '\0' : (char)_text[at], item + 2, end);
            return (isFrontier ? at : NoMatch, end);
        }

        var index = Pattern(item + 1) - '1';
        if (index < 0 || index >= _count || _captures[index].Length == Unfinished)
        {
            throw new LuaException("invalid capture index");
        }

        var (start, length) = _captures[index];
        _stack.State.Step(length / LuaArguments.BytesPerStep);
        return (length >= 0 && _text[at..].StartsWith(_text.Slice(start, length)) ? at + length : NoMatch, item + 2);
    }

    private readonly int Balanced(int at, char open, char close)
    {
        if (at == _text.Length || _text[at] != open)
        {
            return NoMatch;
        }

        for (var level = 1; ++at < _text.Length;)
        {
            _stack.State.Step();
            level += _text[at] == close ? -1 : _text[at] == open ? 1 : 0;
            if (level == 0)
            {
                return at + 1;
            }
        }

        return NoMatch;
    }

    /// <summary>The end of the single character, class or set that starts there.</summary>
    private readonly int ItemEnd(int item)
    {
        if (Pattern(item) == '%')
        {
            return Pattern(item + 1) != '\0' ? item + 2 : throw new LuaException("malformed pattern (ends with '%')");
        }

        if (Pattern(item) != '[')
        {
            return item + 1;
        }

        var at = item + (Pattern(item + 1) == '^' ? 2 : 1);
        do
        {
            at += Pattern(at) switch
            {
                '\0' => throw new LuaException("malformed pattern (missing ']')"),
                '%' => 2,
                _ => 1,
            };
        }
        while (Pattern(at) != ']');
        _stack.State.Step(at - item);
        return at + 1;
    }

    private readonly bool Accepts(int at, int item, int end) => at < _text.Length && Pattern(item) switch
    {
        '.' => true,
        '%' => IsInClass((char)_text[at], Pattern(item + 1)),
        '[' => IsInSet((char)_text[at], item, end),
        var literal => literal == _text[at],
    };

    private readonly bool IsInSet(char symbol, int item, int end)
    {
        _stack.State.Step(end - item);
        var isNegated = Pattern(item + 1) == '^';
        for (var at = item + (isNegated ? 2 : 1); at < end - 1; at++)
        {
            var first = Pattern(at);
            var isIn = first == '%' ? IsInClass(symbol, Pattern(++at))
                : Pattern(at + 1) == '-' && at + 2 < end - 1 ? symbol <= Pattern(at += 2) && symbol >= first
                : symbol == first;
            if (isIn)
            {
                return !isNegated;
            }
        }

        return isNegated;
    }

    [InlineArray(MaxCaptures)]
    private struct Captures
    {
        private (int Start, int Length) _first;
    }
}
