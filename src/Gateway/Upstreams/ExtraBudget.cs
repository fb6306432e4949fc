namespace Trefoil.Gateway.Upstreams;

/// <summary>Extra requests (retries, hedged reads) as a share of ordinary ones: a cluster in trouble must not get more work for it.</summary>
/// <param name="share">Extra requests per ordinary one, 0 to 1.</param>
/// <param name="first">How many may be made at the start, so that the first failure can be made good.</param>
/// <param name="most">How many can be saved up: as many as one event may take at once.</param>
internal sealed class ExtraBudget(double share, double first, double most)
{
    private double _saved = first;

    /// <summary>An ordinary request came.</summary>
    public void Earn() => _saved = Math.Min(most, _saved + share);

    /// <summary>True if one extra request may be made; it is then counted.</summary>
    public bool TrySpend()
    {
        if (_saved < 1)
        {
            return false;
        }

        _saved--;
        return true;
    }
}
