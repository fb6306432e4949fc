using System.Text;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>Finds a point that would be refused for its age or a field's type, and stores nothing.</summary>
internal sealed class BatchTrial(Policy policy)
{
    private readonly Dictionary<(string Measurement, string Field), FieldType> _types = [];

    public PointRefusal? FirstRefusal(PointBatch batch)
    {
        var (measurements, shapes) = (new List<string>(), new List<(int At, int Length)>());
        var tried = new HashSet<(string Measurement, int Shape)>();
        var reader = new PointReader(batch.Bytes);
        for (var point = 0; reader.MoveNext(); point++)
        {
            if (!reader.NewSeries.IsEmpty)
            {
                measurements.Add(Encoding.UTF8.GetString(SeriesKey.MeasurementOf(reader.NewSeries)));
            }

            if (!reader.NewShape.IsEmpty)
            {
                shapes.Add((reader.NewShapeAt, reader.NewShape.Length));
            }

            if (reader.Time < policy.CutoffNs)
            {
                return new(point, RefusalKind.TooOld, "points beyond retention policy");
            }

            var (measurement, (at, length)) = (measurements[reader.Series], shapes[reader.Shape]);
            if (tried.Add((measurement, reader.Shape)) && Conflict(measurement, reader.At(at, length)) is { } conflict)
            {
                return new(point, RefusalKind.FieldType, conflict);
            }
        }

        return null;
    }

    private string? Conflict(string measurement, ReadOnlySpan<byte> shape)
    {
        for (var fields = new FieldsReader(shape); fields.MoveNext();)
        {
            var name = Encoding.UTF8.GetString(fields.Name);
            _types.TryAdd((measurement, name), policy.Find(measurement)?.Find(name)?.Type ?? fields.Type);
            var known = _types[(measurement, name)];
            if (known != fields.Type)
            {
                return ConflictNames.Refusal(measurement, name, fields.Type, known);
            }
        }

        return null;
    }
}
