using System.Buffers.Text;
using Trefoil.Primitives;

namespace Trefoil.Wire.LineProtocol;

/// <summary>Writes points as line protocol: <see cref="Begin"/>, tags, fields, <see cref="End"/>.</summary>
internal sealed class LineWriter
{
    private readonly ByteWriter _bytes = new();
    private bool _hasFields;

    /// <summary>What was written; valid until the next write.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    /// <summary>Forgets what was written and keeps the buffer.</summary>
    public void Clear() => _bytes.Clear();

    /// <summary>Begins a point.</summary>
    public LineWriter Begin(string measurement)
    {
        Name(measurement, ", ", "\"=");
        _hasFields = false;
        return this;
    }

    /// <summary>Adds a tag; all tags come before the fields.</summary>
    public LineWriter Tag(string key, string value)
    {
        _bytes.Byte((byte)',');
        Name(key, ",= ");
        _bytes.Byte((byte)'=');
        Name(value, ",= ");
        return this;
    }

    /// <summary>Adds a field.</summary>
    public LineWriter Float(string name, double value)
    {
        if (!double.IsFinite(value))
        {
            throw new ArgumentOutOfRangeException(nameof(value), value, "Line protocol has no spelling for it: leave the field out.");
        }

        Field(name);
        Span<byte> digits = stackalloc byte[32];
        Utf8Formatter.TryFormat(value, digits, out var length);
        var exponent = digits[..length].IndexOf((byte)'E');
        if (exponent >= 0)
        {
            digits[exponent] = (byte)'e';
        }

        _bytes.Raw(digits[..length]);
        return this;
    }

    /// <inheritdoc cref="Float"/>
    public LineWriter Integer(string name, long value)
    {
        Field(name);
        Whole(value);
        _bytes.Byte((byte)'i');
        return this;
    }

    /// <inheritdoc cref="Float"/>
    public LineWriter Unsigned(string name, ulong value)
    {
        Field(name);
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(value, digits, out var length);
        _bytes.Raw(digits[..length]);
        _bytes.Byte((byte)'u');
        return this;
    }

    /// <inheritdoc cref="Float"/>
    public LineWriter Boolean(string name, bool value)
    {
        Field(name);
        _bytes.Raw(value ? "true"u8 : "false"u8);
        return this;
    }

    /// <inheritdoc cref="Float"/>
    public LineWriter Text(string name, string value)
    {
        Field(name);
        _bytes.Byte((byte)'"');
        Escaped(value, "\"\\");
        _bytes.Byte((byte)'"');
        return this;
    }

    /// <summary>Ends the point.</summary>
    /// <param name="time">In the unit that the receiver is told; null for the time of its arrival.</param>
    public void End(long? time)
    {
        if (!_hasFields)
        {
            throw new InvalidOperationException("A point has a field.");
        }

        if (time is { } known)
        {
            _bytes.Byte((byte)' ');
            Whole(known);
        }

        _bytes.Byte((byte)'\n');
    }

    private void Field(string name)
    {
        _bytes.Byte(_hasFields ? (byte)',' : (byte)' ');
        _hasFields = true;
        Name(name, ",= ", "\"");
        _bytes.Byte((byte)'=');
    }

    private void Name(string name, string special, string afterBackslash = "")
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Escaped(name, special, afterBackslash);
    }

    /// <summary>The characters of <paramref name="afterBackslash"/> need an escape only behind a backslash.</summary>
    private void Escaped(string text, string special, string afterBackslash = "")
    {
        Span<byte> utf8 = stackalloc byte[4];
        var followsBackslash = false;
        foreach (var rune in text.EnumerateRunes())
        {
            bool IsIn(string set) => rune.IsAscii && set.Contains((char)rune.Value, StringComparison.Ordinal);
            if (IsIn(special) || (followsBackslash && IsIn(afterBackslash)))
            {
                _bytes.Byte((byte)'\\');
            }

            followsBackslash = rune.Value == '\\';
            _bytes.Raw(utf8[..rune.EncodeToUtf8(utf8)]);
        }
    }

    private void Whole(long value)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(value, digits, out var length);
        _bytes.Raw(digits[..length]);
    }
}
