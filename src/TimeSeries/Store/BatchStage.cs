using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Puts the points of a batch into the memtable: finds or makes their series, and refuses those that do not fit. Reused: nothing is allocated per point.</summary>
internal sealed class BatchStage(Catalog catalog)
{
    private readonly List<PointRefusal> _refusals = [];
    private NamedSeries[] _series = new NamedSeries[64];
    private NamedShape[] _shapes = new NamedShape[16];
    private int _seriesCount;
    private int _shapeCount;
    private string? _problem; // of the point under way, where it has one
    private RefusalKind _kind;
    private TimeBounds _times = TimeBounds.None;

    /// <summary>Takes a new batch in, and marks in it what is refused.</summary>
    public WriteResult.Stored Take(in Intake intake, PointBatch batch)
    {
        _refusals.Clear();
        var (written, refused) = (0, 0);
        var reader = new PointReader(batch.Bytes);
        for (var i = 0; Next(ref reader, intake.Policy); i++)
        {
            if (reader.IsRefused)
            {
                written++; // and deleted since
                continue;
            }

            if (reader.Time < intake.Policy.CutoffNs)
            {
                Refuse(RefusalKind.TooOld, "points beyond retention policy");
            }
            else if (Add(ref reader, intake))
            {
                written++;
                continue;
            }

            batch.Refuse(reader.Start);
            refused++;
            if (_refusals.Count < TimeSeriesOptions.MaxRefusals)
            {
                _refusals.Add(new PointRefusal(i, _kind, _problem!));
            }
        }

        End(intake, batch.Bytes);
        return new WriteResult.Stored(written, refused, refused == 0 ? [] : [.. _refusals]);
    }

    /// <summary>Takes a batch of the log in again: what was taken is, whatever the limits are now.</summary>
    public void Replay(in Intake intake, ReadOnlySpan<byte> batch)
    {
        var reader = new PointReader(batch);
        while (Next(ref reader, intake.Policy))
        {
            if (!reader.IsRefused)
            {
                Add(ref reader, intake);
            }
        }

        End(intake, batch);
    }

    private void End(in Intake intake, ReadOnlySpan<byte> batch)
    {
        if (catalog.KeepsVersions)
        {
            intake.Late?.AddIfUnrivalled(intake, batch, catalog.Written);
            catalog.Written.Add(intake.Version, _times);
        }

        _times = TimeBounds.None;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Next(ref PointReader reader, Policy policy)
    {
        if (!reader.MoveNext())
        {
            _series.AsSpan(0, _seriesCount).Clear(); // They would keep a compacted table alive.
            (_seriesCount, _shapeCount) = (0, 0);
            return false;
        }

        if (!reader.NewSeries.IsEmpty)
        {
            if (_seriesCount == _series.Length)
            {
                Array.Resize(ref _series, 2 * _seriesCount);
            }

            var id = SeriesKey.IdOf(reader.NewSeries);
            var shard = catalog.ShardOf(reader.NewSeries, id, reader.Time);
            var series = catalog.Series.Find(policy, reader.NewSeries, id, shard);
            _series[_seriesCount++] = new NamedSeries(series, id, reader.NewSeriesAt, reader.NewSeries.Length);
        }

        if (!reader.NewShape.IsEmpty)
        {
            if (_shapeCount == _shapes.Length)
            {
                Array.Resize(ref _shapes, 2 * _shapeCount);
            }

            _shapes[_shapeCount++] = new NamedShape(null, 0, reader.NewShapeAt, reader.NewShape.Length);
        }

        return true;
    }

    private bool Add(ref PointReader reader, in Intake intake)
    {
        ref var named = ref _series[reader.Series];
        ref var shape = ref _shapes[reader.Shape];
        if (catalog.SplitsSeries)
        {
            Follow(ref reader, ref named, intake.Policy);
        }

        var isResolved = shape.Of is not null && named.Series?.Measurement == shape.Of;
        if (!isResolved && !Resolve(ref reader, ref named, ref shape, intake))
        {
            return false;
        }

        var series = named.Series!.Value;
        _times = _times.Union(new(reader.Time, reader.Time));
        var mayLose = catalog.KeepsVersions && !catalog.FrontOf(series).Take(intake.Version, intake.Lsn, reader.Time);
        if (mayLose && intake.Late is { } late)
        {
            late.Add(series, reader.Time, reader.Start, shape.Number);
            return true;
        }

        intake.Memtable.Add(series, reader.Time, intake.Lsn, shape.Number, reader.Values, reader.Texts);
        return true;
    }

    /// <summary>Where the time decides the shard, a point may be in another than the one before it.</summary>
    private void Follow(ref PointReader reader, ref NamedSeries named, Policy policy)
    {
        var key = reader.At(named.KeyAt, named.KeyLength);
        var shard = catalog.ShardOf(key, named.Id, reader.Time);
        if (named.Series?.Shard != shard)
        {
            named = named with { Series = catalog.Series.Find(policy, key, named.Id, shard) };
        }
    }

    /// <summary>Once per series and batch, and where the measurement changes: fields first, or a refused point would leave a series behind.</summary>
    private bool Resolve(ref PointReader reader, ref NamedSeries named, ref NamedShape shape, in Intake intake)
    {
        var policy = intake.Policy;
        var key = reader.At(named.KeyAt, named.KeyLength);
        var fields = reader.At(shape.FieldsAt, shape.FieldsLength);
        var measurement = named.Series?.Measurement ?? policy.Find(SeriesKey.MeasurementOf(key));

        // Not in memory when the batch named it: it may be cold, or a point that spells it in another way has made it since.
        var shard = catalog.ShardOf(key, named.Id, reader.Time);
        named = named with { Series = named.Series ?? catalog.FindSeries(policy, key, named.Id, shard, intake.Lsn) };
        if (intake.IsNew && !Fits(measurement, SeriesKey.MeasurementOf(key), fields, intake.KeepsConflicts))
        {
            return false;
        }

        named = named with { Series = named.Series ?? catalog.Create(policy, key, named.Id, shard, intake.Lsn) };
        var owner = named.Series.Value.Measurement;
        shape = shape with { Of = owner, Number = intake.Memtable.NumberOf(owner, fields) };
        return true;
    }

    private bool Fits(Measurement? measurement, ReadOnlySpan<byte> name, ReadOnlySpan<byte> fields, bool keepsConflicts)
    {
        var reader = new FieldsReader(fields);
        var count = measurement?.FieldCount ?? 0;
        while (reader.MoveNext())
        {
            var known = measurement?.Find(reader.Name)?.Type;
            count += known is null ? 1 : 0;
            known ??= FirstTypeOf(reader.Name, fields);
            if (known != reader.Type && !keepsConflicts)
            {
                var (of, field) = (Encoding.UTF8.GetString(name), Encoding.UTF8.GetString(reader.Name));
                return Refuse(RefusalKind.FieldType, ConflictNames.Refusal(of, field, reader.Type, known.Value));
            }
        }

        return count <= GroupStage.MaxFields
            || LimitCheck.OfFields(Encoding.UTF8.GetString(name), count, GroupStage.MaxFields) is not { } excess
            || Refuse(excess.Kind, excess.Error);
    }

    /// <summary>A point may name a new field twice: the first decides, as between points.</summary>
    private static FieldType FirstTypeOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> fields)
    {
        var reader = new FieldsReader(fields);
        while (reader.MoveNext() && !reader.Name.SequenceEqual(name))
        {
        }

        return reader.Type;
    }

    private bool Refuse(RefusalKind kind, string problem)
    {
        (_kind, _problem) = (kind, problem);
        return false;
    }

    /// <summary>What a number of the batch means; the key is in the batch.</summary>
    private readonly record struct NamedSeries(Series? Series, ulong Id, int KeyAt, int KeyLength);

    /// <summary>The same for sets of fields, whose numbers in the memtable depend on the measurement: <paramref name="Of"/> is the one it was resolved for last.</summary>
    private readonly record struct NamedShape(Measurement? Of, int Number, int FieldsAt, int FieldsLength);
}
