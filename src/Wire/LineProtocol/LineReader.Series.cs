using System.Text.Unicode;

namespace Trefoil.Wire.LineProtocol;

/// <content>Measurement, tags, and what all names have in common.</content>
internal ref partial struct LineReader
{
    private enum NameKind
    {
        Measurement,
        Tag,
        Field,
    }

    /// <summary>What a character means in a name: nothing, the end of it if no backslash precedes it, or that there is none.</summary>
    private static ReadOnlySpan<byte> Classes =>
    [
        3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, // control characters
        1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, // space, comma; equals
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, // backslash
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, // delete
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
    ];

    /// <summary>The name of the measurement; false, with a <see cref="Problem"/>, if there is none.</summary>
    public bool ReadMeasurement(out ReadOnlySpan<byte> name)
    {
        name = default;
        _unescapedBytes = 0;
        if (_section != Section.Measurement || !ReadName(NameKind.Measurement, out name))
        {
            return false;
        }

        if (name.IsEmpty)
        {
            return Fail(_at, "a point begins with the name of its measurement");
        }

        _section = Section.Tags;
        return true;
    }

    /// <summary>The next tag, in the order of the text; false if there is none, or a <see cref="Problem"/>.</summary>
    public bool NextTag(out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        key = value = default;
        if (_section != Section.Tags)
        {
            return false;
        }

        if (_at == _seriesEnd)
        {
            return false;
        }

        if (_text[_at] != ',')
        {
            return Fail(_at, "a comma, a space or an equals sign within a name needs a backslash before it");
        }

        _at++;
        _unescapedBytes = 0;
        if (!ReadName(NameKind.Tag, out key))
        {
            return false;
        }

        if (key.IsEmpty || _at == _seriesEnd || _text[_at] != '=')
        {
            return Fail(_at, "missing tag: after a comma comes key=value");
        }

        _at++;
        if (!ReadName(NameKind.Tag, out value))
        {
            return false;
        }

        return !value.IsEmpty || Fail(_at, "missing tag value: leave out the tag of a point that has none");
    }

    /// <summary>Reads up to a comma, a space or, except in a measurement, an equals sign without a backslash before it.</summary>
    private bool ReadName(NameKind of, out ReadOnlySpan<byte> name)
    {
        var start = _at;
        var at = _at;
        var escapes = 0;
        name = default;
        for (; at < _text.Length; at++)
        {
            var kind = Classes[_text[at]];
            if (kind == 0 || (kind == 2 && of == NameKind.Measurement))
            {
                continue;
            }

            if (kind < 4)
            {
                break;
            }

            if (at + 1 < _text.Length && IsEscapedIn(of, _text[at + 1]))
            {
                escapes++;
                at++;
            }
        }

        _at = at;
        name = _text[start..at];
        if (at < _text.Length && Classes[_text[at]] == 3 && _text[at] is not ((byte)'\n' or (byte)'\r'))
        {
            return Fail(at, "a control character in a name");
        }

        if (!_isUtf8 && !Utf8.IsValid(name))
        {
            return Fail(start, BadText);
        }

        name = escapes == 0 ? name : Unescape(name, escapes, of);
        return true;
    }

    /// <summary>As in InfluxDB, a backslash before anything else stands for itself.</summary>
    private static bool IsEscapedIn(NameKind of, byte character) =>
        Classes[character] is 1 or 2 || (character == '"' && of != NameKind.Tag);

    private ReadOnlySpan<byte> Unescape(scoped ReadOnlySpan<byte> written, int escapes, NameKind of)
    {
        var to = Room(written.Length - escapes);
        var length = 0;
        for (var i = 0; i < written.Length; i++)
        {
            var isEscape = written[i] == '\\' && i + 1 < written.Length && IsEscapedIn(of, written[i + 1]);
            to[length++] = written[isEscape ? ++i : i];
        }

        return to;
    }

    /// <summary>Room for a name without its escapes. The names before it keep theirs, also when the buffer is replaced.</summary>
    private Span<byte> Room(int length)
    {
        if (_unescaped.Length - _unescapedBytes < length)
        {
            _unescaped = new byte[Math.Max(2 * _unescaped.Length, Math.Max(length, 256))];
            _unescapedBytes = 0;
        }

        var room = _unescaped.AsSpan(_unescapedBytes, length);
        _unescapedBytes += length;
        return room;
    }
}
