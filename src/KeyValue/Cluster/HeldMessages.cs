namespace Trefoil.KeyValue.Cluster;

/// <summary>Published messages that wait, as replies do, until the writes before them are committed. Thread-safe.</summary>
/// <remarks>
/// A message is made before its command's record has an LSN. So it stays open until the command has released its lock,
/// and then waits for the log's end of that moment. Messages leave in order, or are dropped if their term has ended.
/// </remarks>
internal sealed class HeldMessages(ShardMember member)
{
    /// <summary>Beyond it, further messages are dropped, as on a link to a slow node.</summary>
    private const long MaxBytes = 32 << 20;

    /// <summary>What a message costs besides its text.</summary>
    private const int Overhead = 160;

    private readonly Lock _lock = new();
    private readonly Queue<(Message Message, object? Monitor)> _open = [];
    private readonly Queue<(Message Message, ulong Lsn)> _waiting = [];
    private long _added;
    private long _ended;
    private long _bytes;

    /// <summary>Raised for each message that is given up.</summary>
    public event Action? Dropped;

    /// <summary>Whether this member writes records that may still be undone.</summary>
    public bool IsNeeded => member.Store.Log is { IsFollowing: false };

    public bool Any => Holds(Volatile.Read(ref _added));

    /// <summary>Whether the message for which <see cref="Add"/> has returned this number is still here.</summary>
    public bool Holds(long number) => number > Volatile.Read(ref _ended);

    /// <param name="monitor">What the caller keeps locked until its writes are in the log; null if they are.</param>
    /// <param name="deliver">Sends the message, on any thread.</param>
    /// <param name="length">The bytes of its channel and payload.</param>
    public long Add(object? monitor, Action deliver, int length)
    {
        lock (_lock)
        {
            if (_bytes >= MaxBytes)
            {
                Dropped?.Invoke();
                return _added;
            }

            var message = new Message(deliver, member.Gate.Term, member.Time.GetTimestamp(), (long)length + Overhead);
            _bytes += message.Bytes;
            _open.Enqueue((message, monitor));
            return Interlocked.Increment(ref _added);
        }
    }

    /// <summary>Call it before replies are sent, and periodically. It waits for no command.</summary>
    public void DeliverReleased()
    {
        if (!Any)
        {
            return;
        }

        lock (_lock)
        {
            while (_open.TryPeek(out var open) && IsFree(open.Monitor))
            {
                _waiting.Enqueue((_open.Dequeue().Message, member.Store.LastLsn));
            }

            // Read before the term: a deposed node ends its term first, and then stops holding records back.
            var releasedLsn = member.Store.ReleasedLsn;
            while (_waiting.TryPeek(out var next))
            {
                var term = next.Message.Term;
                var isDrained = term == member.Gate.DrainedTerm;
                var isCurrent = term == member.Gate.Term && IsNeeded;
                if (isCurrent && next.Lsn > releasedLsn)
                {
                    return;
                }

                End(isDelivered: isCurrent || isDrained);
            }
        }
    }

    /// <summary>Gives up the messages that have waited as long as a reply may, while the shard lacks copies.</summary>
    public void DropOlderThan(TimeSpan age)
    {
        lock (_lock)
        {
            while (_waiting.TryPeek(out var next) && member.Time.GetElapsedTime(next.Message.MadeAt) > age)
            {
                End(isDelivered: false);
            }
        }
    }

    private static bool IsFree(object? monitor)
    {
        if (monitor is null)
        {
            return true;
        }

        // A busy script serves other clients on its own thread.
        var isFree = !Monitor.IsEntered(monitor) && Monitor.TryEnter(monitor);
        if (isFree)
        {
            Monitor.Exit(monitor);
        }

        return isFree;
    }

    private void End(bool isDelivered)
    {
        var (message, _) = _waiting.Dequeue();
        _bytes -= message.Bytes;
        (isDelivered ? message.Deliver : Dropped)?.Invoke();
        Interlocked.Increment(ref _ended);
    }

    private readonly record struct Message(Action Deliver, int Term, long MadeAt, long Bytes);
}
