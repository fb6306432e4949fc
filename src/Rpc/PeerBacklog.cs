using Trefoil.Primitives;

namespace Trefoil.Rpc;

/// <summary>Tracks the oldest write that each peer has not acknowledged, for the replication lag. Any thread.</summary>
internal sealed class PeerBacklog(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private readonly LinkedList<(NodeId Peer, TimeSpan Sent)> _inFlight = []; // oldest first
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
        LinkedListNode<(NodeId Peer, TimeSpan Sent)> entry;
        lock (_gate)
        {
            entry = _inFlight.AddLast((peer, Now));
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
            }
        }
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
            var sent = _inFlight.FirstOrDefault(write => write.Peer == peer, (Peer: peer, Sent: now)).Sent;
            return now - (_missed.TryGetValue(peer, out var missed) && missed.First < sent ? missed.First : sent);
        }
    }

    private void Miss(NodeId peer, TimeSpan sent) =>
        _missed[peer] = (_missed.TryGetValue(peer, out var missed) && missed.First < sent ? missed.First : sent, Now);
}
