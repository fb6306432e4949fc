namespace Trefoil.Http;

/// <summary>What is left to a client: for the RateLimit fields of its answer.</summary>
/// <param name="IsGranted">The request may go on.</param>
/// <param name="Remaining">Whole requests that could follow at once.</param>
/// <param name="Wait">Until the next is granted; zero if it would be now.</param>
internal readonly record struct RateDecision(bool IsGranted, int Remaining, TimeSpan Wait);

/// <summary>A token bucket per client: so many requests a second, twice as many at once.</summary>
/// <param name="perSecond">0: no limit.</param>
internal sealed class RateLimiter(int perSecond)
{
    /// <summary>Clients remembered, in two generations; when one is full the older is forgotten, and who was only in it begins with a full bucket.</summary>
    public const int MostClients = 50_000;

    private const int BurstSeconds = 2;

    private Dictionary<string, (double Tokens, TimeSpan At)> _young = new(StringComparer.Ordinal);
    private Dictionary<string, (double Tokens, TimeSpan At)> _old = new(StringComparer.Ordinal);

    /// <summary>Requests a second; 0: no limit.</summary>
    public int PerSecond => perSecond;

    /// <summary>Takes one request from the client's bucket, if there is one in it.</summary>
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
        return new RateDecision(isGranted, (int)tokens, tokens >= 1 ? TimeSpan.Zero : TimeSpan.FromSeconds((1 - tokens) / perSecond));
    }
}
