using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Compresses a batch that is sorted by series and time into a <see cref="GroupBatch"/>. Reused.</summary>
internal sealed class BatchPacker
{
    /// <summary>With fewer on average, groups cost more than points do.</summary>
    private const int LeastRows = 16;

    private readonly GroupBatchWriter _writer = new();
    private readonly RowGroup _rows = new(keepsVersions: true);
    private readonly List<Field[]> _shapes = [];
    private readonly long[] _times = new long[StoredBlock.MaxRows];

    /// <summary>Null if it is not sorted, has too few points in each series, or weighs too much.</summary>
    public byte[]? TryPack(PointBatch batch, ulong version)
    {
        _writer.Clear();
        _shapes.Clear();
        var reader = new PointReader(batch.Bytes);
        var (key, series, lastNs) = (Array.Empty<byte>(), -1, 0L);
        for (var groups = 1; reader.MoveNext(); groups++)
        {
            var isNext = !reader.NewSeries.IsEmpty || (reader.Series == series && reader.Time > lastNs);
            if (!isNext || reader.IsRefused || _writer.IsFull || groups * LeastRows > batch.Count)
            {
                return null;
            }

            (key, series) = (reader.NewSeries.IsEmpty ? key : reader.NewSeries.ToArray(), reader.Series);
            _shapes.AddRange(reader.NewShape.IsEmpty ? [] : [FieldsOf(reader.NewShape)]);
            ReadTimes(reader);
            ReadValues(ref reader, version);
            lastNs = reader.Time;
            if (_writer.Add(key, _rows, 0, _rows.Count) < _rows.Count)
            {
                return null;
            }
        }

        return _writer.Bytes.IsEmpty ? null : _writer.Bytes.ToArray();
    }

    private static Field[] FieldsOf(ReadOnlySpan<byte> shape)
    {
        List<Field> fields = [];
        for (var reader = new FieldsReader(shape); reader.MoveNext();)
        {
            fields.Add(new(fields.Count, Encoding.UTF8.GetString(reader.Name), reader.Type));
        }

        return [.. fields];
    }

    /// <summary>Begins a group with the current point, and those after it that have its series and fields.</summary>
    private void ReadTimes(PointReader ahead)
    {
        var (first, count) = ((ahead.Series, ahead.Shape, ahead.IsRefused), 0);
        do
        {
            _times[count++] = ahead.Time;
        }
        while (count < _times.Length && ahead.MoveNext()
            && (ahead.Series, ahead.Shape, ahead.IsRefused) == first && ahead.Time > _times[count - 1]);
        _times.AsSpan(0, count).CopyTo(_rows.Begin(count));
    }

    /// <summary>Leaves the reader at the group's last point.</summary>
    private void ReadValues(ref PointReader reader, ulong version)
    {
        var columns = Array.ConvertAll(_shapes[reader.Shape], _rows.Column);
        for (var row = 0; row < _rows.Count && (row == 0 || reader.MoveNext()); row++)
        {
            var texts = reader.Texts;
            for (var i = 0; i < columns.Length; i++)
            {
                var value = BitConverter.ToUInt64(reader.Values[(i * sizeof(ulong))..]);
                if (columns[i].Texts is not null)
                {
                    var text = texts[..(int)value];
                    texts = texts[text.Length..];
                    value = columns[i].NumberOf(text);
                }

                columns[i].Set(row, value, version);
            }
        }
    }
}
