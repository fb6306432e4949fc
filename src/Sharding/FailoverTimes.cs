namespace Trefoil.Sharding;

/// <summary>The times of a failover that does not wait for the lease (correctness.md, 3).</summary>
/// <remarks>They are not settings, because it is unsafe for two nodes to differ in the length of a promise.</remarks>
internal static class FailoverTimes
{
    /// <summary>
    /// How long a primary relies on a promise, from when it asked. Longer than its heartbeat interval.
    /// </summary>
    public static readonly TimeSpan Promise = TimeSpan.FromMilliseconds(150);

    /// <summary>How long a promise is kept, from when it was given. The extra tenth covers clock drift.</summary>
    public static readonly TimeSpan PromiseKept = Promise * 1.1;

    /// <summary>The promise in a lease. Shorter, because a new Raft leader waits it out before it promotes.</summary>
    public static readonly TimeSpan LeaderPromise = TimeSpan.FromMilliseconds(100);

    public static readonly TimeSpan LeaderPromiseKept = LeaderPromise * 1.1;

    /// <summary>A primary that is silent for this long is missed.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(900);

    /// <summary>How long a replica's report of a missed primary counts. It is repeated with every heartbeat.</summary>
    public static readonly TimeSpan Report = TimeSpan.FromMilliseconds(250);
}
