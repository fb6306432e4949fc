using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>What came for one series since the last seal, as it came: points and deletions. One thread adds, any thread reads.</summary>
/// <remarks>
/// Rows of 64-bit words that never change: time, LSN (40 bits) and number of the shape (24 bits), then a value per field. Shape 0 is a deletion:
/// first time, LSN, last time. A reader stops at the first row above its LSN, so it sees whole commits without a lock. A text's value is
/// its place and length in <see cref="Texts"/>.
/// </remarks>
internal sealed class SeriesHead
{
    public const int ShapeBits = 24;
    private const int FirstWords = 24; // three rows of four fields: most of a million series have few
    private const int MaxWords = 8192;
    private Segment _last;
    private byte[] _texts = [];
    private int _textBytes;
    private long _lastTime = long.MinValue;

    public SeriesHead(Series series, int words)
    {
        Series = series;
        First = _last = new Segment(Math.Max(words, FirstWords));
    }

    public Series Series { get; }

    public Segment First { get; }

    /// <summary>Rows so far; for the writer, and for who seals.</summary>
    public int Rows { get; private set; }

    /// <summary>There is a deletion among them, or a row that is not later than the one before: an early false alarm costs a reader a sort, no more.</summary>
    public bool IsDisordered { get; private set; }

    public byte[] Texts => Volatile.Read(ref _texts);

    /// <summary>Adds a point; returns the bytes of memory that this took.</summary>
    public int Add(long time, ulong lsn, int shape, ReadOnlySpan<byte> values, ReadOnlySpan<byte> texts, HeadShape fields)
    {
        var words = 2 + (values.Length / sizeof(ulong));
        var taken = Reserve(words);
        var row = _last.Free;
        row[0] = time;
        row[1] = (long)((lsn << ShapeBits) | (uint)shape);
        for (var i = 2; i < words; i++, values = values[sizeof(ulong)..])
        {
            row[i] = BinaryPrimitives.ReadInt64LittleEndian(values);
        }

        if (!texts.IsEmpty)
        {
            taken += Keep(texts, row[2..words], fields);
        }

        IsDisordered |= time <= _lastTime;
        _lastTime = time;
        Rows++;
        _last.Publish(words);
        return taken;
    }

    /// <summary>Adds a deletion of everything from one time to another, both included, that came before.</summary>
    public int Delete(long fromNs, long toNs, ulong lsn)
    {
        var taken = Reserve(3);
        var row = _last.Free;
        (row[0], row[1], row[2]) = (fromNs, (long)(lsn << ShapeBits), toNs);
        IsDisordered = true;
        _last.Publish(3);
        return taken;
    }

    private int Reserve(int words)
    {
        if (_last.Free.Length >= words)
        {
            return 0;
        }

        var next = new Segment(Math.Max(words, Math.Min(2 * _last.Words.Length, MaxWords)));
        _last.Next = next;
        _last = next;
        return next.Words.Length * sizeof(long);
    }

    private int Keep(ReadOnlySpan<byte> texts, Span<long> values, HeadShape shape)
    {
        var taken = 0;
        if (_texts.Length - _textBytes < texts.Length)
        {
            var larger = new byte[Math.Max(2 * _texts.Length, _textBytes + texts.Length)];
            taken = larger.Length - _texts.Length;
            _texts.CopyTo(larger, 0);
            Volatile.Write(ref _texts, larger);
        }

        texts.CopyTo(_texts.AsSpan(_textBytes));
        for (var i = 0; i < values.Length; i++)
        {
            if (shape.Fields[i].Type == FieldType.Text)
            {
                var length = values[i];
                values[i] |= (long)_textBytes << 32;
                _textBytes += (int)length;
            }
        }

        return taken;
    }

    /// <summary>Rows that do not move: a head grows by another segment, not by a copy.</summary>
    internal sealed class Segment(int words)
    {
        private int _length;
        private Segment? _next;

        public long[] Words { get; } = new long[words];

        public Segment? Next
        {
            get => Volatile.Read(ref _next);
            set => Volatile.Write(ref _next, value);
        }

        public ReadOnlySpan<long> Rows => Words.AsSpan(0, Volatile.Read(ref _length));

        public Span<long> Free => Words.AsSpan(_length);

        public void Publish(int words) => Volatile.Write(ref _length, _length + words);
    }
}

/// <summary>Walks over the rows of a head up to an LSN.</summary>
[SuppressMessage("Performance", "CA1815", Justification = "nobody compares readers")]
internal ref struct HeadReader(Heads heads, SeriesHead head, ulong lsn)
{
    private const int ShapeMask = (1 << SeriesHead.ShapeBits) - 1;
    private readonly Heads _heads = heads;
    private readonly ulong _end = (lsn + 1) << SeriesHead.ShapeBits;
    private SeriesHead.Segment? _next = head.First;
    private ReadOnlySpan<long> _segment;
    private ReadOnlySpan<long> _rest; // of the segment
    private int _number;

    /// <summary>Of a deletion the first time that it is about.</summary>
    public long Time { get; private set; }

    /// <summary>Of the record that the row came with.</summary>
    public ulong Lsn { get; private set; }

    /// <summary>The fields of the row; null for a deletion, whose value is its last time.</summary>
    public HeadShape? Shape { get; private set; }

    public ReadOnlySpan<long> Values { get; private set; }

    /// <summary>After <see cref="MoveNextRun"/>: whole rows, one behind the other.</summary>
    public ReadOnlySpan<long> Run { get; private set; }

    /// <summary>Goes to the next rows that have one shape and are neighbours, or to a deletion.</summary>
    public bool MoveNextRun()
    {
        if (!MoveNext())
        {
            return false;
        }

        // MoveNext has gone behind the first of them.
        var size = 2 + Values.Length;
        var all = _segment[^(_rest.Length + size)..];
        var length = size;
        while (Shape is not null && length < all.Length && (ulong)all[length + 1] < _end && ((int)all[length + 1] & ShapeMask) == _number)
        {
            length += size;
        }

        Run = all[..length];
        _rest = all[length..];
        return true;
    }

    /// <summary>Goes to the next row.</summary>
    public bool MoveNext()
    {
        while (_rest.IsEmpty)
        {
            if (_next is null)
            {
                return false;
            }

            _rest = _segment = _next.Rows;
            _next = _next.Next;
        }

        var mark = (ulong)_rest[1];
        if (mark >= _end)
        {
            _next = null;
            _rest = default;
            return false;
        }

        var number = (int)mark & ShapeMask;
        if (number != _number || Shape is null)
        {
            (_number, Shape) = (number, number == 0 ? null : _heads.ShapeAt(number));
        }

        var count = Shape?.Fields.Length ?? 1;
        (Time, Lsn) = (_rest[0], mark >> SeriesHead.ShapeBits);
        Values = _rest.Slice(2, count);
        _rest = _rest[(2 + count)..];
        return true;
    }
}
