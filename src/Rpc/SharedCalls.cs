namespace Trefoil.Rpc;

/// <summary>Things on their way to one peer. What is posted while as many calls are under way as may be shares the next one.</summary>
/// <remarks>Without a timer: to an idle peer a thing leaves at once, to a busy one with all that came meanwhile. Any thread.</remarks>
/// <typeparam name="TItem">What is sent.</typeparam>
/// <typeparam name="TAnswer">What each hears.</typeparam>
/// <param name="limits">How much at once.</param>
/// <param name="whenFull">The answer to what is not sent because too much waits.</param>
/// <param name="call">One call: an answer for each item, in their order. It throws nothing.</param>
internal sealed class SharedCalls<TItem, TAnswer>(SharedCallLimits limits, TAnswer whenFull, Func<IReadOnlyList<TItem>, Task<IReadOnlyList<TAnswer>>> call)
{
    private readonly Lock _gate = new();
    private readonly Queue<Post> _waiting = []; // bounded by limits.Waiting
    private long _waitingSize;
    private int _calls;

    /// <summary>Completes with the peer's answer.</summary>
    /// <param name="item">What to send.</param>
    /// <param name="size">In the unit of the limits.</param>
    /// <param name="room">Lowers the limit on what waits, and on calls to a sixth of it.</param>
    public Task<TAnswer> SendAsync(TItem item, long size, long room = long.MaxValue)
    {
        var post = new Post(item, size);
        lock (_gate)
        {
            if (_waiting.Count > 0 && _waitingSize + size > Math.Min(limits.Waiting, room))
            {
                return Task.FromResult(whenFull);
            }

            _waiting.Enqueue(post);
            _waitingSize += size;
            if (_calls == limits.Calls || _calls * limits.OneCall > room / 6)
            {
                return post.Done.Task;
            }

            _calls++;
        }

        _ = Task.Run(CallAsync);
        return post.Done.Task;
    }

    private async Task CallAsync()
    {
        while (Take() is { } posts)
        {
            var answers = await call([.. posts.Select(post => post.Item)]);
            for (var i = 0; i < posts.Count; i++)
            {
                posts[i].Done.SetResult(answers[i]);
            }
        }
    }

    /// <summary>The posts of the next call; null, and one call less is under way, if nothing waits.</summary>
    private List<Post>? Take()
    {
        lock (_gate)
        {
            if (_waiting.Count == 0)
            {
                _calls--;
                return null;
            }

            var (posts, size) = (new List<Post>(), 0L);
            while (_waiting.TryPeek(out var next) && (posts.Count == 0 || size + next.Size <= limits.OneCall))
            {
                posts.Add(_waiting.Dequeue());
                size += next.Size;
            }

            _waitingSize -= size;
            return posts;
        }
    }

    private sealed record Post(TItem Item, long Size)
    {
        public TaskCompletionSource<TAnswer> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>How much goes to one peer at once, in any unit.</summary>
/// <param name="Calls">Under way at the same time: while one is on its peer's disk, others are on the wire.</param>
/// <param name="OneCall">Of one call, unless a single item has more.</param>
/// <param name="Waiting">Beyond it nothing is sent, unless nothing waits.</param>
internal sealed record SharedCallLimits(int Calls, long OneCall, long Waiting);
