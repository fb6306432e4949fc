namespace Trefoil.Http;

/// <summary>A client's remaining quota, for the RateLimit response fields.</summary>
/// <param name="IsGranted">The request may proceed.</param>
/// <param name="Remaining">Whole requests that could follow at once.</param>
/// <param name="Wait">Time until the next request would be granted; zero if it would be now.</param>
internal readonly record struct RateDecision(bool IsGranted, int Remaining, TimeSpan Wait);

/// <summary>A token bucket per client, with a burst of twice the rate. A rate of 0 means no limit.</summary>
internal sealed class RateLimiter(int perSecond)
{
    /// <summary>Clients per generation. When the newer of the two generations is full, the older is dropped, and
    /// clients that were only in it start with a full bucket.</summary>
    public const int MostClients = 50_000;

    private const int BurstSeconds = 2;

    private Dictionary<string, (double Tokens, TimeSpan At)> _young = new(StringComparer.Ordinal);
    private Dictionary<string, (double Tokens, TimeSpan At)> _old = new(StringComparer.Ordinal);

    public int PerSecond => perSecond;

    /// <summary>Takes one token from the client's bucket, if available.</summary>
    public RateDecision Take(string client, TimeSpan now)
    {
        if (perSecond == 0)
        {
            return new RateDecision(true, int.MaxValue, TimeSpan.Zero);
        }

        double most = perSecond * BurstSeconds;
        var known = _young.TryGetValue(client, out var bucket) || _old.TryGetValue(client, out bucket);
        var tokens = known ? Math.Min(most, bucket.Tokens + ((now - bucket.At).TotalSeconds * perSecond)) : most;
        var isGranted = tokens >= 1;
        tokens -= isGranted ? 1 : 0;
        if (_young.Count >= MostClients && !_young.ContainsKey(client))
        {
            (_old, _young) = (_young, _old);
            _young.Clear();
        }

        _young[client] = (tokens, now);
        return new RateDecision(
            isGranted, (int)tokens, tokens >= 1 ? TimeSpan.Zero : TimeSpan.FromSeconds((1 - tokens) / perSecond));
    }
}
