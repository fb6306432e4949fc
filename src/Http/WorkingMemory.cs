namespace Trefoil.Http;

/// <summary>The memory of a node for all work in progress, and who may have how much of it. Any thread.</summary>
/// <remarks>
/// Neither requests nor copies can take all of it. Otherwise nodes that are full of their own clients' writes would
/// refuse each other's copies, and no write would reach a quorum.
/// </remarks>
internal sealed class WorkingMemory
{
    /// <summary>What a client is told whose request does not fit now.</summary>
    public const string Busy = "the node's memory is taken by other requests: nothing was stored, retry in a second";

    /// <summary>What a client is told whose request would not fit even if it were the only one.</summary>
    public const string NeverFits = "the body needs more memory than max_body_memory allows, or than keys and series "
        + "leave of the heap limit: send it in parts, or give the node more memory";

    /// <summary>What a read for repair takes, if it decompresses the largest groups of texts.</summary>
    private const int RepairBytes = 16 << 20;

    private static readonly TimeSpan RepairPoll = TimeSpan.FromMilliseconds(20);

    private readonly MemoryShare _copies;
    private readonly MemoryShare _repairs;

    /// <param name="limit">What stored data leaves now. It must be cheap.</param>
    public WorkingMemory(Func<long> limit)
    {
        All = new(limit) { FavorsSmall = true };
        Requests = new(() => limit() / 4 * 3, All) { FavorsSmall = true };
        _copies = new(() => limit() / 2, All);
        _repairs = new(() => limit() / 4, All);
    }

    /// <summary>Memtables take from it directly, and are never refused.</summary>
    public MemoryShare All { get; }

    /// <summary>For clients' bodies, their parsed writes until every owner has them, and queries.</summary>
    public MemoryShare Requests { get; }

    /// <summary>The most that may wait for one peer, so that a slow one leaves room for writes to the others.</summary>
    public long PeerBytes => Requests.Limit / 3;

    /// <summary>The most that may be kept for reuse, which is not taken from any share.</summary>
    public long SpareBytes => All.Limit / 16;

    /// <summary>For parts that run outside a node.</summary>
    public static WorkingMemory Unlimited() => new(static () => long.MaxValue);

    /// <summary>Counts a write that another node has accepted, or a hint. Null if it does not fit.</summary>
    /// <remarks>A single one always fits, so that whatever was accepted can be delivered.</remarks>
    public MemoryLease? TryHoldCopy(long bytes) => _copies.TryLeaseOrOnly(bytes);

    /// <summary>Waits for the memory of one read for anti-entropy repair. A single one always fits.</summary>
    public async Task<MemoryLease> HoldRepairAsync(TimeProvider time, CancellationToken ended)
    {
        MemoryLease? lease;
        while ((lease = _repairs.TryLeaseOrOnly(RepairBytes)) is null)
        {
            await Task.Delay(RepairPoll, time, ended);
        }

        return lease;
    }

    /// <summary>A share for the bodies of one port. It leaves as much again for parsing them.</summary>
    public MemoryShare ForBodies(long most) => new(() => Math.Min(most, Requests.Limit / 2), Requests);

    /// <summary>A share for reads of claims and their answers. Slow readers leave room for small ones.</summary>
    public MemoryShare ForClaimReads() => new(() => Requests.Limit / 4 * 3, Requests) { FavorsSmall = true };

    /// <summary>A share for queries. They may run for minutes, so they always leave some room for writes.</summary>
    public MemoryShare ForQueries(long most) => new(() => Math.Min(most, Requests.Limit / 4 * 3), Requests);
}
