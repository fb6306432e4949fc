using Trefoil.Primitives;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Sends batches of points with their versions to a standby, many in a call and a few calls at a time.</summary>
internal sealed class VersionedCalls(PointNodes nodes, CancellationToken cancellation) : IAsyncDisposable
{
    private const int CallBytes = 512 << 10;
    private const int InFlight = 4;

    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly Queue<Task> _sent = [];
    private readonly ByteWriter _pending = new();

    /// <summary>The highest version that was added.</summary>
    public ulong Highest { get; private set; }

    /// <summary>Copies the points before it returns.</summary>
    public ValueTask AddAsync(VersionedPoints points)
    {
        Highest = Math.Max(Highest, points.Version);
        BackupMessage.WritePoints(_pending, points);
        return _pending.Length >= CallBytes ? new(SendAsync()) : default;
    }

    /// <summary>Completes when everything is acknowledged.</summary>
    public async Task FlushAsync()
    {
        await (_pending.Length > 0 ? SendAsync() : Task.CompletedTask);
        await DrainAsync(0);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll(_sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
    }

    private async Task SendAsync()
    {
        await DrainAsync(InFlight - 1);
        _sent.Enqueue(
            nodes.RestoreAsync("apply", BackupMessage.Write(writer => writer.Raw(_pending.Written)), _ended.Token));
        _pending.Clear();
    }

    private async Task DrainAsync(int left)
    {
        while (_sent.Count > left)
        {
            await _sent.Dequeue();
        }
    }
}
