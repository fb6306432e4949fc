using System.Runtime.InteropServices;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;

namespace Trefoil.Backup.Points;

/// <summary>Writes records into a cluster in large batches, a few at a time.</summary>
internal sealed class PointSender(PointNodes nodes, Action<long> restored, CancellationToken cancellation) : IAsyncDisposable
{
    /// <summary>Of a point before its remaining fields go into another: nodes pass on twice as much.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>Leaves room for one more record.</summary>
    private const int BatchBytes = DenseGroups.MaxBytes / 2;
    private const int InFlight = 4;

    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly Queue<(Task Call, long Points)> _sent = [];
    private readonly PointBatch _batch = new();
    private readonly GroupBatchWriter _groups = new();
    private SeriesName? _last;
    private long _points;
    private long _groupedPoints;

    /// <summary>For a merge: the database that gets the points, and their version.</summary>
    public (string Database, ulong Version)? Merge { get; init; }

    public async ValueTask AddAsync(SeriesRecord record)
    {
        if (_last is not null && (_last.Database != record.Name.Database || _last.Policy != record.Name.Policy))
        {
            await SendGroupsAsync();
            await SendAsync();
        }

        _last = record.Name;
        if (record.Group is { } group)
        {
            _groups.Copy(group);
            _groupedPoints += group.Rows.Count;
            await (_groups.IsFull || _groups.Bytes.Length >= BatchBytes ? SendGroupsAsync() : Task.CompletedTask);
            return;
        }

        for (var next = Fill(record, 0); _batch.Bytes.Length >= BatchBytes; next = Fill(record, next))
        {
            await SendAsync();
        }
    }

    /// <summary>Completes when everything is acknowledged.</summary>
    public async Task FlushAsync()
    {
        await SendGroupsAsync();
        await SendAsync();
        await DrainAsync(0);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll(_sent.Select(sent => sent.Call)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
    }

    /// <summary>Adds values from an index on until the batch is full, and returns the index of the next.</summary>
    private int Fill(SeriesRecord record, int next)
    {
        var values = CollectionsMarshal.AsSpan(record.Values);
        while (next < values.Length && _batch.Bytes.Length < BatchBytes)
        {
            var (first, timeNs, bytes) = (next, values[next].TimeNs, 0L);
            _batch.BeginOf(record.Name.Key);
            for (; next < values.Length && values[next].TimeNs == timeNs && next - first < PointBatch.MaxFields; next++)
            {
                ref var value = ref values[next];
                bytes += (2 * sizeof(ulong)) + value.Field.Utf8.Length + (value.Text?.Length ?? 0);
                if (bytes > MaxBytes && next > first)
                {
                    break;
                }

                _batch.Add(value.Field, value.Bits, value.Text);
            }

            _batch.End(timeNs);
            _points += first == 0 || values[first - 1].TimeNs != timeNs ? 1 : 0;
        }

        return next;
    }

    private async Task SendAsync()
    {
        if (_batch.Count == 0)
        {
            return;
        }

        await DrainAsync(InFlight - 1);
        _sent.Enqueue((CallAsync("write", _last!, _batch.Memory), _points));
        _batch.Clear();
        _points = 0;
    }

    private async Task SendGroupsAsync()
    {
        if (_groupedPoints == 0)
        {
            return;
        }

        await DrainAsync(InFlight - 1);
        _sent.Enqueue((CallAsync("groups", _last!, _groups.Bytes.ToArray()), _groupedPoints));
        _groups.Clear();
        _groupedPoints = 0;
    }

    private Task CallAsync(string call, SeriesName name, ReadOnlyMemory<byte> points)
    {
        var body = BackupMessage.Write(writer =>
        {
            if (Merge is { } merge)
            {
                writer.UInt64(merge.Version);
            }

            writer.Text(Merge?.Database ?? name.Database);
            writer.Text(name.Policy);
            writer.Raw(points.Span);
        });
        return nodes.RestoreAsync(Merge is null ? call : $"merge-{call}", body, _ended.Token);
    }

    private async Task DrainAsync(int left)
    {
        while (_sent.Count > left)
        {
            var (call, points) = _sent.Dequeue();
            await call;
            restored(points);
        }
    }
}
