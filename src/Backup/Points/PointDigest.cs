using System.Runtime.InteropServices;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Counts points, and adds up hashes of databases and values. Versions are left out: a restore gives new ones.</summary>
internal sealed class PointDigest
{
    private readonly long _horizonNs;
    private long _points;
    private UInt128 _hash;

    public PointDigest(MergedSchema schema, long horizonMs)
    {
        _horizonNs = Math.Clamp(horizonMs, 0, long.MaxValue / 1_000_000) * 1_000_000;
        foreach (var database in schema.Databases())
        {
            var sorted =
                database with { Policies = [.. database.Policies.OrderBy(policy => policy.Name, StringComparer.Ordinal)] };
            _hash += Hash64.Of(BackupMessage.Write(sorted.Write).Span);
        }
    }

    public ModelDigest Value => new(_points, _hash);

    /// <summary>No point may be divided between two records.</summary>
    public void Add(SeriesRecord record, RetentionPolicy policy)
    {
        var name = record.Name;
        var series = PointHash.OfSeries(PointHash.OfPolicy(name.Database, name.Policy), SeriesKey.IdOf(name.Key));
        var fromNs = policy.DurationNs == 0 ? long.MinValue : _horizonNs - policy.DurationNs;
        if (record.Group is { Rows: var rows })
        {
            Add(series, rows, rows.FirstAt(0, fromNs));
            return;
        }

        long? previous = null;
        foreach (ref var value in CollectionsMarshal.AsSpan(record.Values))
        {
            if (value.TimeNs >= fromNs)
            {
                var bits = value.Text is null ? value.Bits : Hash64.Of(value.Text);
                _hash += PointHash.OfValue(PointHash.OfColumn(series, value.Field), value.TimeNs, bits, version: 0);
                _points += previous == value.TimeNs ? 0 : 1;
                previous = value.TimeNs;
            }
        }
    }

    private void Add(long series, RowGroup rows, int start)
    {
        var times = rows.Times;
        _points += times.Length - start;
        foreach (var column in rows.Columns)
        {
            var (hash, texts) = (PointHash.OfColumn(series, column.Field), column.Texts);
            var values = column.Values;
            for (var row = start; row < times.Length; row++)
            {
                var bits = texts is null ? values[row] : Hash64.Of(texts[(int)values[row]]);
                _hash += PointHash.OfValue(hash, times[row], bits, version: 0);
            }
        }
    }
}
