using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Some rows of a series, in order; valid until the next are asked for.</summary>
/// <param name="Rows">Where they are.</param>
/// <param name="Start">The first, at least one.</param>
/// <param name="End">Behind the last.</param>
internal readonly record struct RowSlice(RowGroup Rows, int Start, int End);

/// <summary>Series as a reader sees them, whole rows with the version of each value: what other nodes compare and take. One thread.</summary>
internal sealed class SeriesRows(Memtable? older, Memtable? newer, CursorPool cursors, ulong lsn)
{
    private readonly StoredGroups _groups = new(cursors);
    private readonly RowUnion _union = new();
    private readonly MemtableRows _flushing = new(keepsVersions: true);
    private readonly MemtableRows _current = new(keepsVersions: true);
    private readonly RowGroup _fresh = new(keepsVersions: true); // of both memtables
    private readonly RowGroup _group = new(keepsVersions: true);
    private readonly RowGroup _united = new(keepsVersions: true);
    private readonly List<(long FromNs, long ToNs)> _deleted = []; // of what is flushed

    /// <summary>The rows from one time to another, both included, that have not expired.</summary>
    /// <remarks>Rows within a stored group that is not <paramref name="wanted"/> are left out.</remarks>
    public IEnumerable<RowSlice> Read(Series series, long fromNs, long toNs, Func<GroupExtent, bool>? wanted = null)
    {
        fromNs = Math.Max(fromNs, series.Measurement.Policy.CutoffNs);
        if (series.Front.EndsBefore(fromNs))
        {
            yield break;
        }

        var fresh = Fresh(series, new(fromNs, toNs));
        var next = fresh.FirstAt(0, fromNs);
        foreach (var group in _groups.Between(series.Stored, fromNs, toNs))
        {
            var start = fresh.FirstAt(next, group.StartNs);
            if (start > next)
            {
                yield return new RowSlice(fresh, next, start);
            }

            next = fresh.FirstAfter(start, group.LastNs);
            if (wanted?.Invoke(group) == false)
            {
                continue;
            }

            _groups.Read(series.Stored, series.Measurement.ByNumber, group, _group);
            var rows = _group;
            if (next > start || _deleted.Exists(range => range.FromNs <= group.LastNs && range.ToNs >= group.StartNs))
            {
                _union.Unite(_group, _deleted, fresh, start, next, _united);
                rows = _united;
            }

            var (from, to) = (rows.FirstAt(0, fromNs), rows.FirstAfter(0, toNs));
            if (to > from)
            {
                yield return new RowSlice(rows, from, to);
            }
        }

        var end = fresh.FirstAfter(next, toNs);
        if (end > next)
        {
            yield return new RowSlice(fresh, next, end);
        }
    }

    /// <summary>The last time of what is flushed of a series; <see cref="long.MinValue"/> if nothing is.</summary>
    public long LastFlushedNs(Series series) =>
        _groups.LastUpTo(series.Stored, long.MaxValue) is { Rows: > 0 } last ? last.LastNs : long.MinValue;

    /// <summary>What the memtables have of a series, and into <see cref="_deleted"/> what they took away.</summary>
    private RowGroup Fresh(Series series, TimeBounds times)
    {
        _deleted.Clear();
        var (flushing, current) = (Load(older, series, times, _flushing), Load(newer, series, times, _current));
        if (flushing is null || current is null)
        {
            return current ?? flushing ?? _fresh.Emptied();
        }

        _union.Unite(flushing, _current.Deleted, current, 0, current.Count, _fresh);
        return _fresh;
    }

    private RowGroup? Load(Memtable? memtable, Series series, TimeBounds times, MemtableRows into)
    {
        if (memtable?.Find(series) is not { } chain)
        {
            return null;
        }

        into.Load(memtable, chain, lsn, times);
        _deleted.AddRange(into.Deleted);
        return into.Rows;
    }
}
