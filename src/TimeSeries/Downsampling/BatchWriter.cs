using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Downsampling;

/// <summary>Stores points as a client's write does. The batch is the callee's from then on.</summary>
internal delegate Task<WriteResult> PointSink(string database, string policy, PointBatch batch);

/// <summary>Writes a query's points in order, one batch while the next is filled. Blocks the caller.</summary>
internal sealed class BatchWriter
{
    private const int BatchBytes = 256 << 10;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Policy _target;
    private readonly PointSink _sink;
    private readonly CancellationToken _stop;
    private Task<WriteResult>? _sending;
    private long _written;

    public BatchWriter(Policy target, PointSink sink, Budget budget)
    {
        (_target, _sink, _stop) = (target, sink, budget.Stop);
        budget.Hold(4 * BatchBytes);
    }

    public PointBatch Batch { get; private set; } = new();

    public void SendIfFull()
    {
        if (Batch.Bytes.Length >= BatchBytes || !Batch.HasRoom)
        {
            Send();
        }
    }

    /// <summary>Waits until all points are acknowledged, and returns their number.</summary>
    public long Complete()
    {
        Send();
        Await();
        return _written;
    }

    private void Send()
    {
        Await();
        _stop.ThrowIfCancellationRequested();
        if (Batch is { Count: > 0 } batch)
        {
            // On the pool: what follows a wait must not need this thread, which blocks.
            _sending = Task.Run(() => WriteAsync(batch), CancellationToken.None);
            Batch = new PointBatch();
        }
    }

    private async Task<WriteResult> WriteAsync(PointBatch batch)
    {
        while (true)
        {
            var result = await _sink(_target.Database.Name, _target.Settings.Name, batch);
            if (result is not WriteResult.Full)
            {
                return result;
            }

            await Task.Delay(Pause, _stop);
        }
    }

    private void Await()
    {
        var result = _sending?.WaitAsync(_stop).GetAwaiter().GetResult();
        _sending = null;
        if (result is null)
        {
            return;
        }

        var stored = result as WriteResult.Stored ?? throw new QueryFailure(ErrorOf(result));
        _written += stored.Written;
        if (stored.Refused > 0)
        {
            var reason = stored.Refusals is [var first, ..] ? first.Error + " " : "";
            throw new QueryFailure($"partial write: {reason}dropped={stored.Refused}");
        }
    }

    private static string ErrorOf(WriteResult result) => result switch
    {
        WriteResult.NoDatabase missing => $"database not found: {missing.Name}",
        WriteResult.NoPolicy missing => $"retention policy not found: {missing.Name}",
        WriteResult.TooFewCopies(var copies, var reason) => $"{copies.Message}: {reason}",
        WriteResult.NoRoom => WriteResult.NoRoom.Error,
        _ => "the server is shutting down",
    };
}
