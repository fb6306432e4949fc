using Trefoil.Replication;
using Xunit;

namespace Trefoil.Unit.Replication;

/// <summary>correctness.md, 1: a member knows whether it still has all that it acknowledged.</summary>
public sealed class OwnCopyTests
{
    private readonly ReplicaBench _bench = new(3, settings: new(AckKind.Received));

    [Fact]
    public void Members_are_marked_while_unsynced_records_count()
    {
        _bench.Elect(0, 0, 1, 2);
        _bench.Pass(200);
        Assert.All(_bench.Logs, log => Assert.Equal(AckMark.Unsynced, log.Mark));

        var lsn = _bench.Write(0);
        _bench.Settle();
        Configure(AckKind.Durable);
        Assert.All(_bench.Logs, log => Assert.True(log.Mark == AckMark.Unsynced || log.DurableLsn >= lsn));
        _bench.Logs.ForEach(log => log.Sync());
        _bench.Pass(200);
        Assert.All(_bench.Logs, log => Assert.Equal(AckMark.Synced, log.Mark));
    }

    [Fact]
    public void A_record_that_a_hung_disk_has_not_taken_does_not_count_after_a_new_link()
    {
        _bench.Elect(0, 0, 1);
        Configure(AckKind.Received);
        _bench.Logs[1].HangsAt = _bench.Logs[1].LastLsn;
        var lsn = _bench.Write(0);
        _bench.Settle();

        var highest = 0UL;
        _bench.Loses = (from, _, message) =>
        {
            highest = from == 1 && message is ReplicaMessage.Hello hello ? hello.LastLsn : highest;
            return true;
        };
        _bench.Pass(2 * _bench.Config.LinkTimeout.TotalMilliseconds);
        Assert.True(highest < lsn, $"the replica has named record {highest} as held");

        _bench.Logs[1].HangsAt = ulong.MaxValue;
        _bench.Pass(300);
        Assert.Equal(lsn, highest);
    }

    [Fact]
    public void An_incomplete_member_stays_so_until_it_has_caught_up_with_a_primary()
    {
        _bench.Elect(0, 0, 1, 2);
        _bench.Loses = (_, to, message) => to == 2 && message is ReplicaMessage.Records;
        _bench.Write(0);
        _bench.Logs[2].Mark = AckMark.Incomplete;
        _bench.Boot(2, _bench.Shown);
        Configure(AckKind.Received);
        _bench.Pass(1000);
        Assert.True(_bench.Nodes[2].Status() is { LinkUp: true, IsIncomplete: true });

        _bench.Loses = (_, _, _) => false;
        _bench.Pass(1000);
        Assert.Equal(AckMark.Unsynced, _bench.Logs[2].Mark);
    }

    [Fact]
    public void A_member_of_the_replica_set_whose_log_was_removed_is_incomplete()
    {
        _bench.Elect(0, 0, 1, 2);
        _bench.Pass(200);
        _bench.Loses = (_, _, _) => true;
        _bench.Logs[2] = new ModelLog();
        _bench.Boot(2, _bench.Shown);
        Configure(AckKind.Durable);

        Assert.Equal([false, false, true], _bench.Nodes.Select(node => node.Status().IsIncomplete));
    }

    [Fact]
    public void The_winner_of_an_election_is_complete()
    {
        _bench.Logs[0].Mark = AckMark.Incomplete;
        Assert.True(_bench.Nodes[0].Status().IsIncomplete);

        _bench.Elect(0, 0);
        Assert.False(_bench.Nodes[0].Status().IsIncomplete);
    }

    private void Configure(AckKind ack)
    {
        for (var node = 0; node < _bench.Nodes.Count; node++)
        {
            _bench.Hand(node, new ReplicaInput.Settings(ack));
        }

        _bench.Settle();
    }
}
