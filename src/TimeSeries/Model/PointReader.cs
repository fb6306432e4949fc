using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Trefoil.TimeSeries.Model;

/// <summary>Walks over the points of a <see cref="PointBatch"/>, which come from this process, from a log with checksums, or were checked by <see cref="PointBatch.TryLoad"/>.</summary>
/// <param name="batch">Its bytes.</param>
/// <param name="start">Where the first point begins that is wanted.</param>
[SuppressMessage("Performance", "CA1815", Justification = "nobody compares readers")]
internal ref struct PointReader(ReadOnlySpan<byte> batch, int start = 0)
{
    private readonly ReadOnlySpan<byte> _batch = batch;
    private int _next = start;
    private PointHead _head;

    /// <summary>Where the point begins.</summary>
    public int Start { get; private set; }

    /// <summary>The store did not take the point: a replay skips it.</summary>
    public readonly bool IsRefused => _head.IsRefused;

    /// <summary>Number of the series in this batch.</summary>
    public readonly int Series => _head.Series;

    /// <summary>Number of the set of fields in this batch.</summary>
    public readonly int Shape => _head.Shape;

    /// <summary>Nanoseconds since 1970.</summary>
    public long Time { get; private set; }

    /// <summary>The series' key, if this is the first point of it; else empty.</summary>
    public ReadOnlySpan<byte> NewSeries { get; private set; }

    /// <summary>Where <see cref="NewSeries"/> begins, for <see cref="At"/>.</summary>
    public int NewSeriesAt { get; private set; }

    /// <summary>The set of fields, if this is the first point that has it; else empty. See <see cref="FieldsReader"/>.</summary>
    public ReadOnlySpan<byte> NewShape { get; private set; }

    /// <summary>Where <see cref="NewShape"/> begins, for <see cref="At"/>.</summary>
    public int NewShapeAt { get; private set; }

    /// <summary>Eight bytes per field; for a text its length.</summary>
    public ReadOnlySpan<byte> Values { get; private set; }

    /// <summary>The texts, one after the other.</summary>
    public ReadOnlySpan<byte> Texts { get; private set; }

    /// <summary>Goes to the next point; false at the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MoveNext()
    {
        if (_next == _batch.Length)
        {
            return false;
        }

        Start = _next;
        var point = _batch[_next..];
        _head = new PointHead(BinaryPrimitives.ReadUInt64LittleEndian(point));
        Time = BinaryPrimitives.ReadInt64LittleEndian(point[8..]);
        _next += PointBatch.HeadSize;
        NewSeriesAt = _next + 4;
        NewSeries = _head.HasNewSeries ? Part() : default;
        NewShapeAt = _next + 4;
        NewShape = _head.HasNewShape ? Part() : default;
        var values = 8 * _head.Fields;
        Values = _batch.Slice(_next, values);
        _next += values;
        Texts = _head.HasTexts ? Part() : default;
        return true;
    }

    /// <summary>Bytes of the batch that were seen before.</summary>
    public readonly ReadOnlySpan<byte> At(int start, int length) => _batch.Slice(start, length);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Part()
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(_batch[_next..]);
        var part = _batch.Slice(_next + 4, length);
        _next += 4 + length;
        return part;
    }
}

/// <summary>Walks over a set of fields.</summary>
[SuppressMessage("Performance", "CA1815", Justification = "nobody compares readers")]
internal ref struct FieldsReader(ReadOnlySpan<byte> fields)
{
    private ReadOnlySpan<byte> _rest = fields;

    public FieldType Type { get; private set; }

    /// <summary>In UTF-8.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    public bool MoveNext()
    {
        if (_rest.IsEmpty)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadUInt16LittleEndian(_rest[1..]);
        Type = (FieldType)_rest[0];
        Name = _rest.Slice(3, length);
        _rest = _rest[(3 + length)..];
        return true;
    }
}
