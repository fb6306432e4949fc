using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Sorts archived writes into the order of a backup: an external merge sort.</summary>
/// <param name="layout">Of the backup.</param>
/// <param name="scratch">The directory for sorted runs.</param>
/// <param name="maxBytes">The memory for one run.</param>
internal sealed class ChangeSorter(PointLayout layout, string scratch, long maxBytes = 48 << 20)
{
    private const int FanIn = 32;
    private const int SeriesBytes = 300;
    private const int ValueBytes = 64;

    private static readonly EqualityComparer<(int Part, SeriesName Name)> SameSeries =
        EqualityComparer<(int Part, SeriesName Name)>.Create(
            static (left, right) => left.Part == right.Part && SeriesName.Compare(left.Name, right.Name) == 0,
            static series => HashCode.Combine(
                series.Part, series.Name.Database, series.Name.Policy, SeriesKey.IdOf(series.Name.Key)));

    private readonly Dictionary<(int Part, SeriesName Name), List<PointValue>> _series = new(SameSeries);
    private readonly Dictionary<(string Name, FieldType Type), Field> _fields = [];
    private readonly List<(string Path, int Level)> _runs = [];
    private long _bytes;
    private int _files;

    /// <summary>Sorted streams that together hold everything added. Once.</summary>
    public IEnumerable<IAsyncEnumerable<PlacedRecord>> Streams() =>
        [.. _runs.Select(run => SortedRun.Read(run.Path)), Sorted().ToAsyncEnumerable()];

    public async ValueTask AddAsync(VersionedPoints points, CancellationToken cancellation)
    {
        Add(points);
        if (_bytes < maxBytes)
        {
            return;
        }

        await WriteRunAsync(Sorted().ToAsyncEnumerable(), 0, cancellation);
        _series.Clear();
        _fields.Clear();
        _bytes = 0;
        while (_runs.Count >= FanIn && _runs[^FanIn].Level == _runs[^1].Level)
        {
            var full = _runs[^FanIn..];
            _runs.RemoveRange(_runs.Count - FanIn, FanIn);
            await WriteRunAsync(
                PointMerge.Of(full.Select(run => SortedRun.Read(run.Path))), full[0].Level + 1, cancellation);
        }
    }

    private async Task WriteRunAsync(IAsyncEnumerable<PlacedRecord> records, int level, CancellationToken cancellation)
    {
        var path = Path.Combine(scratch, $"points-{_files++}");
        try
        {
            await SortedRun.WriteAsync(path, records, cancellation);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new BackupFailure($"The archived points cannot be sorted in {scratch}: {error.Message}", error);
        }

        _runs.Add((path, level));
    }

    private IEnumerable<PlacedRecord> Sorted()
    {
        var all = _series.ToList();
        all.Sort(static (left, right) => left.Key.Part != right.Key.Part
            ? left.Key.Part - right.Key.Part
            : SeriesName.Compare(left.Key.Name, right.Key.Name));
        var record = new SeriesRecord();
        foreach (var ((part, name), values) in all)
        {
            PointMerge.Resolve(values, 0, laterWins: false);
            (record.Name, record.Values) = (name, values);
            yield return new(part, record);
        }
    }

    private void Add(VersionedPoints points)
    {
        var series = new List<Named>();
        var shapes = new List<(Field Field, int Rank)[]>();
        var touched = new Dictionary<List<PointValue>, int>(); // where the values of this batch begin
        var reader = new PointReader(points.Points.Span);
        while (reader.MoveNext())
        {
            if (!reader.NewSeries.IsEmpty)
            {
                series.Add(new(new(points.Database, points.Policy, reader.NewSeries.ToArray())));
            }

            if (!reader.NewShape.IsEmpty)
            {
                shapes.Add(ShapeOf(reader.NewShape));
            }

            if (!reader.IsRefused)
            {
                var named = series[reader.Series];
                var part = layout.PartOf(named.Measurement, named.Id, reader.Time);
                if (part != named.Part)
                {
                    (named.Part, named.Values) = (part, ValuesOf(part, named.Name));
                    touched.TryAdd(named.Values, named.Values.Count);
                }

                Append(named.Values!, reader, shapes[reader.Shape], points.Version);
            }
        }

        foreach (var (values, start) in touched)
        {
            PointMerge.Resolve(values, start, laterWins: true);
        }
    }

    private List<PointValue> ValuesOf(int part, SeriesName name)
    {
        ref var values = ref CollectionsMarshal.GetValueRefOrAddDefault(_series, (part, name), out var exists);
        _bytes += exists ? 0 : SeriesBytes + name.Key.Length;
        return values ??= new(1);
    }

    /// <summary>The fields as the batch lists them, each with its place among them by name.</summary>
    private (Field Field, int Rank)[] ShapeOf(ReadOnlySpan<byte> shape)
    {
        var fields = new List<Field>();
        for (var reader = new FieldsReader(shape); reader.MoveNext();)
        {
            var name = Encoding.UTF8.GetString(reader.Name);
            ref var field = ref CollectionsMarshal.GetValueRefOrAddDefault(_fields, (name, reader.Type), out var exists);
            _bytes += exists ? 0 : SeriesBytes + name.Length;
            field = exists ? field : new Field(0, name, reader.Type);
            fields.Add(field);
        }

        var ranked = new (Field, int)[fields.Count];
        foreach (var (rank, (index, field)) in fields.Index().OrderBy(each => each.Item.Name, StringComparer.Ordinal).Index())
        {
            ranked[index] = (field, rank);
        }

        return ranked;
    }

    private void Append(List<PointValue> values, in PointReader point, (Field Field, int Rank)[] shape, ulong version)
    {
        var (start, next) = (values.Count, 0);
        CollectionsMarshal.SetCount(values, start + shape.Length);
        for (var i = 0; i < shape.Length; i++)
        {
            var (field, bits) =
                (shape[i].Field, BinaryPrimitives.ReadUInt64LittleEndian(point.Values[(i * sizeof(ulong))..]));
            var text = field.Type == FieldType.Text ? point.Texts.Slice(next, (int)bits).ToArray() : null;
            values[start + shape[i].Rank] = new(point.Time, field, text is null ? bits : 0, text, version);
            next += text?.Length ?? 0;
        }

        _bytes += (ValueBytes * shape.Length) + next;
    }

    private sealed class Named(SeriesName name)
    {
        public SeriesName Name => name;

        public ulong Measurement { get; } = Hash64.Of(SeriesKey.MeasurementOf(name.Key));

        public ulong Id { get; } = SeriesKey.IdOf(name.Key);

        public int Part { get; set; } = -1;

        public List<PointValue>? Values { get; set; }
    }
}
