using System.Text.Unicode;

namespace Trefoil.Wire.LineProtocol;

/// <content>Fields and their values.</content>
internal ref partial struct LineReader
{
    private const string NotABoolean = "invalid boolean: it is t, true, f or false; a text has quotes";

    /// <summary>Goes to the next field; false if there is none, or a <see cref="Problem"/>.</summary>
    public bool NextField()
    {
        if (_section != Section.Fields && !AtFields())
        {
            return false;
        }

        _unescapedBytes = 0;
        if (!ReadName(NameKind.Field, out var name))
        {
            return false;
        }

        if (name.IsEmpty || _at == _text.Length || _text[_at] != '=')
        {
            return Fail(_at, name.IsEmpty ? "missing fields: name=value, with commas between them" : "missing field value: a field is name=value");
        }

        _at++;
        Name = name;
        return ReadValue() && EndValue();
    }

    /// <summary>From the series to the fields.</summary>
    private bool AtFields()
    {
        if (_section > Section.Fields)
        {
            return false;
        }

        (_at, _section) = (_seriesEnd, Section.Fields);
        if (_at == _text.Length || _text[_at] != ' ')
        {
            return Fail(_at, _at < _text.Length && _text[_at - 1] == '\\'
                ? "a line break in a name"
                : "missing fields: after measurement and tags come a space and name=value");
        }

        while (_at < _text.Length && _text[_at] == ' ')
        {
            _at++;
        }

        return true;
    }

    private bool ReadValue()
    {
        switch (_at < _text.Length ? _text[_at] : (byte)'\n')
        {
            case (byte)'"':
                return ReadText();
            case (>= (byte)'0' and <= (byte)'9') or (byte)'-' or (byte)'.':
                var result = Number.Read(_text[_at..], out var length, out var kind, out var bits);
                (Kind, Bits) = (kind, bits);
                if (result is not null)
                {
                    return Fail(_at, result);
                }

                _at += length;
                return true;
            case (byte)'t' or (byte)'T' or (byte)'f' or (byte)'F':
                return ReadBoolean();
            case (byte)',' or (byte)' ' or (byte)'\r' or (byte)'\n':
                return Fail(_at, "missing field value: a field is name=value");
            default:
                return Fail(_at, "invalid field format: a value is a number, true or false, or a text in quotes");
        }
    }

    private bool ReadBoolean()
    {
        var rest = _text[_at..];
        var end = rest.IndexOfAny(", \r\n"u8);
        var written = end < 0 ? rest : rest[..end];
        var isTrue = written.SequenceEqual("t"u8) || written.SequenceEqual("T"u8) || written.SequenceEqual("true"u8)
            || written.SequenceEqual("True"u8) || written.SequenceEqual("TRUE"u8);
        var isFalse = written.SequenceEqual("f"u8) || written.SequenceEqual("F"u8) || written.SequenceEqual("false"u8)
            || written.SequenceEqual("False"u8) || written.SequenceEqual("FALSE"u8);
        if (!isTrue && !isFalse)
        {
            return Fail(_at, NotABoolean);
        }

        (Kind, Bits, _at) = (ValueKind.Boolean, isTrue ? 1ul : 0, _at + written.Length);
        return true;
    }

    private bool ReadText()
    {
        var start = _at + 1;
        var at = start;
        var escapes = 0;
        while (true)
        {
            var next = _text[at..].IndexOfAny((byte)'"', (byte)'\\');
            if (next < 0)
            {
                // The next point is on the next line, not behind the last: one missing quote costs one point.
                return Fail(start - 1, "unbalanced quotes: this text has no end");
            }

            at += next;
            if (_text[at] == '"')
            {
                break;
            }

            var isEscape = at + 1 < _text.Length && IsEscaped(_text[at + 1]);
            escapes += isEscape ? 1 : 0;
            at += isEscape ? 2 : 1;
        }

        var written = _text[start..at];
        if (!_isUtf8 && !Utf8.IsValid(written))
        {
            return Fail(start, BadText);
        }

        (Kind, _at) = (ValueKind.Text, at + 1);
        Text = escapes == 0 ? written : UnescapeText(written, escapes);
        return true;
    }

    private ReadOnlySpan<byte> UnescapeText(scoped ReadOnlySpan<byte> written, int escapes)
    {
        var to = Room(written.Length - escapes);
        var length = 0;
        for (var i = 0; i < written.Length; i++)
        {
            i += written[i] == '\\' && i + 1 < written.Length && IsEscaped(written[i + 1]) ? 1 : 0;
            to[length++] = written[i];
        }

        return to;
    }

    /// <summary>As in InfluxDB, a backslash before anything else stands for itself: C:\temp has no tab.</summary>
    private static bool IsEscaped(byte character) => character is (byte)'"' or (byte)'\\';

    /// <summary>What may follow a value: a comma and another field, a space and perhaps the time, the end of the line.</summary>
    private bool EndValue()
    {
        if (_at < _text.Length && _text[_at] == ',')
        {
            _at++;
            return true;
        }

        var end = _at;
        while (_at < _text.Length && _text[_at] == ' ')
        {
            _at++;
        }

        if (IsEndOfLine())
        {
            _section = Section.End;
            return true;
        }

        _section = Section.Time;
        return _at > end || Fail(_at, "after a value comes a comma, a space or the end of the line");
    }
}
