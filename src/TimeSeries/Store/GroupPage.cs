using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Where a copy of a shard goes on.</summary>
/// <param name="Series">The place of the first series that is left, which means something only to its store.</param>
/// <param name="TimeNs">Its first time that is left.</param>
internal readonly record struct GroupCursor(long Series, long TimeNs)
{
    public static GroupCursor First => new(long.MinValue, long.MinValue);

    public bool IsAfter(GroupCursor other) => (Series, TimeNs).CompareTo((other.Series, other.TimeNs)) > 0;
}

/// <summary>Collects rows as <see cref="GroupBatch"/>es, each of one retention policy, until there are
/// enough.</summary>
/// <param name="maxBytes">The page ends with the group that brings it here.</param>
internal sealed class GroupPage(int maxBytes)
{
    /// <summary>Bounds the time for a page of rows that compress very well.</summary>
    private const int MaxValues = 1 << 20;

    private const int BatchBytes = 32; // beside its groups and names, about

    private readonly GroupBatchWriter _writer = new();
    private readonly List<VersionedPoints> _batches = [];
    private Policy? _policy;
    private long _bytes;
    private long _values;

    public long Values => _values + _writer.Values;

    public bool IsFull => _bytes + _writer.Bytes.Length >= maxBytes || Values >= MaxValues;

    /// <summary>Adds at least one row. Returns the first that is left.</summary>
    public int Add(Series series, RowGroup rows, int start, int end)
    {
        if (_writer.IsFull || series.Measurement.Policy != _policy)
        {
            EndBatch();
            _policy = series.Measurement.Policy;
        }

        return _writer.Add(series.Key, rows, start, end);
    }

    /// <summary>The version of each batch is the highest in it.</summary>
    public List<VersionedPoints> Batches()
    {
        EndBatch();
        return _batches;
    }

    private void EndBatch()
    {
        if (_writer.Bytes.IsEmpty)
        {
            return;
        }

        var (database, policy) = (_policy!.Database.Name, _policy.Settings.Name);
        _batches.Add(new VersionedPoints(database, policy, _writer.Highest, _writer.Bytes.ToArray()));
        _bytes += BatchBytes + database.Length + policy.Length + _writer.Bytes.Length;
        _values += _writer.Values;
        _writer.Clear();
    }
}
