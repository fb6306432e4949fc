using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Replication;

/// <summary>Broken local state stops replication, and no message of a peer does.</summary>
public sealed class ReplicaInvariantTests
{
    [Fact]
    public void A_primary_whose_log_has_lost_acknowledged_records_stops_and_names_the_rule()
    {
        var bench = new ReplicaBench(3);
        bench.Elect(0, 0, 1, 2);
        bench.Write(0);
        bench.Settle();
        bench.Logs[0].LoseLastRecord();

        var violation = Assert.Throws<InvariantViolation>(() => bench.Tick(0));

        Assert.Contains("a primary acknowledges only records of its log", violation.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Acknowledgements_of_records_that_were_never_sent_are_counted_and_logged_ever_more_rarely()
    {
        var (bench, ack) = WithLastAck();
        bench.Take<ReplicaEffect.Note>(0);
        var beyond = ack with { Next = new LogCursor(1000, 0), ReceivedLsn = 999 };

        for (var i = 0; i < 10; i++)
        {
            bench.Hand(0, new ReplicaInput.Peer(ReplicaBench.Id(1), beyond));
        }

        Assert.Equal(10, bench.Nodes[0].Status().Malformed);
        Assert.Equal(4, bench.Take<ReplicaEffect.Note>(0).Count(note => note.Event == ReplicaEvent.Malformed));
    }

    [Fact]
    public void An_acknowledgement_outside_a_record_is_counted_and_the_replica_still_gets_the_record()
    {
        var (bench, ack) = WithLastAck();
        bench.Write(0);

        bench.Hand(0, new ReplicaInput.Peer(ReplicaBench.Id(1), ack with { Next = new(ack.Next.Lsn, 9999) }));
        bench.Pass(500);

        Assert.Equal((1L, bench.Logs[0].LastLsn), (bench.Nodes[0].Status().Malformed, bench.Logs[1].LastLsn));
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void No_message_of_a_replica_makes_its_primary_throw()
    {
        for (var seed = 1; seed <= Soak.Times(200, 10_000); seed++)
        {
            var random = new Prng((ulong)seed);
            var (bench, ack) = WithLastAck();
            bench.Loses = (_, _, _) => true;
            for (var turn = 0; turn < 50; turn++)
            {
                ack = ack with { Session = ack.Session + (random.Chance(0.2) ? 1UL : 0) };
                ReplicaMessage message = random.Below(4) switch
                {
                    0 => new ReplicaMessage.Hello(ack.Epoch, ack.Session, Lsn(), Lsn(), bench.Logs[0].History),
                    1 => new ReplicaMessage.SnapshotAck(ack.Epoch, ack.Session, Lsn(), (long)Lsn()),
                    _ => new ReplicaMessage.Ack(ack.Epoch, ack.Session, new(Lsn(), random.Below(3) * 99), Lsn(), Lsn(), Lsn()),
                };
                bench.Hand(0, new ReplicaInput.Peer(ReplicaBench.Id(1 + random.Below(2)), message));
                bench.Write(0);
                bench.Pass(20);
            }

            ulong Lsn() => random.Chance(0.05) ? ulong.MaxValue : (ulong)random.Below((int)bench.Logs[0].LastLsn + 4);
        }
    }

    private static (ReplicaBench Bench, ReplicaMessage.Ack Ack) WithLastAck()
    {
        var bench = new ReplicaBench(3);
        ReplicaMessage.Ack? last = null;
        bench.Loses = (from, _, message) =>
        {
            last = from == 1 && message is ReplicaMessage.Ack ack ? ack : last;
            return false;
        };
        bench.Elect(0, 0, 1, 2);
        return (bench, last!);
    }
}
