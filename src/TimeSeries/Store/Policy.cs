using System.Text;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>The points of one retention policy: measurements, series, and the time before which there are none any more. Any thread may read it.</summary>
internal sealed class Policy
{
    private readonly MeasurementTable _measurements;
    private RetentionPolicy _settings;
    private long _cutoff;

    internal Policy(uint number, Database database, RetentionPolicy settings, long cutoff) =>
        (Number, Database, _settings, _cutoff, _measurements) = (number, database, settings, cutoff, new(this));

    /// <summary>What it belongs to.</summary>
    public Database Database { get; }

    /// <summary>Its name, and how long it keeps points.</summary>
    public RetentionPolicy Settings => Volatile.Read(ref _settings);

    /// <summary>Points before this time, in nanoseconds since 1970, are gone: no reader sees them, and none is taken.</summary>
    public long CutoffNs => Volatile.Read(ref _cutoff);

    /// <summary>The times that have not expired.</summary>
    internal TimeBounds Kept => new(CutoffNs, long.MaxValue);

    /// <summary>Of the last record that dropped or deleted any of its points. It is set before they go.</summary>
    internal ulong LastRemovalLsn { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The packed time of the latest record of its settings since the store was opened.</summary>
    internal ulong StatedAt { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The cutoff up to which the ordered store was swept; for the writer.</summary>
    internal long SweptNs { get; set; } = long.MinValue;

    /// <summary>This store's number for it, never given again.</summary>
    internal uint Number { get; }

    /// <summary>Its series, with the cold ones. One whose points lie in several shards counts once.</summary>
    internal int SeriesCount { get; set; }

    /// <summary>Its series in memory, each once for every shard that it is in.</summary>
    internal int LiveSeries { get; set; }

    /// <summary>How many series count against the limit. Cold ones take no memory, so they do not.</summary>
    internal int ActiveSeries => Math.Min(SeriesCount, LiveSeries);

    /// <summary>The cold index has had series of it since the store was opened; for the writer.</summary>
    internal bool MayHaveCold { get; set; }

    /// <summary>The last points of the flushed series in memory are within these times. It belongs to the flush that
    /// runs, and otherwise to the writer.</summary>
    internal TimeBounds Ends { get; set; } = TimeBounds.None;

    /// <summary>The memory of its measurements and fields, see <see cref="CatalogCost"/>.</summary>
    internal long Bytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>In the order in which they came; some may have no series.</summary>
    internal IEnumerable<Measurement> Measurements => _measurements.All;

    internal Measurement? Find(string measurement) => Find(Encoding.UTF8.GetBytes(measurement));

    internal Measurement? Find(ReadOnlySpan<byte> measurement) => _measurements.Find(measurement);

    internal Measurement Take(ReadOnlySpan<byte> name) => _measurements.Find(name) ?? _measurements.Add(name);

    internal void Remove(Measurement measurement) => _measurements.Remove(measurement);

    /// <summary>For the writer.</summary>
    internal void Grow(long bytes) => Bytes += bytes;

    /// <summary>One that keeps points longer than before takes older ones, too; of those that had expired it has what was not swept yet.</summary>
    internal void Change(RetentionPolicy settings)
    {
        if (settings.KeepsLongerThan(_settings))
        {
            SweptNs = long.MinValue;
            Volatile.Write(ref _cutoff, long.MinValue);
        }

        Volatile.Write(ref _settings, settings);
    }

    internal void NoteEnd(Series series)
    {
        var lastNs = series.Bounds.LastNs;
        Ends = series.HasBounds ? Ends.Union(new(lastNs, lastNs)) : Ends;
    }

    internal void Expire(long cutoffNs) => Volatile.Write(ref _cutoff, Math.Max(_cutoff, cutoffNs));
}
