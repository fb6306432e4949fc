using System.Buffers.Binary;
using Trefoil.Wire;

namespace Trefoil.TimeSeries.Model;

/// <summary>Points on their way into the store, in the form in which they go into its log. Reuse it with <see cref="Clear"/>: nothing is allocated per point.</summary>
/// <remarks>
/// For each point: <see cref="Begin"/> with the bytes that name the series in the request; if it answers false, say with <see cref="Series"/> which
/// series that is; then the fields; then <see cref="End"/>. A point that is not ended is forgotten by the next <see cref="Begin"/>.
/// Names and texts are UTF-8, which the caller has checked. Series and sets of fields are named once per batch and numbered from there on, so a point is 16 bytes and 8 per field.
/// <para>
/// A point on disk and between nodes: <see cref="PointHead"/> u64, time i64; if new, the series' key as u32 length and bytes, and the fields as u32 length and per field a type, a u16 length and a name; then
/// 8 bytes per value, which for a text is its length; then all texts as u32 length and bytes. Little-endian.
/// </para>
/// </remarks>
internal sealed class PointBatch
{
    /// <summary>Fields of one point at most; more are misuse.</summary>
    public const int MaxFields = ushort.MaxValue;

    internal const int HeadSize = 16;

    /// <summary>The most bytes in the fields of a new point, so that it fits a message between nodes.</summary>
    internal const int MaxFieldBytes = 2 << 20;

    /// <summary>The first time that a point may have, in nanoseconds since 1970: those below stand for "from the beginning" elsewhere.</summary>
    internal const long EarliestNs = long.MinValue + 2;

    /// <summary>The last time that a point may have.</summary>
    internal const long LatestNs = long.MaxValue - 1;

    private const int MaxBytes = 1 << 30;
    private const int KeptBytes = 16 << 20;
    private const int DoubledBytes = 4 << 20; // A larger buffer grows by a quarter.
    private const int EmptyBytes = 8 << 10; // about
    private SpanTable _spellings = new();
    private readonly SpanTable _shapes = new();
    private byte[] _bytes = new byte[4096];
    private byte[] _fields = new byte[256]; // of the point under way: types and names
    private byte[] _texts = new byte[256];
    private ulong[] _values = new ulong[16];
    private byte[] _spelling = new byte[256];
    private Memory<byte> _borrowed; // stands for _bytes unless it is empty
    private int _length;
    private int _fieldBytes;
    private int _textBytes;
    private int _count;
    private int _series;
    private int _spellingBytes;
    private int _shape;
    private bool _isLoaded;

    /// <summary>Points so far.</summary>
    public int Count { get; private set; }

    /// <summary>Whether the next point may be added; if not, the batch is to be written first.</summary>
    public bool HasRoom => !_isLoaded && _length < MaxBytes && _spellings.Count < PointHead.MaxSeries && _shapes.Count < PointHead.MaxShapes;

    /// <summary>Where to say which series a new spelling means: Begin, tags, and Complete without a problem, before <see cref="End"/>.</summary>
    public SeriesKeyWriter Series { get; } = new();

    /// <summary>The points as they go into the log; the store marks those that it refuses.</summary>
    internal ReadOnlySpan<byte> Bytes => Writable;

    /// <summary>The same, for as long as no point is added and the batch is not cleared.</summary>
    internal ReadOnlyMemory<byte> Memory => _borrowed.IsEmpty ? _bytes.AsMemory(0, _length) : _borrowed;

    /// <summary>How many series its points are of, until it is complete.</summary>
    internal int SeriesCount => _spellings.Count;

    /// <summary>The memory of its own arrays.</summary>
    internal long HeldBytes => _bytes.Length + _spellings.HeldBytes + _shapes.HeldBytes + _fields.Length + _texts.Length
        + ((long)sizeof(ulong) * _values.Length) + _spelling.Length;

    private Span<byte> Writable => _borrowed.IsEmpty ? _bytes.AsSpan(0, _length) : _borrowed.Span;

    /// <summary>Why the point under way may not be ended; null if it is short enough.</summary>
    internal string? LengthProblem => LengthProblemOf(_fieldBytes + (sizeof(ulong) * _count) + _textBytes);

    internal static string? LengthProblemOf(int fieldBytes) => fieldBytes <= MaxFieldBytes
        ? null
        : $"point too long: its fields take {fieldBytes} bytes, and the limit is {MaxFieldBytes}";

    /// <summary>What a write counts as in a queue: however few its points, it holds a batch with its buffers.</summary>
    internal static int QueuedSize(int bytes) => Math.Max(bytes, EmptyBytes);

    /// <summary>Frees the table of series, which can be larger than the points. No point may be added.</summary>
    internal void Complete() => (_spellings, _isLoaded) = (new(), true);

    /// <summary>Forgets all points.</summary>
    public void Clear()
    {
        (HasAcceptedTypes, IsRestored) = (false, false);
        (_length, Count, _isLoaded, _borrowed) = (0, 0, false, default);
        _spellings.Clear();
        _shapes.Clear();
        if (_bytes.Length > KeptBytes)
        {
            _bytes = new byte[4096];
        }
    }

    /// <summary>It is a hint whose coordinator found no conflict of types, so it may have been acknowledged.</summary>
    internal bool HasAcceptedTypes { get; set; }

    /// <summary>Its points come from a backup.</summary>
    internal bool IsRestored { get; set; }

    /// <summary>Takes the <see cref="Bytes"/> of a batch of another node instead of what is here, to be stored as they are: no point may be added.</summary>
    /// <remarks>What the other node's store refused counts again: this one decides for itself.</remarks>
    /// <returns>False, and the batch is empty, if they are none.</returns>
    public bool TryLoad(ReadOnlySpan<byte> bytes)
    {
        Clear();
        if (bytes.Length > MaxBytes || BatchCheck.Count(bytes) is var count && count < 0)
        {
            return false;
        }

        Grow(ref _bytes, 0, bytes.Length);
        bytes.CopyTo(_bytes);
        (_length, Count, _isLoaded) = (bytes.Length, count, true);
        ForgetRefusals();
        return true;
    }

    /// <summary>As <see cref="TryLoad"/>, without a copy: it uses and changes the bytes until it is cleared.</summary>
    internal bool TryBorrow(Memory<byte> bytes)
    {
        Clear();
        if (bytes.Length > MaxBytes || BatchCheck.Count(bytes.Span) is var count && count < 0)
        {
            return false;
        }

        (_borrowed, Count, _isLoaded) = (bytes, count, true);
        ForgetRefusals();
        return true;
    }

    /// <summary>Makes room for so many bytes of points in all, where doubling could take twice as many.</summary>
    internal void Reserve(long bytes)
    {
        if (bytes > _bytes.Length)
        {
            var larger = Buffers.Allocate((int)Math.Min(bytes, Array.MaxLength));
            Bytes.CopyTo(larger);
            _bytes = larger;
        }
    }

    /// <summary>Begins a point; false if this batch does not know yet which series is spelled so.</summary>
    public bool Begin(ReadOnlySpan<byte> spelling)
    {
        (_fieldBytes, _textBytes, _count) = (0, 0, 0);
        _series = _spellings.Find(spelling);
        if (_series >= 0)
        {
            return true;
        }

        Grow(ref _spelling, 0, spelling.Length);
        spelling.CopyTo(_spelling);
        _spellingBytes = spelling.Length;
        return false;
    }

    /// <summary>Begins a point of the series with this key. A batch names its series by their keys or by what clients spell, not by both.</summary>
    internal void BeginOf(ReadOnlySpan<byte> key)
    {
        if (!Begin(key))
        {
            Series.Load(key);
        }
    }

    /// <summary>Adds a point of another batch as it is there.</summary>
    /// <param name="key">Of its series.</param>
    /// <param name="fields">Its set of fields.</param>
    /// <param name="point">The point.</param>
    internal void Copy(ReadOnlySpan<byte> key, ReadOnlySpan<byte> fields, in PointReader point)
    {
        BeginOf(key);
        Grow(ref _fields, 0, fields.Length);
        fields.CopyTo(_fields);
        Grow(ref _texts, 0, point.Texts.Length);
        point.Texts.CopyTo(_texts);
        (_fieldBytes, _textBytes, _count) = (fields.Length, point.Texts.Length, point.Values.Length / sizeof(ulong));
        if (_values.Length < _count)
        {
            _values = new ulong[Math.Max(_count, 2 * _values.Length)];
        }

        for (var i = 0; i < _count; i++)
        {
            _values[i] = BinaryPrimitives.ReadUInt64LittleEndian(point.Values[(sizeof(ulong) * i)..]);
        }

        End(point.Time);
    }

    /// <summary>Adds a value as the store has it; of a text <paramref name="bits"/> mean nothing.</summary>
    internal void Add(Field field, ulong bits, ReadOnlySpan<byte> text)
    {
        if (field.Type == FieldType.Text)
        {
            Text(field.Utf8, text);
        }
        else
        {
            Add(field.Utf8, field.Type, bits);
        }
    }

    /// <summary>Adds a field; of two with one name the later counts.</summary>
    public void Float(ReadOnlySpan<byte> name, double value) => Add(name, FieldType.Float, BitConverter.DoubleToUInt64Bits(value));

    /// <inheritdoc cref="Float"/>
    public void Integer(ReadOnlySpan<byte> name, long value) => Add(name, FieldType.Integer, (ulong)value);

    /// <inheritdoc cref="Float"/>
    public void Unsigned(ReadOnlySpan<byte> name, ulong value) => Add(name, FieldType.Unsigned, value);

    /// <inheritdoc cref="Float"/>
    public void Boolean(ReadOnlySpan<byte> name, bool value) => Add(name, FieldType.Boolean, value ? 1ul : 0);

    /// <inheritdoc cref="Float"/>
    public void Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Add(name, FieldType.Text, (ulong)value.Length);
        Grow(ref _texts, _textBytes, value.Length);
        value.CopyTo(_texts.AsSpan(_textBytes));
        _textBytes += value.Length;
    }

    /// <summary>The point is complete.</summary>
    /// <param name="timeNs">Nanoseconds since 1970.</param>
    public void End(long timeNs)
    {
        if (_count is 0 or > MaxFields || !HasRoom)
        {
            throw new InvalidOperationException($"A point has 1 to {MaxFields} fields, and the batch has room for it.");
        }

        var newSeries = _series < 0;
        if (newSeries)
        {
            _series = _spellings.Add(_spelling.AsSpan(0, _spellingBytes));
        }

        var shape = _fields.AsSpan(0, _fieldBytes);
        var newShape = false;
        if (_shapes.Count == 0 || !_shapes[_shape].SequenceEqual(shape))
        {
            _shape = _shapes.Find(shape);
            newShape = _shape < 0;
            _shape = newShape ? _shapes.Add(shape) : _shape;
        }

        var hasTexts = _textBytes > 0;
        var head = new PointHead(_count, _series, _shape, newSeries, newShape, hasTexts);
        var key = newSeries ? Series.Key : default;
        var size = HeadSize + (newSeries ? 4 + key.Length : 0) + (newShape ? 4 + shape.Length : 0) + (8 * _count) + (hasTexts ? 4 + _textBytes : 0);
        if (_bytes.Length - _length < size)
        {
            var step = _bytes.Length < DoubledBytes ? _bytes.Length : _bytes.Length / 4;
            Reserve(Math.Max((long)_length + size, (long)_bytes.Length + step));
        }

        var to = _bytes.AsSpan(_length, size);
        BinaryPrimitives.WriteUInt64LittleEndian(to, head.Bits);
        BinaryPrimitives.WriteInt64LittleEndian(to[8..], timeNs);
        to = to[HeadSize..];
        to = newSeries ? Part(to, key) : to;
        to = newShape ? Part(to, shape) : to;
        for (var i = 0; i < _count; i++, to = to[8..])
        {
            BinaryPrimitives.WriteUInt64LittleEndian(to, _values[i]);
        }

        _ = hasTexts ? Part(to, _texts.AsSpan(0, _textBytes)) : to;
        _length += size;
        Count++;
    }

    /// <summary>Marks the point that begins there as refused: the log has it, and a replay skips it.</summary>
    internal void Refuse(int start) => Writable[start] |= PointHead.Refused;

    private void ForgetRefusals()
    {
        var bytes = Writable;
        for (var reader = new PointReader(bytes); reader.MoveNext();)
        {
            bytes[reader.Start] &= unchecked((byte)~PointHead.Refused);
        }
    }

    private static Span<byte> Part(Span<byte> to, ReadOnlySpan<byte> bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(to, bytes.Length);
        bytes.CopyTo(to[4..]);
        return to[(4 + bytes.Length)..];
    }

    private static void Grow(ref byte[] buffer, int used, int more)
    {
        if (buffer.Length - used < more)
        {
            Array.Resize(ref buffer, (int)Math.Min(Math.Max(2L * buffer.Length, (long)used + more), Array.MaxLength));
        }
    }

    private void Add(ReadOnlySpan<byte> name, FieldType type, ulong value)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(name.Length, SeriesKey.MaxBytes, nameof(name));
        Grow(ref _fields, _fieldBytes, 3 + name.Length);
        var to = _fields.AsSpan(_fieldBytes);
        to[0] = (byte)type;
        BinaryPrimitives.WriteUInt16LittleEndian(to[1..], (ushort)name.Length);
        name.CopyTo(to[3..]);
        _fieldBytes += 3 + name.Length;
        if (_count == _values.Length)
        {
            Array.Resize(ref _values, 2 * _count);
        }

        _values[_count++] = value;
    }
}
