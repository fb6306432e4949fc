using Trefoil.Replication;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Replication;

public sealed class BatchingTests
{
    private static readonly ReplicationConfig Near = new() { RoundTripPerBatch = TimeSpan.FromMilliseconds(1) };

    [Fact]
    public void Records_behind_a_small_message_leave_together_when_it_is_answered() =>
        Assert.Equal(2, MessagesForFiveWrites(Near));

    [Fact]
    public void Without_batching_a_replica_gets_each_record_at_once() =>
        Assert.Equal(5, MessagesForFiveWrites(Near with { RoundTripPerBatch = TimeSpan.Zero }));

    [Fact]
    public void No_record_waits_before_the_epoch_is_acknowledged() =>
        Assert.Equal(5, MessagesForFiveWrites(Near with { Ack = AckKind.Durable }));

    [Fact]
    public void No_record_waits_that_its_client_already_knows_as_written() =>
        Assert.Equal(5, MessagesForFiveWrites(Near, ReplicationMode.Asynchronous));

    [Fact]
    public void No_record_waits_behind_a_large_message() =>
        Assert.Equal(10, MessagesForFiveWrites(Near, padding: 300_000)); // Each record takes two messages.

    /// <summary>The primary ticks after each write, and hears from its replica only after the last.</summary>
    private static int MessagesForFiveWrites(
        ReplicationConfig config, ReplicationMode mode = ReplicationMode.Quorum, int padding = 0)
    {
        var bench = new ReplicaBench(2, config) { Wanted = mode };
        bench.Commit(view => view with { Mode = mode });
        bench.Elect(0, 0, 1);
        var messages = 0;
        bench.Loses = (_, _, message) =>
        {
            messages += message is ReplicaMessage.Records ? 1 : 0;
            return false;
        };
        for (var i = 0; i < 5; i++)
        {
            bench.Write(0, padding: padding);
            bench.Tick(0);
        }

        bench.Settle();
        Assert.Equal(bench.Logs[0].LastLsn, bench.Logs[1].LastLsn);
        return messages;
    }
}
