namespace Trefoil.Claims;

/// <summary>Gives rising values of <see cref="Claim.SetAt"/>, even if the wall clock goes back. Thread-safe.</summary>
internal sealed class UpdateClock(TimeProvider time)
{
    private readonly Lock _gate = new();
    private long _last;

    /// <param name="seenMs">A time of the cluster that the client has seen, in case its own clock is slow.</param>
    public long Next(long seenMs = 0)
    {
        var now = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        lock (_gate)
        {
            return _last = Math.Max(_last + 1, Math.Max(now, seenMs * 1000));
        }
    }
}
