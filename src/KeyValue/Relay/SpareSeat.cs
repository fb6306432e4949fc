namespace Trefoil.KeyValue.Relay;

/// <summary>A connection beyond <c>maxclients</c> that has not shown yet whether it is a peer's or an operator's.</summary>
internal sealed class SpareSeat : IDisposable
{
    /// <summary>Those who may stay send their first command at once.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly ITimer _timer;
    private readonly Action _refused;
    private volatile bool _isLate;

    /// <param name="time">The clock.</param>
    /// <param name="wake">Called repeatedly once it is late, because a TLS handshake cannot be interrupted.</param>
    /// <param name="refused">Counts a refusal.</param>
    public SpareSeat(TimeProvider time, Action wake, Action refused)
    {
        _refused = refused;
        _timer = time.CreateTimer(_ => Expire(wake), null, Patience, Patience);
    }

    public bool IsLate => _isLate;

    /// <summary>Whether a connection that opens like this may stay.</summary>
    public bool Decide(Opening opening)
    {
        Dispose();
        if (opening != Opening.Local)
        {
            _refused();
        }

        return opening == Opening.Local;
    }

    public void Dispose() => _timer.Dispose();

    private void Expire(Action wake)
    {
        _isLate = true;
        wake();
    }
}
