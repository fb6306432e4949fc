namespace Trefoil.Replication.Barriers;

/// <summary>The timing of read barriers. No value affects their safety.</summary>
internal static class BarrierTimes
{
    /// <summary>
    /// A read first polls a bare quorum. After this time it polls all owners. It is also checked as often.
    /// </summary>
    public static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(20);

    /// <summary>After this time, the other owners of a range are asked to pass the barrier too.</summary>
    public static readonly TimeSpan Hedge = TimeSpan.FromMilliseconds(200);

    /// <summary>Between polls while writes arrive or something is missing.</summary>
    public static readonly TimeSpan BusyPoll = TimeSpan.FromMilliseconds(250);

    public static readonly TimeSpan IdlePoll = TimeSpan.FromSeconds(2);

    /// <summary>A missing write is usually on its way. A read that waits this long for it starts a repair.</summary>
    public static readonly TimeSpan OverdueForRead = TimeSpan.FromSeconds(1);

    /// <summary>The same if no read waits. A node that lags for longer reports it.</summary>
    public static readonly TimeSpan Overdue = TimeSpan.FromSeconds(5);
}
