using System.Globalization;

namespace Trefoil.TimeSeries.Query;

/// <summary>What a cell holds.</summary>
internal enum CellKind : byte
{
    /// <summary>Nothing: null in JSON.</summary>
    Null,

    /// <summary>A double; in a <see cref="ResultSeries"/> always a finite one.</summary>
    Float,

    /// <summary>A signed integer.</summary>
    Integer,

    /// <summary>An unsigned integer.</summary>
    Unsigned,

    /// <summary>True or false.</summary>
    Boolean,

    /// <summary>A text.</summary>
    Text,

    /// <summary>Nanoseconds since 1970.</summary>
    Time,
}

/// <summary>One value of an answer, or of a step on the way to it. The default one is null.</summary>
internal readonly struct Cell : IEquatable<Cell>
{
    private readonly ulong _bits;
    private readonly string? _text;

    internal Cell(CellKind kind, ulong bits, string? text = null) => (Kind, _bits, _text) = (kind, bits, text);

    /// <summary>Which of the other properties to read.</summary>
    public CellKind Kind { get; }

    /// <summary>Nothing is in it.</summary>
    public bool IsNull => Kind == CellKind.Null;

    /// <summary>Of a float.</summary>
    public double Float => BitConverter.UInt64BitsToDouble(_bits);

    /// <summary>Of an integer, and of a time.</summary>
    public long Integer => (long)_bits;

    /// <summary>Of an unsigned integer.</summary>
    public ulong Unsigned => _bits;

    /// <summary>Of a boolean.</summary>
    public bool Boolean => _bits != 0;

    /// <summary>Of a text; empty otherwise.</summary>
    public string Text => _text ?? "";

    /// <summary>A float, an integer or an unsigned integer.</summary>
    public bool IsNumber => Kind is CellKind.Float or CellKind.Integer or CellKind.Unsigned;

    /// <summary>Any number as a double; 0 otherwise.</summary>
    public double Number => Kind switch
    {
        CellKind.Float => Float,
        CellKind.Integer => Integer,
        CellKind.Unsigned => Unsigned,
        _ => 0,
    };

    /// <summary>Same kind, same value.</summary>
    public static bool operator ==(Cell left, Cell right) => left.Equals(right);

    /// <summary>Another kind, or another value.</summary>
    public static bool operator !=(Cell left, Cell right) => !left.Equals(right);

    /// <summary>A float.</summary>
    public static Cell Of(double value) => new(CellKind.Float, BitConverter.DoubleToUInt64Bits(value));

    /// <summary>An integer.</summary>
    public static Cell Of(long value) => new(CellKind.Integer, (ulong)value);

    /// <summary>An unsigned integer.</summary>
    public static Cell Of(ulong value) => new(CellKind.Unsigned, value);

    /// <summary>A boolean.</summary>
    public static Cell Of(bool value) => new(CellKind.Boolean, value ? 1ul : 0);

    /// <summary>A text.</summary>
    public static Cell Of(string value) => new(CellKind.Text, 0, value);

    /// <summary>A time in nanoseconds since 1970.</summary>
    public static Cell At(long ns) => new(CellKind.Time, (ulong)ns);

    /// <inheritdoc/>
    public bool Equals(Cell other) => Kind == other.Kind && _text == other._text && (Kind == CellKind.Float ? Float == other.Float : _bits == other._bits);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is Cell other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Kind, Kind == CellKind.Float ? (ulong)Float.GetHashCode() : _bits, _text);

    /// <inheritdoc/>
    public override string ToString() => Kind switch
    {
        CellKind.Null => "null",
        CellKind.Float => Float.ToString("R", CultureInfo.InvariantCulture),
        CellKind.Unsigned => Unsigned.ToString(CultureInfo.InvariantCulture),
        CellKind.Boolean => Boolean ? "true" : "false",
        CellKind.Text => Text,
        _ => Integer.ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>About what a string takes on the heap.</summary>
    internal static long BytesOf(string text) => 24 + (2L * text.Length);

    /// <summary>The order of values of one kind: numbers, false before true, texts by their characters.</summary>
    internal int CompareTo(Cell other) => Kind switch
    {
        CellKind.Float => Float.CompareTo(other.Float),
        CellKind.Integer or CellKind.Time => Integer.CompareTo(other.Integer),
        CellKind.Text => string.CompareOrdinal(Text, other.Text),
        _ => _bits.CompareTo(other._bits),
    };
}
