using System.Text;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>Finds points that were deleted after they had been accepted, and that come only now. Reused.</summary>
internal sealed class DroppedPoints
{
    private readonly Dictionary<string, SeriesSelector> _selectors = []; // looked up, never walked
    private readonly List<Drop> _drops = []; // that may concern the batch
    private readonly List<Drop> _ofMeasurement = []; // the same for the measurement looked at last
    private readonly List<(long FromNs, long ToNs)> _ranges = []; // of all series of the batch
    private readonly List<(int Start, int End)> _series = []; // of each its part of these

    /// <summary>Marks them in a batch and says how many they are: as if they had been stored, and deleted then.</summary>
    /// <param name="agreed">Knows the drops.</param>
    /// <param name="policy">Where the points go.</param>
    /// <param name="batch">Of points that were accepted together.</param>
    /// <param name="version">When: a drop that is later, or of the same time, concerns them.</param>
    public int Mark(SchemaRegisters? agreed, Policy policy, PointBatch batch, ulong version)
    {
        if (agreed is null || version > agreed.LastDrop.Packed)
        {
            return 0;
        }

        _drops.Clear();
        _drops.AddRange(agreed.DropsFrom(policy.Database.Name, version).Select(drop => Read(drop, policy)).OfType<Drop>());
        return _drops.Count == 0 ? 0 : Mark(policy, batch);
    }

    /// <summary>Takes them out of a series' rows, in which each value has its own version.</summary>
    public void Remove(SchemaRegisters agreed, Policy policy, ReadOnlySpan<byte> key, RowGroup rows)
    {
        var lowest = rows.LowestVersion();
        if (lowest > agreed.LastDrop.Packed)
        {
            return;
        }

        var name = Encoding.UTF8.GetString(SeriesKey.MeasurementOf(key));
        var series = new Series(new Measurement(policy, name), key.ToArray());
        foreach (var record in agreed.DropsFrom(policy.Database.Name, lowest))
        {
            if (Read(record, policy) is { } drop && drop.Series.Has(policy, name)
                && drop.Series.Where?.Holds(series) != false)
            {
                rows.Remove(drop.FromNs, drop.ToNs, through: record.At.Packed);
            }
        }
    }

    private int Mark(Policy policy, PointBatch batch)
    {
        _series.Clear();
        _ranges.Clear();
        var (marked, name) = (0, "");
        var reader = new PointReader(batch.Bytes);
        while (reader.MoveNext())
        {
            if (!reader.NewSeries.IsEmpty)
            {
                Look(reader.NewSeries, policy, ref name);
            }

            var (start, end) = _series[reader.Series];
            for (var i = start; i < end; i++)
            {
                if (reader.Time >= _ranges[i].FromNs && reader.Time <= _ranges[i].ToNs)
                {
                    batch.Refuse(reader.Start);
                    marked++;
                    break;
                }
            }
        }

        return marked;
    }

    /// <summary>Finds the times at which a series lost its points.</summary>
    private void Look(ReadOnlySpan<byte> key, Policy policy, ref string last)
    {
        var name = Encoding.UTF8.GetString(SeriesKey.MeasurementOf(key));
        if (name != last || _series.Count == 0)
        {
            last = name;
            _ofMeasurement.Clear();
            _ofMeasurement.AddRange(_drops.Where(drop => drop.Series.Has(policy, name)));
        }

        var start = _ranges.Count;
        if (_ofMeasurement.Count > 0)
        {
            var series = new Series(new Measurement(policy, name), key.ToArray());
            _ranges.AddRange(_ofMeasurement.Where(drop => drop.Series.Where?.Holds(series) != false).Select(drop => (drop.FromNs, drop.ToNs)));
        }

        _series.Add((start, _ranges.Count));
    }

    private Drop? Read(SchemaRecord drop, Policy policy) => drop switch
    {
        SchemaRecord.DropDatabase => new Drop(SeriesSelector.All, long.MinValue, long.MaxValue),
        SchemaRecord.DropPolicy(_, var name, _) when name == policy.Settings.Name => new Drop(SeriesSelector.All, long.MinValue, long.MaxValue),
        SchemaRecord.DropMeasurement(_, var name, _) => new Drop(SeriesSelector.Measurement(name), long.MinValue, long.MaxValue),
        SchemaRecord.DeletePoints delete => new Drop(Read(delete.Series), delete.FromNs, delete.ToNs),
        _ => null,
    };

    /// <summary>Patterns cost more to read than to match, and batches that come late come by the hundred.</summary>
    private SeriesSelector Read(string text)
    {
        if (!_selectors.TryGetValue(text, out var selector))
        {
            if (_selectors.Count == SchemaRegisters.MaxDrops)
            {
                _selectors.Clear();
            }

            selector = _selectors[text] = SeriesSelector.TryParse(text)!;
        }

        return selector;
    }

    private sealed record Drop(SeriesSelector Series, long FromNs, long ToNs);
}
