using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Replication;

/// <summary>Whom a primary asks to confirm its reads.</summary>
public sealed class ConfirmationTests
{
    private static readonly NodeId[] Members = [new(0, 1), new(0, 2), new(0, 3)];
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMicroseconds(50);

    private readonly Follower _slow = Online(1, 4 * Moment);
    private readonly Follower _quick = Online(2, Moment);

    [Fact]
    public void One_request_at_a_time_goes_to_the_quickest_replica()
    {
        var confirmation = new Confirmation([_slow, _quick]);

        Assert.Equal([_quick], Ask(confirmation, answered: TimeSpan.Zero, Start));
        Assert.Empty(Ask(confirmation, answered: TimeSpan.Zero, Start + Moment));
        Assert.Equal([_quick], Ask(confirmation, answered: Start, Start + (2 * Moment)));
    }

    [Fact]
    public void A_replica_that_is_late_delays_only_one_request()
    {
        var confirmation = new Confirmation([_slow, _quick]);
        Ask(confirmation, answered: TimeSpan.Zero, Start);
        var late = confirmation.Deadline;

        Assert.Equal([_slow, _quick], Ask(confirmation, answered: TimeSpan.Zero, late));
        _slow.Answered(Promises.StampOf(late), late + (4 * Moment));

        Assert.Equal([_slow], Ask(confirmation, answered: late, late + (5 * Moment)));
    }

    private static Follower[] Ask(Confirmation confirmation, TimeSpan answered, TimeSpan now) =>
        [.. confirmation.Ask(Members, ReplicationMode.Quorum, answered, now)];

    private static Follower Online(int index, TimeSpan roundTrip)
    {
        var (follower, sentAt) = (new Follower(Members[index], TimeSpan.Zero, new()), Start / 2);
        follower.BeginSession(new(1, 1, 0, 0, EpochHistory.Empty), 0, FollowerState.Online, rewindsTo: null);
        follower.Answered(Promises.StampOf(sentAt), sentAt + roundTrip);
        return follower;
    }
}
