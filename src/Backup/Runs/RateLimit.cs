namespace Trefoil.Backup.Runs;

/// <summary>Spaces out bytes to an average rate, with no credit for idle time beyond one second. Thread-safe.</summary>
internal sealed class RateLimit(long bytesPerSecond, TimeProvider time)
{
    private const double ShortestWait = 0.02;

    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private double _paidUntil;

    public Task WaitAsync(int bytes, CancellationToken cancellation)
    {
        if (bytesPerSecond <= 0)
        {
            return Task.CompletedTask;
        }

        double wait;
        lock (_gate)
        {
            var now = time.GetElapsedTime(_began).TotalSeconds;
            _paidUntil = Math.Max(_paidUntil, now - 1) + ((double)bytes / bytesPerSecond);
            wait = Math.Min(_paidUntil - now, int.MaxValue / 1000);
        }

        return wait < ShortestWait ? Task.CompletedTask : Task.Delay(TimeSpan.FromSeconds(wait), time, cancellation);
    }
}
