using System.Globalization;
using System.Text;

namespace Trefoil.KeyValue.Scripting.Lua.Libraries;

/// <summary><c>cjson.decode</c>. Reading a token that is a value pushes it.</summary>
internal ref struct JsonDecoder(LuaStack stack, ReadOnlySpan<byte> text)
{
    private readonly ReadOnlySpan<byte> _text = LuaNumbers.BeforeZero(text);
    private readonly int _maxDepth = JsonLibrary.Get(stack, JsonSetting.DecodeDepth);
    private readonly bool _allowsInvalidNumbers = JsonLibrary.Get(stack, JsonSetting.DecodeInvalidNumbers) != 0;
    private int _at;
    private int _start;
    private string _problem = "";

    /// <summary>The first six are in the order of <see cref="Punctuation"/>.</summary>
    private enum Kind
    {
        ObjectBegin,
        ObjectEnd,
        ArrayBegin,
        ArrayEnd,
        Colon,
        Comma,
        String,
        Number,
        Boolean,
        Null,
        End,
        Error,
    }

    /// <summary>The letters after a backslash, and at the same positions what they stand for.</summary>
    public static ReadOnlySpan<byte> Escapes => "\"\\/bfnrt"u8;

    public static ReadOnlySpan<byte> Unescaped => "\"\\/\b\f\n\r\t"u8;

    private static ReadOnlySpan<byte> Punctuation => "{}[]:,"u8;

    public static int Decode(LuaStack stack)
    {
        stack.Check(stack.Top == 1, 1, "expected 1 argument");
        var text = stack.CheckBytes(1);
        if (text is [0, _, ..] or [_, 0, ..])
        {
            throw new LuaException("JSON parser does not support UTF-16 or UTF-32");
        }

        stack.State.Step(text.Length / LuaArguments.BytesPerStep);
        var decoder = new JsonDecoder(stack, text);
        decoder.Value(decoder.Next(), 1);
        decoder.Expect(decoder.Next(), Kind.End, "the end");
        return 1;
    }

    /// <summary>Whether it is a number to C but not to JSON.</summary>
    private static bool IsInvalidNumber(ReadOnlySpan<byte> text)
    {
        var rest = text[0] == '-' ? text[1..] : text;
        return text[0] == '+' || rest is [(byte)'0', (byte)'x' or (byte)'X' or (>= (byte)'0' and <= (byte)'9'), ..]
            || (rest.Length >= 3 && (Ascii.EqualsIgnoreCase(rest[..3], "inf"u8) || Ascii.EqualsIgnoreCase(rest[..3], "nan"u8)));
    }

    private readonly LuaException Unexpected(Kind kind, string expected)
    {
        var found = kind switch
        {
            Kind.Error => _problem,
            Kind.ObjectBegin => "T_OBJ_BEGIN",
            Kind.ObjectEnd => "T_OBJ_END",
            Kind.ArrayBegin => "T_ARR_BEGIN",
            Kind.ArrayEnd => "T_ARR_END",
            _ => "T_" + kind.ToString().ToUpperInvariant(),
        };
        return new LuaException($"Expected {expected} but found {found} at character {_start + 1}");
    }

    private readonly void Expect(Kind kind, Kind wanted, string name)
    {
        if (kind != wanted)
        {
            throw Unexpected(kind, name);
        }
    }

    private void Value(Kind kind, int depth)
    {
        if (kind is >= Kind.String and <= Kind.Null)
        {
            return;
        }

        if (kind is not (Kind.ObjectBegin or Kind.ArrayBegin))
        {
            throw Unexpected(kind, "value");
        }

        if (depth > _maxDepth || !stack.TryDescend())
        {
            throw new LuaException($"Found too many nested data structures ({depth}) at character {_at}");
        }

        stack.NewTable();
        var end = kind + 1;
        kind = Next();
        for (var index = 1; index > 1 || kind != end; index++, kind = Next())
        {
            if (end == Kind.ArrayEnd)
            {
                Value(kind, depth + 1);
                stack.SetItem(-2, index);
            }
            else
            {
                Expect(kind, Kind.String, "object key string");
                Expect(Next(), Kind.Colon, "colon");
                Value(Next(), depth + 1);
                stack.Set(-3);
            }

            if ((kind = Next()) == end)
            {
                return;
            }

            Expect(kind, Kind.Comma, end == Kind.ArrayEnd ? "comma or array end" : "comma or object end");
        }
    }

    private Kind Next()
    {
        stack.State.Step();
        while (_at < _text.Length && (char)_text[_at] is ' ' or '\t' or '\n' or '\r')
        {
            _at++;
        }

        _start = _at;
        var rest = _text[_at..];
        switch (rest.IsEmpty ? '\0' : (char)rest[0])
        {
            case '\0':
                return Kind.End;
            case '{' or '}' or '[' or ']' or ':' or ',':
                return (Kind)Punctuation.IndexOf(_text[_at++]);
            case '"':
                return ReadString();
            case '-' or (>= '0' and <= '9'):
                return _allowsInvalidNumbers || !IsInvalidNumber(rest) ? ReadNumber() : Fail("invalid number");
            case 't' when rest.StartsWith("true"u8):
            case 'f' when rest.StartsWith("false"u8):
                stack.PushBoolean(rest[0] == 't');
                _at += rest[0] == 't' ? 4 : 5;
                return Kind.Boolean;
            case 'n' when rest.StartsWith("null"u8):
                JsonLibrary.PushNull(stack);
                _at += 4;
                return Kind.Null;
            default:
                return _allowsInvalidNumbers && IsInvalidNumber(rest) ? ReadNumber() : Fail("invalid token");
        }
    }

    private Kind Fail(string problem)
    {
        (_problem, _start) = (problem, _at);
        return Kind.Error;
    }

    private Kind ReadNumber()
    {
        var length = LuaNumbers.ParsePrefix(_text[_at..], out var value);
        _at += length;
        stack.PushNumber(value);
        return length == 0 ? Fail("invalid number") : Kind.Number;
    }

    private Kind ReadString()
    {
        var rest = _text[++_at..];
        if (rest.IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var length && rest[length] == '"')
        {
            _ = stack.Return(rest[..length]);
            _at += length + 1;
            return Kind.String;
        }

        using var buffer = stack.State.RentBuffer();
        for (int next; (next = _text[_at..].IndexOfAny((byte)'"', (byte)'\\')) >= 0;)
        {
            stack.State.Step();
            buffer.Append(_text.Slice(_at, next));
            _at += next;
            if (_text[_at] == '"')
            {
                _at += buffer.Push(stack);
                return Kind.String;
            }

            var letter = _at + 1 < _text.Length ? _text[_at + 1] : (byte)0;
            if (Escapes.IndexOf(letter) is >= 0 and var known)
            {
                buffer.Append(Unescaped[known]);
                _at += 2;
            }
            else if (letter != 'u' || !TryReadUnicode(buffer))
            {
                return Fail(letter == 'u' ? "invalid unicode escape code" : "invalid escape code");
            }
        }

        _at = _text.Length;
        return Fail("unexpected end of string");
    }

    private bool TryReadUnicode(LuaBuffer buffer)
    {
        if (!TryReadUnit(_at, out var first)
            || !(Rune.TryCreate(first, out var rune)
                || (TryReadUnit(_at + 6, out var second) && Rune.TryCreate(first, second, out rune))))
        {
            return false;
        }

        _ = rune.EncodeToUtf8(buffer.Extend(rune.Utf8SequenceLength));
        _at += 6 * rune.Utf16SequenceLength;
        return true;
    }

    private readonly bool TryReadUnit(int at, out char unit)
    {
        ushort code = 0;
        var isValid = _text.Length - at >= 6 && _text[at..].StartsWith("\\u"u8)
            && ushort.TryParse(_text.Slice(at + 2, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out code);
        unit = (char)code;
        return isValid;
    }
}
