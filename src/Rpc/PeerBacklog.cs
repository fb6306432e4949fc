using Trefoil.Primitives;

namespace Trefoil.Rpc;

/// <summary>Tracks the oldest write that each peer has not acknowledged, for the replication lag. Any thread.</summary>
internal sealed class PeerBacklog(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private readonly LinkedList<Write> _inFlight = []; // oldest first
    private readonly Dictionary<NodeId, (TimeSpan First, TimeSpan Last)> _missed = [];

    /// <summary>The peers that missed writes which are not repaired yet.</summary>
    public IReadOnlyList<NodeId> Behind
    {
        get
        {
            lock (_gate)
            {
                return [.. _missed.Keys];
            }
        }
    }

    private TimeSpan Now => time.GetElapsedTime(_began);

    /// <summary>Counts a write as unacknowledged while it is sent, and afterwards if the peer missed it.</summary>
    public async Task<T> TrackAsync<T>(NodeId peer, Task<T> sending, Func<T, bool> isMissed)
    {
        LinkedListNode<Write> entry;
        lock (_gate)
        {
            entry = _inFlight.AddLast(new Write(peer, Now));
        }

        var wasMissed = true;
        try
        {
            var answer = await sending;
            wasMissed = isMissed(answer);
            return answer;
        }
        finally
        {
            lock (_gate)
            {
                _inFlight.Remove(entry);
                if (wasMissed)
                {
                    Miss(peer, entry.Value.Sent);
                }

                entry.Value.Ended?.SetResult();
            }
        }
    }

    /// <summary>Waits for the writes that are on their way to a peer now. True if it has missed none.</summary>
    public async Task<bool> DeliverAsync(NodeId peer)
    {
        List<Task> ends = [];
        lock (_gate)
        {
            foreach (var write in _inFlight.Where(write => write.Peer == peer))
            {
                write.Ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
                ends.Add(write.Ended.Task);
            }
        }

        await Task.WhenAll(ends);
        return !Behind.Contains(peer);
    }

    /// <summary>A write was not sent to a peer that should have it.</summary>
    public void Skipped(NodeId peer)
    {
        lock (_gate)
        {
            Miss(peer, Now);
        }
    }

    /// <summary>The peer has every write that it had missed so long ago.</summary>
    public void Repaired(NodeId peer, TimeSpan ago = default)
    {
        lock (_gate)
        {
            var through = Now - ago;
            if (_missed.Remove(peer, out var missed) && missed.Last > through)
            {
                _missed[peer] = (missed.First > through ? missed.First : through, missed.Last);
            }
        }
    }

    /// <summary>The age of the oldest write that the peer has not acknowledged; zero if there is none.</summary>
    public TimeSpan LagOf(NodeId peer)
    {
        lock (_gate)
        {
            var now = Now;
            var sent = _inFlight.FirstOrDefault(write => write.Peer == peer)?.Sent ?? now;
            return now - (_missed.TryGetValue(peer, out var missed) && missed.First < sent ? missed.First : sent);
        }
    }

    private void Miss(NodeId peer, TimeSpan sent) =>
        _missed[peer] = (_missed.TryGetValue(peer, out var missed) && missed.First < sent ? missed.First : sent, Now);

    private sealed record Write(NodeId Peer, TimeSpan Sent)
    {
        /// <summary>Null unless somebody waits for it.</summary>
        public TaskCompletionSource? Ended { get; set; }
    }
}
