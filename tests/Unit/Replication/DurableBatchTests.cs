using Trefoil.Replication;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Replication;

/// <summary>Node 0 is the primary. A disk syncs only when the test says so.</summary>
public sealed class DurableBatchTests
{
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    [Fact]
    public void Records_wait_for_the_batch_before_them_and_so_does_the_sync_of_the_primary()
    {
        var bench = Start(3);
        var first = Write(bench);
        Write(bench);
        var last = Write(bench);
        Assert.Equal((first, first), (bench.Logs[1].LastLsn, bench.Logs[0].SyncLimit));

        Sync(bench, 0, 1);
        Assert.Equal(first, bench.Acked(0));
        Assert.Equal((last, last), (bench.Logs[1].LastLsn, bench.Logs[0].SyncLimit));
    }

    [Theory]
    [InlineData(3, ReplicationMode.Quorum, new[] { 0, 100, 5 })]
    [InlineData(5, ReplicationMode.Quorum, new[] { 0, 100, 100, 5, 5 })]
    [InlineData(3, ReplicationMode.Synchronous, new[] { 0, 100, 100 })]
    internal void Only_the_copies_of_the_quorum_get_every_batch(int nodes, ReplicationMode mode, int[] expected)
    {
        var bench = Start(nodes, mode);
        var messages = new int[nodes];
        bench.Loses = (_, to, message) =>
        {
            messages[to] += message is ReplicaMessage.Records ? 1 : 0;
            return false;
        };
        for (var i = 0; i < 100; i++)
        {
            bench.Advance(Millisecond);
            var lsn = Write(bench);
            Sync(bench, [.. Enumerable.Range(0, nodes)]);
            Assert.Equal(lsn, bench.Acked(0));
        }

        Assert.Equal(expected, messages);
    }

    [Fact]
    public void A_trailing_replica_gets_the_last_records_by_the_deadline()
    {
        var bench = Start(3);
        var lsn = Write(bench);
        Sync(bench, 0, 1);
        Assert.Equal(lsn - 1, bench.Logs[2].LastLsn);

        PassDeadline(bench);
        Assert.Equal(lsn, bench.Logs[2].LastLsn);
        Assert.True(bench.Nodes[0].Deadline > bench.Now + Batching.MaxDelay, "an idle primary keeps a short timer");
    }

    [Theory]
    [InlineData(3, new[] { 0, 2 })]
    [InlineData(3, new[] { 1, 2 })]
    [InlineData(5, new[] { 2, 3, 4 })]
    public void Disks_that_hang_delay_only_one_batch(int nodes, int[] healthy)
    {
        var bench = Start(nodes);
        var delayed = Write(bench);
        Sync(bench, healthy);
        Assert.Equal(delayed - 1, bench.Acked(0));

        PassDeadline(bench);
        Sync(bench, healthy);
        Assert.Equal(delayed, bench.Acked(0));

        var next = Write(bench);
        Sync(bench, healthy);
        Assert.Equal(next, bench.Acked(0));
    }

    [Fact]
    public void A_trailing_replica_that_is_faster_in_its_turn_takes_the_place_of_the_other_replica()
    {
        var bench = Start(3);
        bench.Advance(Batching.TrailingInterval);
        Write(bench);
        Sync(bench, 0, 2, 1);

        var lsn = Write(bench);
        Assert.Equal((lsn - 1, lsn), (bench.Logs[1].LastLsn, bench.Logs[2].LastLsn));
    }

    [Fact]
    public void No_replica_trails_while_clients_wait_for_copies()
    {
        var bench = Start(3);
        var lsn = Write(bench);
        Sync(bench, 0, 1);
        bench.Hand(0, new ReplicaInput.CopiesAwaited());
        bench.Settle();
        Assert.Equal(lsn, bench.Logs[2].LastLsn);
        Assert.Equal(Write(bench), bench.Logs[2].LastLsn);
    }

    [Fact]
    public void A_hand_over_to_a_trailing_replica_waits_for_no_timer()
    {
        var bench = Start(3);
        var lsn = Write(bench);
        bench.Hand(0, new ReplicaInput.HandOverAsked(1, ReplicaBench.Id(2)));
        bench.Settle();
        Assert.Equal((lsn, ulong.MaxValue), (bench.Logs[2].LastLsn, bench.Logs[0].SyncLimit));
    }

    [Fact]
    public void An_event_loop_that_is_stuck_while_it_gathers_holds_records_only_until_the_deadline()
    {
        var bench = Start(3);
        bench.Logs[0].IsGathering = true;
        var lsn = Write(bench);
        Assert.Equal(lsn - 1, bench.Logs[1].LastLsn);

        PassDeadline(bench);
        Assert.Equal((lsn, lsn), (bench.Logs[1].LastLsn, bench.Logs[0].SyncLimit));
    }

    [Theory]
    [InlineData(1, 8)]
    [InlineData(2, 4)]
    [InlineData(4, 2)]
    public void A_batch_overlaps_once_it_has_the_share_that_the_round_trip_gives_it(double roundTripMs, int share)
    {
        var bench = new DistantBench(roundTripMs, roundTripMs + 0.2);
        var first = bench.Write(16);
        bench.Write(share - 1);
        Assert.Equal((first, first), (bench.Logs[1].LastLsn, bench.Logs[0].SyncLimit));

        var last = bench.Write();
        Assert.Equal((last, last), (bench.Logs[1].LastLsn, bench.Logs[0].SyncLimit));
        Assert.Equal([0, 2, 0], bench.Messages);
    }

    [Fact]
    public void No_batch_overlaps_for_a_near_quorum_however_far_the_other_replica_is()
    {
        var bench = new DistantBench(0.4, 20);
        var first = bench.Write();
        bench.Write(100);
        Assert.Equal(first, bench.Logs[1].LastLsn);
    }

    [Fact]
    public void Records_below_their_share_leave_when_the_batch_before_them_is_acknowledged()
    {
        var bench = new DistantBench(1, 1.2);
        bench.Write(16);
        Assert.Equal(2, bench.Await(bench.Write()));
    }

    [Theory]
    [InlineData(1, 1.2)]
    [InlineData(1, 20)]
    [InlineData(4, 2)]
    [InlineData(20, 21)]
    public void One_client_waits_for_one_round_trip_to_the_nearer_replica(double firstMs, double secondMs)
    {
        var bench = new DistantBench(firstMs, secondMs);
        for (var i = 0; i < 50; i++)
        {
            Assert.Equal(Math.Min(firstMs, secondMs), bench.Await(bench.Write()));
        }
    }

    [Fact]
    public void A_lone_write_does_not_wait_for_a_distant_replica_that_stalls()
    {
        var bench = new DistantBench(1, 1.2);
        bench.RoundTripsMs[1] = 500;
        Assert.Equal(1.2, bench.Await(bench.Write()));
    }

    [Theory]
    [InlineData(1, 1.2)]
    [InlineData(2, 2.2)]
    [InlineData(1, 20)]
    public void A_steady_load_leaves_about_every_half_millisecond_and_only_for_the_quorum(double nearMs, double farMs)
    {
        var bench = new DistantBench(nearMs, farMs);
        bench.Write(2);
        WriteSteadily(bench, milliseconds: 100);
        Assert.InRange(bench.Messages[1], 150, 300);
        Assert.InRange(bench.Messages[2], 4, 5);
    }

    [Fact]
    public void Nothing_waits_for_a_quorum_that_is_farther_than_a_batch_may_be_late()
    {
        var bench = new DistantBench(20, 21);
        bench.Write(1000);
        var last = bench.Write();
        Assert.Equal((last, last), (bench.Logs[1].LastLsn, bench.Logs[2].LastLsn));
        Assert.Equal(ulong.MaxValue, bench.Logs[0].SyncLimit);
    }

    [Fact]
    public void A_replica_that_becomes_slower_than_the_other_trails_although_batches_overlap()
    {
        var bench = new DistantBench(1, 1.5);
        bench.RoundTripsMs[1] = 2.5;
        WriteSteadily(bench, milliseconds: 30);
        Array.Clear(bench.Messages);
        WriteSteadily(bench, milliseconds: 100);
        Assert.InRange(bench.Messages[1], 4, 5);
    }

    [Fact]
    public void Batches_that_overlap_do_not_put_off_the_deadline_when_a_replica_stalls()
    {
        var bench = new DistantBench(1, 1.2);
        bench.RoundTripsMs[1] = 500;
        var stalled = bench.Write(2);
        WriteSteadily(bench, Batching.MaxDelay.TotalMilliseconds);
        Assert.Equal(1.2, bench.Await(stalled));
    }

    private static void WriteSteadily(DistantBench bench, double milliseconds)
    {
        for (var i = 0; i < TimeSpan.FromMilliseconds(milliseconds) / DistantBench.Step; i++)
        {
            bench.Write();
            bench.Pass(DistantBench.Step.TotalMilliseconds);
        }
    }

    /// <summary>After one batch, in which the nodes with the lowest numbers were the fastest.</summary>
    private static ReplicaBench Start(int nodes, ReplicationMode mode = ReplicationMode.Quorum)
    {
        int[] all = [.. Enumerable.Range(0, nodes)];
        var config = new ReplicationConfig { RoundTripPerBatch = Millisecond, Ack = AckKind.Durable };
        var bench = new ReplicaBench(nodes, config) { Wanted = mode };
        bench.Commit(view => view with { Mode = mode });
        bench.Elect(0, all);
        Sync(bench, all);
        bench.Advance(Batching.TrailingInterval);
        Write(bench);
        Sync(bench, all);
        return bench;
    }

    private static ulong Write(ReplicaBench bench)
    {
        var lsn = bench.Write(0);
        bench.Settle();
        return lsn;
    }

    private static void Sync(ReplicaBench bench, params int[] inOrder)
    {
        foreach (var node in inOrder)
        {
            bench.Logs[node].Sync();
            bench.Settle();
        }
    }

    private static void PassDeadline(ReplicaBench bench)
    {
        Assert.Equal(bench.Now + Batching.MaxDelay, bench.Nodes[0].Deadline);
        bench.Advance(Batching.MaxDelay);
        bench.Settle();
    }
}
