namespace Trefoil.KeyValue.Transport;

/// <summary>Who may touch an event loop: its own thread, or the thread of a busy script.</summary>
/// <remarks>
/// A loop's thread offers the loop around every call that may run a script or wait for a lock that one holds. The loop's
/// state is whole at those points, and only the connection that the call is about is in use.
/// </remarks>
internal sealed class LoopLoan
{
    private const int Owned = 0;
    private const int Offered = 1;
    private const int Borrowed = 2;

    private int _state;

    /// <summary>Whether the caller, who may touch the loop, is a script's thread.</summary>
    public bool IsBorrowed => _state == Borrowed;

    /// <summary>The connection that a borrower must leave alone.</summary>
    public EpollConnection? InUse { get; private set; }

    /// <summary>Offers the loop until the result is disposed. Does nothing for a borrower.</summary>
    public Offering Offer(EpollConnection? inUse)
    {
        if (IsBorrowed)
        {
            return default;
        }

        InUse = inUse;
        Volatile.Write(ref _state, Offered);
        return new Offering(this);
    }

    public bool TryBorrow() => Interlocked.CompareExchange(ref _state, Borrowed, Offered) == Offered;

    public void Return() => Volatile.Write(ref _state, Offered);

    private void Reclaim()
    {
        var spin = default(SpinWait);
        while (Interlocked.CompareExchange(ref _state, Owned, Offered) != Offered)
        {
            spin.SpinOnce();
        }

        InUse = null;
    }

    public readonly ref struct Offering(LoopLoan? loan)
    {
        /// <summary>Waits for a borrower's round to end.</summary>
        public void Dispose() => loan?.Reclaim();
    }
}
