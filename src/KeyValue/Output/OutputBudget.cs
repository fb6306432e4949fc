using System.Collections.Concurrent;

namespace Trefoil.KeyValue.Output;

/// <summary>Bounds the unsent output of all clients of a process by closing the slowest. Thread-safe.</summary>
/// <remarks>The largest reply does not count, and is spared while it is being read. So one reply may have any size.
/// </remarks>
internal sealed class OutputBudget
{
    /// <summary>The limit of a process without a heap limit.</summary>
    public const long DefaultLimit = 1L << 30;

    /// <summary>A client with less output is slow only once it has waited for <see cref="SlowWait"/>.</summary>
    private const long SlowBytes = 1 << 20;

    private static readonly TimeSpan SlowWait = TimeSpan.FromSeconds(1);

    /// <summary>Added to each wait, so that size decides among clients that have only begun to wait.</summary>
    private static readonly TimeSpan LeastWait = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<OutputAccount, bool> _accounts = [];
    private volatile OutputAccount? _spared;
    private long _bytes;
    private int _isEvicting;

    /// <summary>The order in which clients are closed.</summary>
    private enum Rank
    {
        Slow,
        SlowButProtected,
        Prompt,
    }

    /// <summary>In bytes.</summary>
    public long Limit { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = DefaultLimit;

    /// <summary>The memory of all accounts, with each shared message counted once.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>For the log: why a client was evicted.</summary>
    public string Reason => $"the unread output of all clients exceeds {Limit} bytes, and it is among the slowest. "
        + "Make it read faster, or raise the memory limit";

    private long SparedBytes => _spared?.LargeReply ?? 0;

    private bool IsExceeded
    {
        get
        {
            // The spared reply may come or go while the total is read.
            var (before, bytes, after) = (SparedBytes, Bytes, SparedBytes);
            return bytes - Math.Max(before, after) > Limit;
        }
    }

    /// <summary>Closes clients until the total is within the limit. Never waits for another caller.</summary>
    public void Enforce()
    {
        if (Bytes <= Limit || !IsExceeded || Interlocked.Exchange(ref _isEvicting, 1) == 1)
        {
            return;
        }

        try
        {
            Evict();
        }
        finally
        {
            Volatile.Write(ref _isEvicting, 0);
        }
    }

    public void Add(long bytes)
    {
        if (bytes != 0)
        {
            Interlocked.Add(ref _bytes, bytes);
        }
    }

    public void List(OutputAccount account) => _accounts.TryAdd(account, true);

    public void Unlist(OutputAccount account) => _accounts.TryRemove(account, out _);

    public void SpareIfLargest(OutputAccount account)
    {
        if (account.LargeReply > SparedBytes)
        {
            _spared = account;
        }
    }

    private static Rank RankOf(OutputAccount account)
    {
        var isSlow = account.Client.Pending > SlowBytes || account.Waited > SlowWait;
        if (!isSlow)
        {
            return Rank.Prompt;
        }

        return account.Client.NoEvict ? Rank.SlowButProtected : Rank.Slow;
    }

    /// <summary>Size alone would pick a reply that is being read, and time alone a client that holds little.</summary>
    private static double ByteSeconds(OutputAccount account) =>
        account.Client.Pending * (account.Waited + LeastWait).TotalSeconds;

    private static bool HoldsMemory(OutputAccount account) => account.Buffered > 0 || account.Inbox.Bytes > 0;

    private void Evict()
    {
        var holders = _accounts.Keys.Where(HoldsMemory).ToList();
        holders.ForEach(SpareIfLargest);
        foreach (var account in holders.OrderBy(RankOf).ThenByDescending(ByteSeconds))
        {
            if (!IsExceeded)
            {
                return;
            }

            var isSpared = account == _spared && account.LargeReply > 0;
            var isStalled = account.Waited > SlowWait;
            if (!HoldsMemory(account) || (isSpared && !isStalled))
            {
                continue;
            }

            account.Client.Evict();
            if (isSpared)
            {
                holders.ForEach(SpareIfLargest);
            }
        }
    }
}
