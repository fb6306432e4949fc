using System.Text.Unicode;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>Whether bytes are those of a <see cref="PointBatch"/>: everything that a <see cref="PointReader"/>, the store and its log take for granted.</summary>
/// <remarks>They are when a batch could have been filled so, except for names that a client could not have spelled.</remarks>
internal sealed class BatchCheck(bool checksContent)
{
    private readonly List<(int Start, int Count)> _shapes = []; // by number: where its types are
    private readonly List<FieldType> _types = [];
    private int _series;

    /// <summary>How many points the bytes are; -1 if they are none.</summary>
    public static int Count(ReadOnlySpan<byte> bytes) => Count(bytes, new BatchCheck(checksContent: true));

    /// <summary>Whether the structure holds. The log may have any times, names and floats that a batch took.</summary>
    public static bool IsReadable(ReadOnlySpan<byte> bytes) => Count(bytes, new BatchCheck(checksContent: false)) >= 0;

    /// <summary>Whether a batch could name a series so.</summary>
    public static bool IsSeriesKey(ReadOnlySpan<byte> key) => new BatchCheck(checksContent: true).IsSeries(key);

    /// <summary>Whether a batch could name a set of fields so.</summary>
    public static bool AreFields(ReadOnlySpan<byte> fields) => new BatchCheck(checksContent: true).TryAddShape(fields);

    private static int Count(ReadOnlySpan<byte> bytes, BatchCheck check)
    {
        var count = 0;
        var reader = new ByteReader(bytes);
        while (reader.Remaining > 0)
        {
            if (!check.IsPoint(ref reader) || reader.Failed)
            {
                return -1;
            }

            count++;
        }

        return count;
    }

    private bool IsPoint(ref ByteReader reader)
    {
        var (head, time) = (new PointHead(reader.UInt64()), (long)reader.UInt64());
        if (reader.Failed || (checksContent && time is < PointBatch.EarliestNs or > PointBatch.LatestNs)
            || (head.HasNewSeries && !IsSeries(Part(ref reader))) || !IsNumbered(head.Series, head.HasNewSeries, _series)
            || (head.HasNewShape && !TryAddShape(Part(ref reader))) || !IsNumbered(head.Shape, head.HasNewShape, _shapes.Count))
        {
            return false;
        }

        var (start, count) = _shapes[head.Shape];
        return count == head.Fields && AreValues(ref reader, start, count, head.HasTexts);
    }

    /// <summary>What is new has the next number, anything else one that was given.</summary>
    private static bool IsNumbered(int number, bool isNew, int count) => isNew ? number == count - 1 : number < count;

    /// <summary>Measurement and tags as <see cref="SeriesKeyWriter"/> builds them: one key per series.</summary>
    private bool IsSeries(ReadOnlySpan<byte> key)
    {
        _series++;
        var reader = new ByteReader(key);
        var isGood = key.Length <= SeriesKey.MaxBytes && IsName(reader.Raw(reader.UInt16()));
        for (ReadOnlySpan<byte> last = default; isGood && reader.Remaining > 0;)
        {
            var tag = reader.Raw(reader.UInt16());
            isGood = tag.SequenceCompareTo(last) > 0 && IsName(tag) && IsName(reader.Raw(reader.UInt16()));
            last = tag;
        }

        return isGood && reader.Ended;
    }

    private bool TryAddShape(ReadOnlySpan<byte> fields)
    {
        var start = _types.Count;
        var reader = new ByteReader(fields);
        while (reader.Remaining > 0)
        {
            var type = (FieldType)reader.Byte();
            if (type is < FieldType.Float or > FieldType.Text || !IsName(reader.Raw(reader.UInt16())))
            {
                return false;
            }

            _types.Add(type);
        }

        _shapes.Add((start, _types.Count - start));
        return reader.Ended && _types.Count > start;
    }

    private bool AreValues(ref ByteReader reader, int start, int count, bool hasTexts)
    {
        var values = new ByteReader(reader.Raw(sizeof(ulong) * count));
        var texts = hasTexts ? Part(ref reader) : default;
        if (reader.Failed || hasTexts == texts.IsEmpty)
        {
            return false;
        }

        for (var i = start; i < start + count; i++)
        {
            var bits = values.UInt64();
            switch (_types[i])
            {
                case FieldType.Float when checksContent && !double.IsFinite(BitConverter.UInt64BitsToDouble(bits)):
                case FieldType.Boolean when bits > 1:
                case FieldType.Text when bits > (ulong)texts.Length
                    || (checksContent && !Utf8.IsValid(texts[..(int)bits])):
                    return false;
                case FieldType.Text:
                    texts = texts[(int)bits..];
                    break;
            }
        }

        return texts.IsEmpty;
    }

    private bool IsName(ReadOnlySpan<byte> name) => !checksContent || (!name.IsEmpty && Utf8.IsValid(name));

    private static ReadOnlySpan<byte> Part(ref ByteReader reader) => reader.Raw((int)Math.Min(reader.UInt32(), int.MaxValue));
}
