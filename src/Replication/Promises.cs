using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication;

/// <summary>Keeps reads fresh without the lease, and notices a missing primary (correctness.md, 3).</summary>
/// <remarks>A replica that answers a stamped heartbeat promises not to report to an election for a while. Every
/// quorum meets every election, so no successor exists while a quorum's promises hold.</remarks>
internal sealed class Promises(NodeId self, TimeSpan start)
{
    private readonly List<long> _ends = [];

    /// <summary>Without them, the lease alone keeps reads fresh.</summary>
    public bool AreOn { get; set; }

    /// <summary>The end of this member's last promise. An earlier process may have given one just before.</summary>
    public TimeSpan KeptUntil { get; private set; } = start + FailoverTimes.PromiseKept;

    /// <summary>The stamp of a heartbeat that is sent now; 0 asks for no promise.</summary>
    public ulong Stamp(TimeSpan now) => AreOn ? StampOf(now) : 0;

    public static ulong StampOf(TimeSpan time) => (ulong)time.Ticks + 1;

    /// <summary>The time since the heartbeat with this stamp left; null if none has had it.</summary>
    public static TimeSpan? RoundTrip(ulong stamp, TimeSpan now) =>
        stamp != 0 && stamp - 1 <= (ulong)now.Ticks ? now - TimeSpan.FromTicks((long)stamp - 1) : null;

    public void Give(Following follow, ulong stamp, TimeSpan now)
    {
        if (stamp != 0)
        {
            (KeptUntil, follow.Stamp, follow.HasPromised) = (now + FailoverTimes.PromiseKept, stamp, true);
        }
    }

    public static void Take(Follower follower, ulong stamp, TimeSpan now)
    {
        if (RoundTrip(stamp, now) is { } trip)
        {
            follower.Promised(now - trip + FailoverTimes.Promise);
        }
    }

    /// <summary>Whether a promise keeps this member from reporting to the election that the view shows.</summary>
    /// <remarks>An election with a candidate waits for the old primary or for its lease, so none is needed.</remarks>
    public bool Bind(ShardView view, TimeSpan now) =>
        AreOn && now < KeptUntil && !view.HasCandidate && view.Primary != self;

    /// <summary>Until when no election can succeed without this primary, whichever proposed set is committed.</summary>
    public TimeSpan Until(Leadership lead, ShardView view)
    {
        var until = Until(lead, view.ReplicaSet, view.Mode);
        foreach (var proposal in lead.Proposals)
        {
            var other = Until(lead, proposal.Set, proposal.Mode);
            until = other < until ? other : until;
        }

        return until;
    }

    /// <summary>
    /// Only a primary that asks for promises is reported, as only then can the election skip its lease.
    /// </summary>
    public static bool IsMissed(Following follow, TimeSpan now) =>
        follow.HasPromised && (follow.IsRefused || now - follow.LastHeard >= FailoverTimes.Silence);

    private TimeSpan Until(Leadership lead, IReadOnlyList<NodeId> set, ReplicationMode mode)
    {
        var required = RequiredAcks.Of(mode, set.Count);
        if (!AreOn || required == 0)
        {
            return TimeSpan.MaxValue;
        }

        _ends.Clear();
        for (var i = 0; i < set.Count; i++)
        {
            _ends.Add(set[i] == self ? long.MaxValue : lead.Find(set[i])?.PromisedUntil.Ticks ?? 0);
        }

        _ends.Sort();
        return TimeSpan.FromTicks(_ends[^required]);
    }
}
