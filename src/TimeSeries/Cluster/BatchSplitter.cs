using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Points of one write that go to the same nodes in one message.</summary>
/// <param name="Owners">Who gets them.</param>
/// <param name="Batch">The points.</param>
/// <param name="Places">Where each was in the write; null: this is all of it.</param>
internal sealed record BatchPart(OwnerGroup Owners, PointBatch Batch, List<int>? Places)
{
    /// <summary>Where a point of this part was in the write.</summary>
    public int PlaceOf(int point) => Places is null ? point : Places[point];
}

/// <summary>Divides a write by who keeps its points, into parts that fit a message. Nothing is looked at or copied where all nodes keep everything and it fits.</summary>
internal sealed class BatchSplitter(OwnerGroups groups)
{
    /// <summary>Of a part, about: with what else is in a message it fits a buffer of 2 MiB.</summary>
    public const int MaxBytes = PointBatch.MaxFieldBytes - (16 << 10);

    private readonly List<(int KeyAt, int KeyLength, ulong Measurement, ulong Id)> _series = [];
    private readonly List<(int At, int Length)> _shapes = [];
    private readonly BatchPart?[] _open = new BatchPart?[groups.All.Count];
    private readonly List<BatchPart> _parts = [];

    /// <summary>Points that are too long for any message, and those that the splitter was told to leave out.</summary>
    public List<PointRefusal> Refusals { get; } = [];

    /// <summary>All points but <see cref="Refusals"/>. Once for each splitter.</summary>
    public IReadOnlyList<BatchPart> Split(PointBatch batch, List<PointRefusal>? refused = null)
    {
        Refusals.AddRange(refused ?? []);
        var skipped = Refusals.Count == 0 ? null : Refusals.Select(refusal => refusal.Point).ToHashSet();
        if (groups.All is [var only] && batch.Bytes.Length <= MaxBytes && skipped is null)
        {
            return [new BatchPart(only, batch, null)];
        }

        var reader = new PointReader(batch.Bytes);
        for (var i = 0; reader.MoveNext(); i++)
        {
            Learn(reader);
            if (skipped?.Contains(i) == true)
            {
                continue;
            }

            var (keyAt, keyLength, measurement, id) = _series[reader.Series];
            var shape = _shapes[reader.Shape];
            var fieldBytes = shape.Length + reader.Values.Length + reader.Texts.Length;
            if (PointBatch.LengthProblemOf(fieldBytes) is { } problem)
            {
                Refusals.Add(new PointRefusal(i, RefusalKind.TooLong, problem));
                continue;
            }

            var size = PointBatch.HeadSize + keyLength + fieldBytes;
            var part = PartFor(groups.IndexOf(groups.Router.Placement.ShardOf(measurement, id, reader.Time)), size);
            part.Batch.Copy(reader.At(keyAt, keyLength), reader.At(shape.At, shape.Length), reader);
            part.Places!.Add(i);
        }

        _parts.ForEach(static part => part.Batch.Complete()); // They may wait long for a slow owner.
        return _parts;
    }

    /// <summary>Series and sets of fields are named where they come first.</summary>
    private void Learn(in PointReader reader)
    {
        if (!reader.NewSeries.IsEmpty)
        {
            _series.Add((reader.NewSeriesAt, reader.NewSeries.Length, Hash64.Of(SeriesKey.MeasurementOf(reader.NewSeries)), SeriesKey.IdOf(reader.NewSeries)));
        }

        if (!reader.NewShape.IsEmpty)
        {
            _shapes.Add((reader.NewShapeAt, reader.NewShape.Length));
        }
    }

    private BatchPart PartFor(int group, int size)
    {
        var part = _open[group];
        if (part is null || part.Batch.Bytes.Length + size > MaxBytes || !part.Batch.HasRoom)
        {
            part = _open[group] = new BatchPart(groups.All[group], new PointBatch(), []);
            _parts.Add(part);
        }

        return part;
    }
}
