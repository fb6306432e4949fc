using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;

namespace Trefoil.Backup.Points;

/// <summary>Turns the records of a backup into batches that keep every value's version.</summary>
/// <remarks>A group carries its versions. A batch of points has only one, so other values are sorted by theirs.</remarks>
/// <param name="calls">Sends the batches.</param>
/// <param name="takesGroups">False if the standby may spread one series over several shards.</param>
/// <param name="restored">Told how many points were added.</param>
internal sealed class VersionedSender(VersionedCalls calls, bool takesGroups, Action<long> restored)
{
    private const int BatchBytes = DenseGroups.MaxBytes / 2;
    private const int SortedBytes = 16 << 20;
    private const int BytesPerValue = 64;

    private readonly GroupBatchWriter _groups = new();
    private readonly PointBatch _batch = new();
    private readonly List<(SeriesName Series, PointValue Value)> _values = [];
    private SeriesName? _last;
    private ulong _highest;
    private long _valueBytes;

    public async ValueTask AddAsync(SeriesRecord record)
    {
        if (_last is not null && (_last.Database != record.Name.Database || _last.Policy != record.Name.Policy))
        {
            await FlushAsync();
        }

        _last = record.Name;
        if (takesGroups && record.Group is { } group)
        {
            _groups.Copy(group);
            _highest = Math.Max(_highest, group.Highest);
            restored(group.Rows.Count);
            await (_groups.IsFull || _groups.Bytes.Length >= BatchBytes ? SendGroupsAsync() : default);
            return;
        }

        _values.AddRange(record.Values.Select(value => (record.Name, value)));
        _valueBytes += record.Values.Sum(value => (long)BytesPerValue + (value.Text?.Length ?? 0));
        restored(record.Values.DistinctBy(value => value.TimeNs).Count());
        await (_valueBytes >= SortedBytes ? SendValuesAsync() : default);
    }

    public async Task FlushAsync()
    {
        await SendGroupsAsync();
        await SendValuesAsync();
    }

    private async ValueTask SendGroupsAsync()
    {
        if (!_groups.Bytes.IsEmpty)
        {
            await calls.AddAsync(new(_last!.Database, _last.Policy, _highest, _groups.Bytes.ToArray()));
            _groups.Clear();
            _highest = 0;
        }
    }

    private async ValueTask SendValuesAsync()
    {
        // The sort is stable, so the fields of a point stay together.
        var sorted = _values.OrderBy(each => each.Value.Version).ToList();
        for (var next = 0; next < sorted.Count; _batch.Clear())
        {
            var version = sorted[next].Value.Version;
            while (next < sorted.Count && sorted[next].Value.Version == version && _batch.Bytes.Length < BatchBytes)
            {
                next = AddPoint(sorted, next);
            }

            await calls.AddAsync(new(_last!.Database, _last.Policy, version, _batch.Memory));
        }

        _values.Clear();
        _valueBytes = 0;
    }

    /// <summary>Adds the values of one series, time and version, or as many as fit. Returns the next one's
    /// index.</summary>
    private int AddPoint(List<(SeriesName Series, PointValue Value)> sorted, int first)
    {
        var ((series, head), next, bytes) = (sorted[first], first, 0L);
        _batch.BeginOf(series.Key);
        for (; next < sorted.Count && next - first < PointBatch.MaxFields; next++)
        {
            var (name, value) = sorted[next];
            bytes += (2 * sizeof(ulong)) + value.Field.Utf8.Length + (value.Text?.Length ?? 0);
            var isOfPoint = ReferenceEquals(name, series) && (value.TimeNs, value.Version) == (head.TimeNs, head.Version);
            if (!isOfPoint || (bytes > DenseGroups.MaxBytes && next > first))
            {
                break;
            }

            _batch.Add(value.Field, value.Bits, value.Text);
        }

        _batch.End(head.TimeNs);
        return next;
    }
}
