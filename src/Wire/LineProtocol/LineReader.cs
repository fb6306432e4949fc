using System.Diagnostics.CodeAnalysis;
using System.Text.Unicode;

namespace Trefoil.Wire.LineProtocol;

/// <summary>Reads points from line protocol: <c>measurement,tag=value field=1,other="text" 1700000000000000000</c>.</summary>
/// <remarks>
/// For each <see cref="Next"/>: the series, by <see cref="Series"/> alone if its spelling is known, else by <see cref="ReadMeasurement"/> and
/// <see cref="NextTag"/>; then <see cref="NextField"/> until it is false; then <see cref="TryReadTime"/>. What cannot be read is a <see cref="Problem"/>, and
/// the next point goes on behind it. Names and texts are UTF-8 without their escapes, valid until the next call; nothing is allocated per point.
/// </remarks>
[SuppressMessage("Performance", "CA1815", Justification = "nobody compares readers")]
internal ref partial struct LineReader
{
    private const string BadText = "invalid UTF-8";

    private readonly ReadOnlySpan<byte> _text;
    private readonly bool _isUtf8; // of the whole text, which is cheaper than of each name
    private byte[] _unescaped = [];
    private int _unescapedBytes;
    private int _at;
    private int _seriesEnd;
    private Section _section = Section.End;

    /// <summary>Reads from the beginning of a text that is complete.</summary>
    public LineReader(ReadOnlySpan<byte> text)
    {
        _text = text;
        _isUtf8 = Utf8.IsValid(text);
    }

    private enum Section
    {
        Measurement,
        Tags,
        Fields,
        Time,
        End,
        Problem,
    }

    /// <summary>Measurement and tags as they are spelled: two points with the same bytes are of one series.</summary>
    public ReadOnlySpan<byte> Series { get; private set; }

    /// <summary>The name of the present field.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>What the value of the present field is.</summary>
    public ValueKind Kind { get; private set; }

    /// <summary>The bits of a <see cref="ValueKind.Float"/>, an integer, an unsigned integer, or 0 and 1.</summary>
    public ulong Bits { get; private set; }

    /// <summary>The value of a <see cref="ValueKind.Text"/>.</summary>
    public ReadOnlySpan<byte> Text { get; private set; }

    /// <summary>Why the present point cannot be read; null as long as it can.</summary>
    public LineProblem? Problem { get; private set; }

    /// <summary>Where the present point begins in the text.</summary>
    public int Start { get; private set; }

    /// <summary>How far the text is read.</summary>
    internal readonly int Position => _at;

    /// <summary>
    /// Where the present point ends, once it is read or has a problem: at a line break, or the text's end.
    /// </summary>
    internal readonly int End
    {
        get
        {
            var from = _section == Section.Problem && _text[Start] != '#'
                ? Math.Max(_at, Start + RefusedPoint.LengthOf(_text[Start..]))
                : _at;
            return _text[from..].IndexOf((byte)'\n') is >= 0 and var rest ? from + rest : _text.Length;
        }
    }

    /// <summary>Goes to the next point; false at the end of the text. What is left of the present one is passed over.</summary>
    public bool Next()
    {
        PassOver();
        while (_at < _text.Length)
        {
            switch (_text[_at])
            {
                case (byte)' ' or (byte)'\n':
                    _at++;
                    break;
                case (byte)'\r' when _at + 1 == _text.Length || _text[_at + 1] == '\n':
                    _at++;
                    break;
                case (byte)'#':
                    if (!PassComment())
                    {
                        return true;
                    }

                    break;
                default:
                    Begin();
                    return true;
            }
        }

        return false;
    }

    /// <summary>The number of the line, from 1, in which a place of the text is. Counts from the beginning: for messages.</summary>
    public readonly int LineOf(int at) => _text[..at].Count((byte)'\n') + 1;

    /// <summary>The line on which the present point begins, without its end: for messages.</summary>
    public readonly ReadOnlySpan<byte> Line
    {
        get
        {
            var rest = _text[Start..];
            var end = rest.IndexOf((byte)'\n');
            return (end < 0 ? rest : rest[..end]).TrimEnd((byte)'\r');
        }
    }

    /// <summary>The time of the present point, in nanoseconds since 1970; false, with a <see cref="Problem"/>, if there is none that can be read.</summary>
    /// <param name="unit">In which it is written.</param>
    /// <param name="now">For a point without a time: the nanoseconds since 1970, of which whole units count.</param>
    /// <param name="time">From -9223372036854775806 to 9223372036854775806.</param>
    public bool TryReadTime(TimePrecision unit, long now, out long time)
    {
        while (NextField())
        {
        }

        time = 0;
        if (_section != Section.Time)
        {
            time = now - Floored(now, (long)unit);
            return _section != Section.Problem;
        }

        var start = _at;
        var rest = _text[start..];
        var (length, digits) = (0, 0ul);
        for (; length < rest.Length && (uint)(rest[length] - '0') is <= 9 and var digit; length++)
        {
            digits = (digits * 10) + digit;
        }

        var isPlain = length <= 19 && digits <= long.MaxValue;
        for (; length < rest.Length && rest[length] is (>= (byte)'0' and <= (byte)'9') or (byte)'-'; length++)
        {
            isPlain = false;
        }

        var written = rest[..length];
        _at += length;
        while (_at < _text.Length && _text[_at] == ' ')
        {
            _at++;
        }

        if (written.IsEmpty || !IsEndOfLine())
        {
            return Fail(written.IsEmpty ? start : _at, "a timestamp is a whole number, and the last of its line");
        }

        var count = (long)digits;
        if (!isPlain && !Number.TryReadInteger(written, out count))
        {
            return Fail(start, "this timestamp is no 64-bit number");
        }

        // Not Int128: methods that use it are not precompiled, and a new node would parse slowly.
        var high = Math.BigMul(count, (long)unit, out var nanoseconds);
        if (high != nanoseconds >> 63 || nanoseconds is < -TimeLimit or > TimeLimit)
        {
            return Fail(start, "this time is outside of the years 1677 to 2262: is it in the unit that 'precision' says?");
        }

        (time, _section) = (nanoseconds, Section.End);
        return true;
    }

    /// <summary>Nanoseconds before and after 1970 that can be stored: the last values on both sides mean "no limit" in queries.</summary>
    public const long TimeLimit = long.MaxValue - 1;

    private static long Floored(long value, long unit) => ((value % unit) + unit) % unit;

    /// <summary>Behind the present point, or behind the line with its problem: what follows is another point.</summary>
    private void PassOver()
    {
        if (_section is not (Section.End or Section.Problem))
        {
            TryReadTime(TimePrecision.Nanoseconds, 0, out _);
        }

        if (_section == Section.Problem)
        {
            _at = End;
        }

        (Problem, _section) = (null, Section.End);
    }

    private bool PassComment()
    {
        Start = _at;
        Series = default;
        var rest = _text[_at..];
        var end = rest.IndexOf((byte)'\n');
        var comment = (end < 0 ? rest : rest[..end]).TrimEnd((byte)'\r');
        foreach (var character in comment)
        {
            if (character is (< (byte)' ' and not (byte)'\t') or 0x7f)
            {
                return Fail(_at, "a control character in a comment");
            }
        }

        _at += end < 0 ? rest.Length : end;
        return true;
    }

    /// <summary>Finds where the fields begin: behind the first space that has no backslash before it.</summary>
    private void Begin()
    {
        Start = _at;
        var end = _at;
        while (true)
        {
            var next = _text[end..].IndexOfAny((byte)' ', (byte)'\n');
            end = next < 0 ? _text.Length : end + next;
            if (next <= 0 || _text[end] == '\n' || _text[end - 1] != '\\')
            {
                break;
            }

            end++;
        }

        Series = _text[Start..end];
        (_seriesEnd, _section) = (end, Section.Measurement);
    }

    /// <summary>The line may end here; a carriage return belongs to its end.</summary>
    private readonly bool IsEndOfLine() =>
        _at == _text.Length || _text[_at] == '\n' || (_text[_at] == '\r' && (_at + 1 == _text.Length || _text[_at + 1] == '\n'));

    private bool Fail(int at, string what)
    {
        (Problem, _at, _section) = (new LineProblem(at, what), at, Section.Problem);
        return false;
    }
}
