namespace Trefoil.Http;

/// <summary>Admission control: begins only as many writes as the node has recently completed. Thread-safe.</summary>
/// <remarks>
/// Further writes wait in order, which absorbs a burst. Under lasting overload they are refused before their body
/// is read. A write is complete once it is answered and this node has stored it. Waiting for peers outside the quorum
/// too would make the cluster as slow as its slowest machine.
/// <para>
/// A write also waits for the memory that it needs. Later ones that fit pass it, because their bodies hold memory too.
/// It cannot starve, since new writes are refused once it has waited for <see cref="OverloadWait"/>.
/// </para>
/// </remarks>
internal sealed class WriteAdmission(TimeProvider time, MemoryShare memory)
{
    public const string Overloaded =
        "writes arrive faster than the node completes them: nothing was stored, retry in a second";

    /// <summary>So many writes, or so many bytes, may be in progress however slow the node is.</summary>
    internal const int MinWrites = 4, MinBytes = 2 << 20;

    internal static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    /// <summary>Once a write has waited so long, new ones are refused at once.</summary>
    internal static readonly TimeSpan OverloadWait = TimeSpan.FromSeconds(2);

    /// <summary>The time constant of the completed bytes, and so about the time that an admitted write takes.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private readonly LinkedList<Ticket> _waiting = []; // also the lock
    private int _writes;
    private long _bytes;
    private double _completedBytes;
    private long _completedAt = time.GetTimestamp();
    private bool _watchesMemory;

    /// <summary>A new write should be refused before its body is read.</summary>
    public bool IsOverloaded
    {
        get
        {
            lock (_waiting)
            {
                return _waiting.First is { } oldest && time.GetElapsedTime(oldest.Value.ArrivedAt) >= OverloadWait;
            }
        }
    }

    private double RecentBytes => _completedBytes * Math.Exp(-time.GetElapsedTime(_completedAt) / Window);

    private bool KeepsUp => _writes < MinWrites || _bytes < Math.Max(MinBytes, RecentBytes);

    /// <summary>Waits until a write may begin. Dispose the result when it ends; null if it must be refused.</summary>
    /// <param name="bytes">The size of its body.</param>
    /// <param name="needed">The memory that it takes beside its body.</param>
    /// <param name="patience">How long the client waits at most.</param>
    /// <param name="aborted">The client has gone.</param>
    /// <param name="weight">It counts as so many writes of its size, because it takes that much longer.</param>
    public async ValueTask<Ticket?> EnterAsync(
        long bytes, long needed, TimeSpan patience, CancellationToken aborted, int weight = 1)
    {
        var ticket = new Ticket(this, bytes * weight, needed, time.GetTimestamp()) { Weight = weight };
        LinkedListNode<Ticket> place;
        lock (_waiting)
        {
            place = _waiting.AddLast(ticket);
            AdmitWaiting();
        }

        await ticket.Admitted.Task.WaitAsync(patience < LongestWait ? patience : LongestWait, time, aborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_waiting)
        {
            if (ticket.Admitted.Task.IsCompleted)
            {
                return ticket;
            }

            _waiting.Remove(place);
            WatchMemory(_watchesMemory && _waiting.Count > 0);
            return null;
        }
    }

    private void Leave(int weight, long bytes)
    {
        lock (_waiting)
        {
            (_writes, _bytes) = (_writes - weight, _bytes - bytes);
            (_completedBytes, _completedAt) = (RecentBytes + bytes, time.GetTimestamp());
            AdmitWaiting();
        }
    }

    private void AdmitWaiting()
    {
        var refused = long.MaxValue; // the least that did not fit
        for (var place = _waiting.First; place is not null && KeepsUp;)
        {
            var (next, behind) = (place.Value, place.Next);
            if (next.Needed < refused && TryLease(next.Needed) is { } lease)
            {
                _waiting.Remove(place);
                (_writes, _bytes, next.Memory) = (_writes + next.Weight, _bytes + next.Bytes, lease);
                next.Admitted.SetResult();
            }
            else
            {
                refused = Math.Min(refused, next.Needed);
            }

            place = behind;
        }

        WatchMemory(refused < long.MaxValue);
    }

    /// <summary>It tries again once it watches, because memory may have come back in between.</summary>
    private MemoryLease? TryLease(long bytes)
    {
        if (memory.TryLease(bytes) is { } lease)
        {
            return lease;
        }

        WatchMemory(true);
        return memory.TryLease(bytes);
    }

    private void WatchMemory(bool isNeeded)
    {
        if (isNeeded && !_watchesMemory)
        {
            memory.Root.Returned += OnMemoryReturned;
        }
        else if (!isNeeded && _watchesMemory)
        {
            memory.Root.Returned -= OnMemoryReturned;
        }

        _watchesMemory = isNeeded;
    }

    private void OnMemoryReturned()
    {
        lock (_waiting)
        {
            AdmitWaiting();
        }
    }

    /// <summary>One write's place, first among those that wait and then among those in progress.</summary>
    internal sealed class Ticket(WriteAdmission admission, long bytes, long needed, long arrivedAt) : IDisposable
    {
        public long Bytes => bytes;

        public long Needed => needed;

        public int Weight { get; init; }

        /// <summary>Set when it is admitted.</summary>
        public MemoryLease Memory { get; set; } = null!;

        public long ArrivedAt => arrivedAt;

        public TaskCompletionSource Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Work that may outlast the answer. The write keeps its place until that has ended too.</summary>
        public Task Remainder { get; set; } = Task.CompletedTask;

        /// <summary>Work that goes on after a timeout. The write keeps its memory until that has ended.</summary>
        public Task MemoryUser { get; set; } = Task.CompletedTask;

        public void Dispose()
        {
            _ = ReturnMemoryAsync();
            _ = LeaveAsync();
        }

        private async Task ReturnMemoryAsync()
        {
            await MemoryUser.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Memory.Dispose();
        }

        private async Task LeaveAsync()
        {
            await Remainder.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            admission.Leave(Weight, bytes);
        }
    }
}
