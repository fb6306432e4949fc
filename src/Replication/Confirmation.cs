using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication;

/// <summary>Decides which followers get a heartbeat, and when, while replies wait for a quorum's answer.</summary>
/// <remarks>
/// One request is on its way at a time, so later reads share the next. It goes to just enough followers, the quickest.
/// If they are late, all are asked. This class has no say in what counts as confirmed.
/// </remarks>
internal sealed class Confirmation(List<Follower> followers)
{
    private readonly List<Follower> _asked = [];
    private TimeSpan _askedAt = TimeSpan.MinValue;

    /// <summary>When the request is late; the maximum while no reply waits.</summary>
    public TimeSpan Deadline { get; private set; } = TimeSpan.MaxValue;

    public bool IsAwaited => Deadline != TimeSpan.MaxValue;

    /// <summary>Replies that still wait will cause another <see cref="Ask"/>.</summary>
    public void EndTick() => Deadline = TimeSpan.MaxValue;

    /// <summary>The followers to ask now. A quorum has answered the heartbeats up to <paramref name="answered"/>.</summary>
    public List<Follower> Ask(IReadOnlyList<NodeId> set, ReplicationMode mode, TimeSpan answered, TimeSpan now)
    {
        _asked.Clear();
        var isAnswered = answered >= _askedAt;
        if (isAnswered || now >= _askedAt + Batching.MaxDelay)
        {
            Choose(set, needed: Math.Max(0, RequiredAcks.Of(mode, set.Count) - 1), isLate: !isAnswered);
            _askedAt = now;
        }

        Deadline = _askedAt + Batching.MaxDelay;
        return _asked;
    }

    private void Choose(IReadOnlyList<NodeId> set, int needed, bool isLate)
    {
        foreach (var follower in followers)
        {
            if (follower.State == FollowerState.Online && (isLate || set.Contains(follower.Id)))
            {
                if (isLate)
                {
                    follower.MissedHeartbeat();
                }

                _asked.Add(follower);
            }
        }

        if (!isLate && _asked.Count > needed)
        {
            _asked.Sort(static (left, right) => left.LastRoundTrip.CompareTo(right.LastRoundTrip));
            _asked.RemoveRange(needed, _asked.Count - needed);
        }
    }
}
