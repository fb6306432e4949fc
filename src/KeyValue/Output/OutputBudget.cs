using System.Collections.Concurrent;

namespace Trefoil.KeyValue.Output;

/// <summary>Bounds the unsent output of all clients of a process. Thread-safe.</summary>
/// <remarks>Replies are paced: their commands wait for room, and only stalled clients are closed to make it. Messages
/// cannot wait, so their slowest readers are closed. The largest reply does not count, so it may have any size.
/// </remarks>
internal sealed class OutputBudget
{
    /// <summary>The limit of a process without a heap limit.</summary>
    public const long DefaultLimit = 1L << 30;

    /// <summary>More output than this is large: it waits at <see cref="OutputPressure.High"/>.</summary>
    public const int LargeBytes = 1 << 20;

    /// <summary>A client whose socket has taken nothing for this long is stalled.</summary>
    private static readonly TimeSpan StallWait = TimeSpan.FromSeconds(2);

    /// <summary>Added to each wait, so that size decides among clients that have only begun to wait.</summary>
    private static readonly TimeSpan LeastWait = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<OutputAccount, bool> _accounts = [];
    private volatile OutputAccount? _spared;
    private long _bytes;
    private long _pacedBytes;
    private int _isEvicting;

    /// <summary>The order in which clients with unpaced output are closed.</summary>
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

    public OutputWaiters Waiters { get; } = new();

    public OutputPressure Pressure => Bytes <= Limit / 2 ? OutputPressure.None : Measure();

    /// <summary>For the log: why a client was evicted.</summary>
    public string Reason => $"the unread output of all clients has reached its bound of {Limit} bytes, and it is "
        + "among the slowest. Make it read faster, or raise the memory limit";

    private long PacedBytes => Volatile.Read(ref _pacedBytes);

    private long SparedBytes => _spared?.LargeReply ?? 0;

    private bool IsExceeded => Pressure == OutputPressure.Exceeded;

    /// <summary>Waiting cannot bring the total down, because most of it is unpaced.</summary>
    private bool IsOverrun =>
        IsExceeded && Bytes - PacedBytes - Math.Min(_spared?.Unpaced ?? 0, SparedBytes) > Limit / 2;

    /// <summary>Call it after output has grown. It may close clients, and never waits for another caller.</summary>
    public void Enforce()
    {
        if (IsOverrun)
        {
            Evict();
        }
    }

    /// <summary>Call it periodically. Closes stalled clients if their room is needed.</summary>
    public void Tend()
    {
        if (Pressure != OutputPressure.None)
        {
            Evict();

            // The next call closes them. If the server itself has paused, they get their output before that.
            foreach (var (account, _) in _accounts)
            {
                account.MarkIfStalled(StallWait);
            }
        }

        Waiters.EndTurnOlderThan(StallWait);
        ReleaseWaiters();
    }

    public void ReleaseWaiters()
    {
        if (Waiters.Any)
        {
            Waiters.Release(Pressure);
        }
    }

    /// <summary><paramref name="paced"/> is the part of the change that concerns paced replies.</summary>
    public void Add(long bytes, long paced = 0)
    {
        if (paced != 0)
        {
            Interlocked.Add(ref _pacedBytes, paced);
        }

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

    /// <summary>Call it after the account has shrunk or closed, outside its lock.</summary>
    public void Shrunk(OutputAccount account)
    {
        if (account == _spared && Pressure != OutputPressure.None)
        {
            foreach (var (other, _) in _accounts)
            {
                SpareIfLargest(other);
            }
        }

        ReleaseWaiters();
    }

    private static bool IsLarge(OutputAccount account) => account.Client.Pending > LargeBytes;

    private static bool IsProtected(OutputAccount account) => account.Client.NoEvict;

    private static Rank RankOf(OutputAccount account) =>
        !IsLarge(account) && account.Waited <= StallWait ? Rank.Prompt
        : IsProtected(account) ? Rank.SlowButProtected
        : Rank.Slow;

    /// <summary>Size alone would pick a client that reads, and time alone one that holds little.</summary>
    private static double ByteSeconds(OutputAccount account) =>
        account.Client.Pending * (account.Waited + LeastWait).TotalSeconds;

    private static bool HoldsMemory(OutputAccount account) => account.Buffered > 0 || account.Inbox.Bytes > 0;

    private OutputPressure Measure()
    {
        // The spared reply may come or go while the totals are read.
        var (before, bytes, paced, after) = (SparedBytes, Bytes, PacedBytes, SparedBytes);
        var spared = Math.Max(before, after);
        return bytes - spared > Limit ? OutputPressure.Exceeded
            : paced - spared > Limit / 2 ? OutputPressure.High
            : OutputPressure.None;
    }

    private void Evict()
    {
        if (Interlocked.Exchange(ref _isEvicting, 1) == 1)
        {
            return;
        }

        try
        {
            Evict([.. _accounts.Keys.Where(HoldsMemory).OrderBy(RankOf).ThenByDescending(ByteSeconds)]);
        }
        finally
        {
            Volatile.Write(ref _isEvicting, 0);
        }
    }

    private void Evict(List<OutputAccount> holders)
    {
        holders.ForEach(SpareIfLargest);
        var isRoomAwaited = Waiters.Any && Pressure != OutputPressure.None;
        CloseEach(account => account.IsStalled && !IsProtected(account)
            && (IsInTheWay(account) || (isRoomAwaited && account.Buffered > LargeBytes)));
        CloseEach(account => IsOverrun && HasUnpacedOutput(account));
        if (!holders.Exists(account => account.Buffered > LargeBytes && !IsProtected(account)))
        {
            CloseEach(account => account.IsStalled && IsInTheWay(account));
        }

        void CloseEach(Func<OutputAccount, bool> mustGo)
        {
            foreach (var account in holders.Where(HoldsMemory).Where(mustGo))
            {
                account.Client.Evict();
            }
        }
    }

    private bool IsInTheWay(OutputAccount account) =>
        IsExceeded || (Pressure == OutputPressure.High && Waiters.Any && account.Buffered > 0);

    private bool HasUnpacedOutput(OutputAccount account) =>
        (account.Inbox.Bytes > 0 || account.Unpaced > 0) && !(account == _spared && account.LargeReply > 0);
}
