using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Output;

/// <summary>A client as an <see cref="OutputBudget"/> sees it. Any thread may call it.</summary>
internal interface IOutputClient
{
    /// <summary>Unsent bytes of replies and messages.</summary>
    long Pending { get; }

    /// <summary>It has sent CLIENT NO-EVICT ON.</summary>
    bool NoEvict => false;

    /// <summary>More replies will be buffered for it even if it does not read.</summary>
    bool AwaitsMoreReplies => false;

    /// <summary>Its output waits for something other than its socket.</summary>
    bool AwaitsServer => false;

    /// <summary>Closes the client and its account.</summary>
    void Evict();
}

/// <summary>One client's part of an <see cref="OutputBudget"/>: its buffers and its inbox. Thread-safe.</summary>
internal sealed class OutputAccount(OutputBudget budget, IOutputClient client, TimeProvider time)
{
    /// <summary>Buffers up to this size do not count, so that ordinary replies never touch the shared total.</summary>
    public const int FreeBytes = RespWriter.KeepBytes;

    private readonly Lock _lock = new();
    private long _buffered;
    private long _unpaced;
    private long _waitingSince;
    private long _stalledWait = -1; // the start of the wait that was found too long
    private volatile bool _isListed;
    private volatile bool _isClosed;

    public IOutputClient Client => client;

    public TimeProvider Time => time;

    public bool IsClosed => _isClosed;

    public bool LacksRoom => budget.Pressure == OutputPressure.Exceeded;

    /// <summary>It has waited, and may now write one reply of any size.</summary>
    public bool HasTurn => budget.Waiters.HasTurn(this);

    /// <summary>Add to it with <see cref="Post"/>.</summary>
    public Inbox Inbox { get; } = new(budget);

    /// <summary>The bytes of its buffers that count.</summary>
    public long Buffered => Volatile.Read(ref _buffered);

    /// <summary>The part of <see cref="Buffered"/> that was added beyond the limit without waiting.</summary>
    public long Unpaced => Volatile.Read(ref _unpaced);

    /// <summary>As <see cref="Buffered"/> if that is most of its output and will not grow; otherwise 0.</summary>
    public long LargeReply => Buffered is var bytes && bytes > Inbox.Bytes && !client.AwaitsMoreReplies ? bytes : 0;

    /// <summary>How long its output has waited since the socket last took some.</summary>
    public TimeSpan Waited => time.GetElapsedTime(Volatile.Read(ref _waitingSince));

    /// <summary>The socket has taken nothing since <see cref="MarkIfStalled"/> found its wait too long.</summary>
    public bool IsStalled => Volatile.Read(ref _stalledWait) == Volatile.Read(ref _waitingSince) && !client.AwaitsServer;

    public void MarkIfStalled(TimeSpan longestWait)
    {
        var since = Volatile.Read(ref _waitingSince);
        if (time.GetElapsedTime(since) > longestWait)
        {
            Volatile.Write(ref _stalledWait, since);
        }
    }

    /// <summary>As <see cref="Inbox.Add"/>. Call <see cref="OutputBudget.Enforce"/> afterwards.</summary>
    public bool Post(byte[] bytes, SharedMessage? shared = null)
    {
        var isFirst = Inbox.Add(bytes, shared);
        if (isFirst && Buffered == 0)
        {
            BeginWait();
        }

        return isFirst;
    }

    /// <summary>Reports the size of its buffers. If true, call <see cref="OutputBudget.Enforce"/>.</summary>
    /// <remarks><paramref name="wasAdmitted"/>: the budget had room when the work that added output began.</remarks>
    public bool Report(long bytes, bool wasAdmitted = false)
    {
        var counted = bytes > FreeBytes ? bytes : 0;
        if (counted == Buffered)
        {
            return false;
        }

        var hasGrown = Change(counted, wasAdmitted);
        if (!hasGrown)
        {
            budget.Shrunk(this);
        }

        return hasGrown;
    }

    /// <summary>Waits until the pressure is below this one. After <c>High</c> it must end its turn.</summary>
    public Task RoomAsync(OutputPressure obstacle, TaskCreationOptions completions)
    {
        var room = budget.Waiters.Add(this, obstacle, completions);
        budget.ReleaseWaiters();
        return room;
    }

    /// <summary>Call it after the reply is reported.</summary>
    public void EndTurn()
    {
        budget.Waiters.Remove(this);
        budget.ReleaseWaiters();
    }

    /// <summary>The socket has taken some of its output.</summary>
    public void Progressed()
    {
        if (Buffered > 0 || Inbox.Bytes > 0)
        {
            Volatile.Write(ref _waitingSince, time.GetTimestamp());
        }
    }

    /// <summary>From now on nothing of this client counts, and its messages are dropped.</summary>
    public void Close()
    {
        Inbox.Close();
        lock (_lock)
        {
            Change(0, wasAdmitted: true);
            _isClosed = true;
            if (_isListed)
            {
                budget.Unlist(this);
            }
        }

        budget.Waiters.Remove(this);
        budget.Shrunk(this);
    }

    /// <summary>True if it has grown.</summary>
    private bool Change(long bytes, bool wasAdmitted)
    {
        lock (_lock)
        {
            var growth = _isClosed ? 0 : bytes - _buffered;
            if (growth <= 0)
            {
                // In both directions, the total never has bytes that the account does not show.
                var unpacedLoss = Math.Max(0, _unpaced - (_buffered + growth));
                budget.Add(growth, paced: growth + unpacedLoss);
                Volatile.Write(ref _unpaced, _unpaced - unpacedLoss);
                Volatile.Write(ref _buffered, _buffered + growth);
                return false;
            }

            if (_buffered == 0)
            {
                BeginWait();
            }

            var isPaced = wasAdmitted || HasTurn || !LacksRoom;
            Volatile.Write(ref _unpaced, _unpaced + (isPaced ? 0 : growth));
            Volatile.Write(ref _buffered, bytes);
            budget.SpareIfLargest(this);
            budget.Add(growth, paced: isPaced ? growth : 0);
            return true;
        }
    }

    private void BeginWait()
    {
        Volatile.Write(ref _waitingSince, time.GetTimestamp());
        if (_isListed)
        {
            return;
        }

        lock (_lock)
        {
            if (!_isClosed)
            {
                _isListed = true;
                budget.List(this);
            }
        }
    }
}
