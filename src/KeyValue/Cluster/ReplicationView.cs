using System.Collections.Concurrent;
using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Cluster;

/// <summary>This node's replication status, for ROLE, INFO, WAIT and -NOREPLICAS. Thread-safe.</summary>
/// <remarks>The driver publishes it after each round of inputs. Without a driver there are no replicas.</remarks>
internal sealed class ReplicationView(TimeProvider time)
{
    /// <summary>Redis' repl-timeout: a link that is silent for longer counts as broken.</summary>
    private const int MaxSilenceSeconds = 60;

    private readonly ConcurrentDictionary<Action, bool> _waiting = new();
    private readonly ParkedCommands _writes = new();
    private volatile Published? _published;
    private SyncCounts _uncounted;
    private long _awaitedAt;

    /// <summary>The last published status; null if this node does not run replication.</summary>
    public ReplicaStatus? Status => _published?.Status;

    /// <summary>Called when a client begins to wait for copies, unless one did a moment ago.</summary>
    internal Action Awaited { get; set; } = static () => { };

    /// <summary>Publishes the core's status as of <paramref name="now"/> on the core's clock, and wakes commands that
    /// wait for acknowledgements. Callable from any thread, in round order.</summary>
    public void Publish(ReplicaStatus status, TimeSpan now)
    {
        _published = new Published(status, now, time.GetTimestamp());
        _writes.Tick(status.LacksCopies ? _published.Timestamp : long.MaxValue);
        foreach (var (look, _) in _waiting)
        {
            look();
        }
    }

    /// <summary>Counts the replicas that have all records up to <paramref name="lsn"/> in memory, or on disk.</summary>
    public int CountAcked(ulong lsn, bool durable)
    {
        var count = 0;
        foreach (var follower in Status?.Followers ?? [])
        {
            count += follower.State == FollowerState.Online && (durable ? follower.DurableLsn : follower.ReceivedLsn) >= lsn ? 1 : 0;
        }

        return count;
    }

    /// <summary>Counts this node's in-sync replicas that were heard from within the given time.</summary>
    /// <remarks>Unlike in Redis, a replica that is catching up does not count: it protects no write.</remarks>
    public int CountGood(int maxLagSeconds)
    {
        var count = 0;
        foreach (var follower in Status?.Followers ?? [])
        {
            count += follower is { InSet: true, State: FollowerState.Online } && SecondsSince(follower.LastHeard) <= maxLagSeconds ? 1 : 0;
        }

        return count;
    }

    /// <summary>The followers that were heard from recently in this epoch and are not considered dead.</summary>
    internal IEnumerable<FollowerStatus> Connected(IClusterSource cluster) => (Status?.Followers ?? []).Where(
        follower => follower.State != FollowerState.Unknown && SecondsSince(follower.LastHeard) <= MaxSilenceSeconds
            && cluster.HealthOf(follower.Id).State != NodeLiveness.Dead);

    /// <summary>Whole seconds from <paramref name="then"/>, on the core's clock, until now.</summary>
    public long SecondsSince(TimeSpan then) => _published is { } published
        ? Math.Max(0, (long)(published.Now - then + time.GetElapsedTime(published.Timestamp)).TotalSeconds)
        : 0;

    /// <summary>The counts since startup or <see cref="ResetStatistics"/>.</summary>
    internal SyncCounts Syncs => Status?.Syncs is { } all
        ? new(all.Full - _uncounted.Full, all.Resumed - _uncounted.Resumed, all.NotResumed - _uncounted.NotResumed)
        : default;

    internal void ResetStatistics() => _uncounted = Status?.Syncs ?? default;

    /// <summary>How long a follower has lacked some of this primary's records; zero for any other node.</summary>
    internal TimeSpan LagOf(NodeId id) => _published is { } published
        && published.Status.Followers.FirstOrDefault(follower => follower.Id == id)?.BehindSince is { } since
            ? published.Now - since + time.GetElapsedTime(published.Timestamp)
            : TimeSpan.Zero;

    /// <summary>This primary's status of a follower; null if the node is not one of its followers.</summary>
    internal FollowerStatus? Find(NodeId id)
    {
        foreach (var follower in Status?.Followers ?? [])
        {
            if (follower.Id == id)
            {
                return follower;
            }
        }

        return null;
    }

    /// <summary>Parks a write until a second copy is in sync; null once it has timed out.</summary>
    internal Task? AwaitCopies(Parking client) => _writes.Park(client, time);

    /// <summary>Calls back after each <see cref="Publish"/>, for WAIT.</summary>
    internal void Add(Action look)
    {
        _waiting[look] = true;
        if (_awaitedAt == 0 || time.GetElapsedTime(_awaitedAt) > ReplicaInput.CopiesAwaited.Duration / 2)
        {
            _awaitedAt = time.GetTimestamp();
            Awaited();
        }
    }

    internal void Remove(Action look) => _waiting.TryRemove(look, out _);

    private sealed record Published(ReplicaStatus Status, TimeSpan Now, long Timestamp);
}
