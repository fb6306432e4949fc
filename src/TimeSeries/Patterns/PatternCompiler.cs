using System.Runtime.InteropServices;

namespace Trefoil.TimeSeries.Patterns;

/// <summary>Compiles the patterns of one query, in RE2 syntax as Go reads it, to NFAs.</summary>
/// <remarks>Only whether a pattern matches is ever asked, so captures and greediness are read and ignored.</remarks>
internal sealed class PatternCompiler
{
    /// <summary>Instructions of all patterns together: about one per character, with repetitions written out.</summary>
    public const int MaxSize = 1 << 20;

    /// <summary>Go's limit on a repetition count, and on the product of nested counts.</summary>
    private const int MaxRepeat = 1000;

    private const int MaxDepth = 200;
    private const int SizeOfEmpty = 16;

    private static readonly (string Text, Boundary Boundary)[] Assertions =
        [(@"\A", Boundary.TextStart), (@"\z", Boundary.TextEnd), (@"\b", Boundary.Word), (@"\B", Boundary.NotWord)];

    private readonly List<Instruction> _code = [];
    private PatternScanner _scanner = new("");
    private Modes _modes;
    private long _size;

    [Flags]
    private enum Modes
    {
        None = 0,
        IgnoreCase = 1,
        Multiline = 2,
        DotMatchesNewline = 4,
        Ungreedy = 8,
    }

    /// <summary>The matcher of a pattern, or null and what is wrong with it.</summary>
    public PatternMatcher? Compile(string pattern, out string error)
    {
        (_scanner, _modes) = (new PatternScanner(pattern), Modes.None);
        _code.Clear();
        Charge(SizeOfEmpty);
        Alternatives(depth: 0);
        if (!_scanner.IsAtEnd)
        {
            _scanner.FailToEnd("unexpected )", 0);
        }

        Emit(new Instruction(Step.Match));
        error = _scanner.Error ?? "";
        return _scanner.Error is null ? new PatternMatcher([.. _code]) : null;
    }

    /// <summary>Reads up to a closing parenthesis or the end, and returns the largest product of counts.</summary>
    private int Alternatives(int depth)
    {
        var (exits, repeats) = (new List<int>(), 1);
        while (true)
        {
            var start = Emit(new Instruction(Step.Jump, 1));
            repeats = Math.Max(repeats, Sequence(depth));
            if (!_scanner.Take("|"))
            {
                exits.ForEach(exit => _code[exit] = new Instruction(Step.Jump, _code.Count - exit));
                return repeats;
            }

            exits.Add(Emit(default));
            _code[start] = new Instruction(Step.Split, _code.Count - start);
        }
    }

    private int Sequence(int depth)
    {
        var (last, most, lastOperator) = (default(Operand?), 1, -1);
        while (_scanner.Rest is [not ('|' or ')'), ..])
        {
            var start = _scanner.Position;
            if (_scanner.Repetition() is not var (min, max))
            {
                (last, lastOperator) = (Atom(depth) ?? last, -1);
            }
            else
            {
                if (min > MaxRepeat || max > MaxRepeat || (max >= 0 && min > max))
                {
                    _scanner.Fail("invalid repeat count", start);
                    break;
                }

                _scanner.Take("?");
                var repeats = max == 0 ? 1 : (long)(last?.Repeats ?? 1) * Math.Max(1, Math.Max(min, max));
                if (lastOperator >= 0)
                {
                    _scanner.Fail("invalid nested repetition operator", lastOperator);
                }
                else if (repeats > MaxRepeat)
                {
                    _scanner.Fail("invalid repeat count", start);
                }
                else if (last is not { } operand)
                {
                    _scanner.Fail("missing argument to repetition operator", start);
                }
                else
                {
                    Repeat(operand.Start, min, max);
                    (last, lastOperator) = (operand with { Repeats = (int)repeats }, start);
                }
            }

            most = Math.Max(most, last?.Repeats ?? 1);
        }

        return most;
    }

    /// <summary>Null for what a repetition cannot apply to: flags, or an empty quotation.</summary>
    private Operand? Atom(int depth)
    {
        if (_scanner.Rest[0] == '(')
        {
            return Group(depth + 1);
        }

        if (!_scanner.Take(@"\Q"))
        {
            return new Operand(Emit(Single()));
        }

        Operand? last = null;
        while (!_scanner.IsAtEnd && !_scanner.Take(@"\E"))
        {
            last = new Operand(Emit(Literal(_scanner.Next())));
        }

        return last;
    }

    private Instruction Single()
    {
        var (isMultiline, ignoresCase) = (_modes.HasFlag(Modes.Multiline), _modes.HasFlag(Modes.IgnoreCase));
        foreach (var (text, boundary) in Assertions)
        {
            if (_scanner.Take(text))
            {
                return Assert(boundary);
            }
        }

        if (_scanner.Rest[0] == '[')
        {
            var (set, items) = _scanner.Class(ignoresCase);
            Charge(items);
            return new Instruction(Step.Set, items, set);
        }

        return _scanner.Take("^") ? Assert(isMultiline ? Boundary.LineStart : Boundary.TextStart)
            : _scanner.Take("$") ? Assert(isMultiline ? Boundary.LineEnd : Boundary.TextEnd)
            : _scanner.Take(".") ? Set(_modes.HasFlag(Modes.DotMatchesNewline) ? _ => true : c => c != '\n')
            : _scanner.NamedSet(ignoresCase) is { } named ? Set(named)
            : Literal(_scanner.Character());
    }

    private Operand? Group(int depth)
    {
        var (start, outer, first) = (_scanner.Position, _modes, _code.Count);
        _scanner.Take("(");
        if (_scanner.Rest is not ['?', '<', '=' or '!', ..] && (_scanner.Take("?P<") || _scanner.Take("?<")))
        {
            if (_scanner.TakeUntil(">") is not { } name)
            {
                _scanner.FailToEnd("invalid named capture", start);
            }
            else if (name.Length == 0 || !name.All(c => CharacterSets.IsWord(c)))
            {
                _scanner.Fail("invalid named capture", start);
            }
        }
        else if (_scanner.Take("?") && !Flags(start))
        {
            return null;
        }

        if (depth > MaxDepth)
        {
            _scanner.Fail($"the pattern is nested deeper than {MaxDepth} levels");
        }

        var repeats = Alternatives(depth);
        if (!_scanner.Take(")"))
        {
            _scanner.FailToEnd("missing closing )", 0);
        }

        _modes = outer;
        return new Operand(first, repeats);
    }

    /// <summary>Reads <c>i-s:</c>, which opens a group (true), or <c>i-s)</c>.</summary>
    private bool Flags(int start)
    {
        var (clears, hasFlag) = (false, false);
        while (true)
        {
            var c = _scanner.Next();
            if (c < 128 && "imsU".IndexOf((char)c) is >= 0 and var bit)
            {
                (_modes, hasFlag) = (clears ? _modes & ~(Modes)(1 << bit) : _modes | (Modes)(1 << bit), true);
            }
            else if (c == '-' && !clears)
            {
                (clears, hasFlag) = (true, false);
            }
            else
            {
                if (c is not (':' or ')') || (clears && !hasFlag))
                {
                    _scanner.Fail("invalid or unsupported Perl syntax", start);
                }

                return c == ':';
            }
        }
    }

    /// <summary>Replaces the instructions from <paramref name="start"/> on with their repetition.</summary>
    private void Repeat(int start, int min, int max)
    {
        var body = CollectionsMarshal.AsSpan(_code)[start..].ToArray();
        var copies = max < 0 ? Math.Max(1, min) : max;
        var size = body.Sum(step => step.Step == Step.Set ? 1L + step.Argument : 1);
        if (!Charge(Math.Max(1, copies) * size))
        {
            return;
        }

        _code.RemoveRange(start, body.Length);
        for (var i = 0; i < copies; i++)
        {
            if (i >= min)
            {
                Emit(new Instruction(Step.Split, max < 0 ? body.Length + 2 : (copies - i) * (body.Length + 1)));
            }

            _code.AddRange(body);
        }

        if (max < 0)
        {
            Emit(new Instruction(Step.Split, -body.Length));
        }
    }

    private static Instruction Assert(Boundary boundary) => new(Step.Assert, (int)boundary);

    private static Instruction Set(Predicate<int> set) => new(Step.Set, Set: set);

    private Instruction Literal(int c) =>
        _modes.HasFlag(Modes.IgnoreCase) ? Set(CharacterSets.IgnoringCase(c.Equals)) : new(Step.Literal, c);

    private int Emit(Instruction instruction)
    {
        Charge(1);
        _code.Add(instruction);
        return _code.Count - 1;
    }

    private bool Charge(long size)
    {
        if ((_size += size) > MaxSize)
        {
            _scanner.Fail($"the patterns of the query have more than {MaxSize} steps: split the query");
        }

        return _size <= MaxSize;
    }

    /// <param name="Start">Its first instruction; it ends with the code so far.</param>
    /// <param name="Repeats">The largest product of nested repetition counts in it.</param>
    private readonly record struct Operand(int Start, int Repeats = 1);
}
