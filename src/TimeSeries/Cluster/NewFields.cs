using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Finds the fields of a write whose type the nodes have not agreed on yet. They do so before any of its points is stored: else two of them could take two types, and answer that all is well.</summary>
/// <remarks>All but the first writes have none. Points are walked over, and names are looked at once for each pair of a measurement and a set of fields.</remarks>
internal sealed class NewFields(Policy policy)
{
    private readonly List<(string Name, Measurement? Known)> _measurements = [];
    private readonly Dictionary<ulong, int> _numbers = []; // by the hash of its name
    private readonly List<int> _series = []; // its measurement
    private readonly List<(int At, int Length, int Measurement)> _shapes = []; // and the one that it was looked at for last
    private readonly HashSet<(int Measurement, int Shape)> _seen = [];
    private readonly Dictionary<(int Measurement, string Field), FieldType> _found = [];

    /// <summary>Whether <see cref="Find"/> has met a point with a field of the wrong type.</summary>
    public bool HasConflict { get; private set; }

    /// <summary>In the order in which they come, each with the type that it has first. Call it once.</summary>
    public IReadOnlyList<NewField> Find(PointBatch batch)
    {
        var reader = new PointReader(batch.Bytes);
        while (reader.MoveNext())
        {
            if (!reader.NewSeries.IsEmpty)
            {
                _series.Add(MeasurementOf(reader.NewSeries));
            }

            if (!reader.NewShape.IsEmpty)
            {
                _shapes.Add((reader.NewShapeAt, reader.NewShape.Length, -1));
            }

            var (measurement, shape) = (_series[reader.Series], _shapes[reader.Shape]);
            if (measurement != shape.Measurement && reader.Time >= policy.CutoffNs)
            {
                _shapes[reader.Shape] = shape with { Measurement = measurement };
                if (_seen.Add((measurement, reader.Shape)))
                {
                    Look(measurement, reader.At(shape.At, shape.Length));
                }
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
        }

        return number;
    }

    /// <summary>A point with a field of the wrong type is refused whole, so its other fields get no type.</summary>
    private void Look(int measurement, ReadOnlySpan<byte> fields)
    {
        var reader = new FieldsReader(fields);
        List<(int, string)>? added = null;
        while (reader.MoveNext())
        {
            var key = (measurement, Name: Encoding.UTF8.GetString(reader.Name));
            var agreed = _measurements[measurement].Known?.Find(key.Name) is { IsAgreed: true } known ? known : null;
            if (agreed is null && _found.TryAdd(key, reader.Type))
            {
                (added ??= []).Add(key);
            }
            else if ((agreed?.Type ?? _found[key]) != reader.Type)
            {
                HasConflict = true;
                added?.ForEach(each => _found.Remove(each));
                return;
            }
        }
    }
}
