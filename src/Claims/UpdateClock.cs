namespace Trefoil.Claims;

/// <summary>Gives rising values of <see cref="Claim.SetAt"/>, even if the wall clock goes back. Thread-safe.</summary>
internal sealed class UpdateClock(TimeProvider time)
{
    private readonly Lock _gate = new();
    private long _last;
    private long _accepted;

    /// <summary>Sends an update with the next time. A time that the node refuses is forgotten, so that it does not
    /// outlast the correction of the wall clock.</summary>
    public async Task<Receipt> SendAsync(long seenMs, Func<long, Task<Receipt>> send)
    {
        var at = Next(seenMs);
        try
        {
            var receipt = await send(at).ConfigureAwait(false);
            lock (_gate)
            {
                _accepted = Math.Max(_accepted, at);
            }

            return receipt;
        }
        catch (ClaimException error) when (error.Message.Contains("time_out_of_range (/setAt)", StringComparison.Ordinal))
        {
            lock (_gate)
            {
                _last = _accepted;
            }

            throw;
        }
    }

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
