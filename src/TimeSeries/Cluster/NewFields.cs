using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Finds the fields of a write whose type the nodes have not agreed on yet. They do so before any of its points is stored: else two of them could take two types, and answer that all is well.</summary>
/// <remarks>All but the first writes have none. Points are walked over, and names are looked at once for each pair of a measurement and a set of fields.</remarks>
internal sealed class NewFields(Policy policy, int maxFields = int.MaxValue, long freeBytes = long.MaxValue)
{
    /// <summary>Stands in the place of a conflict.</summary>
    private const string NoMemory = "no memory";

    private readonly List<(string Name, Measurement? Known)> _measurements = [];
    private readonly Dictionary<ulong, int> _numbers = []; // by the hash of its name
    private readonly List<int> _series = []; // its measurement
    private readonly List<(int At, int Length, int Measurement, string? Conflict)> _shapes = []; // and the one that it was looked at for last
    private readonly Dictionary<(int Measurement, int Shape), string?> _seen = []; // with the conflict, if any
    private readonly List<int> _counts = []; // of each measurement's fields, with the new ones
    private readonly Dictionary<(int Measurement, string Field), FieldType> _found = [];
    private long _keyBytes;

    /// <summary>The memory that the fields will take which <see cref="Find"/> has returned.</summary>
    public long FieldBytes { get; private set; }

    /// <summary>The most memory that the batch's series can take.</summary>
    public long MostSeriesBytes => CatalogCost.MostOfSeries(_series.Count, _keyBytes);

    /// <summary>The points whose new fields do not fit into memory.</summary>
    public List<int> LackingMemory { get; } = [];

    /// <summary>The points in which <see cref="Find"/> has met a field of the wrong type.</summary>
    public List<PointRefusal> Conflicts { get; } = [];

    /// <summary>Whether it has left out the fields of a point because their measurement has no room for them.</summary>
    public bool HasExcess { get; private set; }

    /// <summary>In the order in which they come, each with the type that it has first. Call it once.</summary>
    public IReadOnlyList<NewField> Find(PointBatch batch)
    {
        var reader = new PointReader(batch.Bytes);
        for (var point = 0; reader.MoveNext(); point++)
        {
            if (!reader.NewSeries.IsEmpty)
            {
                _series.Add(MeasurementOf(reader.NewSeries));
                _keyBytes += reader.NewSeries.Length;
            }

            if (!reader.NewShape.IsEmpty)
            {
                _shapes.Add((reader.NewShapeAt, reader.NewShape.Length, -1, null));
            }

            if (reader.Time < policy.CutoffNs)
            {
                continue;
            }

            var (measurement, shape) = (_series[reader.Series], _shapes[reader.Shape]);
            if (measurement != shape.Measurement)
            {
                if (!_seen.TryGetValue((measurement, reader.Shape), out var conflict))
                {
                    _seen[(measurement, reader.Shape)] = conflict = Look(measurement, reader.At(shape.At, shape.Length));
                }

                _shapes[reader.Shape] = shape = shape with { Measurement = measurement, Conflict = conflict };
            }

            if (shape.Conflict == NoMemory)
            {
                LackingMemory.Add(point);
            }
            else if (shape.Conflict is not null)
            {
                Conflicts.Add(new(point, RefusalKind.FieldType, shape.Conflict));
            }
        }

        return _found.Count == 0 ? [] : [.. _found.Select(found => new NewField(_measurements[found.Key.Measurement].Name, found.Key.Field, found.Value))];
    }

    /// <summary>Its number here. Two that have one hash pass for one: then the fields of the second are agreed on as those are that came while nodes were cut off.</summary>
    private int MeasurementOf(ReadOnlySpan<byte> series)
    {
        var name = SeriesKey.MeasurementOf(series);
        var hash = Hash64.Of(name);
        if (!_numbers.TryGetValue(hash, out var number))
        {
            var text = Encoding.UTF8.GetString(name);
            _numbers[hash] = number = _measurements.Count;
            _measurements.Add((text, policy.Find(text)));
            _counts.Add(_measurements[number].Known?.FieldCount ?? 0);
        }

        return number;
    }

    /// <summary>Returns a point's conflict of types, if any. No field of a point that is refused gets a type.</summary>
    private string? Look(int measurement, ReadOnlySpan<byte> fields)
    {
        var reader = new FieldsReader(fields);
        var count = _counts[measurement];
        List<(int, string)>? added = null;
        while (reader.MoveNext())
        {
            var key = (measurement, Name: Encoding.UTF8.GetString(reader.Name));
            var known = _measurements[measurement].Known?.Find(key.Name);
            var agreed = known is { IsAgreed: true } ? known : null;
            if (agreed is null && _found.TryAdd(key, reader.Type))
            {
                (added ??= []).Add(key);
                count += known is null ? 1 : 0;
            }
            else if ((agreed?.Type ?? _found[key]) is var type && type != reader.Type)
            {
                added?.ForEach(each => _found.Remove(each));
                return ConflictNames.Refusal(_measurements[measurement].Name, key.Name, reader.Type, type);
            }
        }

        if (added is not null && count > maxFields)
        {
            HasExcess = true;
            added.ForEach(each => _found.Remove(each));
            return null;
        }

        var bytes = added is null ? 0 : CostOf(measurement, added);
        if (FieldBytes + bytes > freeBytes)
        {
            added!.ForEach(each => _found.Remove(each));
            return NoMemory;
        }

        FieldBytes += bytes;
        _counts[measurement] = count;
        return null;
    }

    /// <summary>Each field has a record in the agreed schema too.</summary>
    private long CostOf(int measurement, List<(int, string Name)> fields)
    {
        var (name, known) = _measurements[measurement];
        var prefix = policy.Database.Name.Length + policy.Settings.Name.Length + name.Length;
        var isNew = known is null && _counts[measurement] == 0;
        return (isNew ? CatalogCost.OfMeasurement(name.Length) : 0)
            + fields.Sum(field =>
                CatalogCost.OfField(field.Name.Length) + RecordTable.CostOfField(prefix + field.Name.Length));
    }
}
