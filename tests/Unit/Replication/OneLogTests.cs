using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Replication;

/// <summary>correctness.md, 4: one log, and what brings a copy up to it.</summary>
public sealed class OneLogTests
{
    [Fact]
    public void A_returning_primary_finds_the_common_prefix_and_says_how_much_it_drops()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0, 1);
        bench.Write(0);
        bench.Settle();
        bench.Loses = (_, _, _) => true;
        bench.Write(0);
        bench.Write(0);
        bench.Write(0);
        bench.Loses = (_, _, _) => false;
        bench.Elect(1, 1);
        bench.Pass(400);

        Assert.Equal(3UL, Assert.Single(bench.Take<ReplicaEffect.Dropped>(0)).Records);
        Assert.Equal(3UL, bench.Nodes[0].Status().DroppedRecords);
        AssertEqual(bench, 0, 1);
    }

    [Fact]
    public void A_replica_can_prove_at_once_that_a_write_after_a_pause_was_acknowledged()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0, 1);
        bench.Pass(1010);

        var lsn = bench.Write(0);
        bench.Settle();

        Assert.Equal(lsn, bench.Logs[1].CommitMark.Lsn);
    }

    [Fact]
    public void A_replica_whose_old_directory_has_a_lower_boot_epoch_catches_up()
    {
        var bench = new ReplicaBench(3);
        bench.Boot(2, incarnation: 1000);
        bench.Elect(0, 0, 1, 2);
        bench.Write(0);
        bench.Pass(400);

        bench.Logs[2] = new ModelLog();
        bench.Boot(2, bench.Shown, incarnation: 5);
        bench.Write(0);
        bench.Pass(1000);

        AssertEqual(bench, 2, 0);
    }

    [Fact]
    public void A_winner_that_hears_of_its_promotion_after_a_later_election_writes_nothing()
    {
        var bench = new ReplicaBench(3, new ReplicationConfig { BeginsUnderLease = true });
        bench.Commit(view => view with { IsElecting = true });
        bench.Commit(view => view with { IsElecting = false, Primary = ReplicaBench.Id(2) }, 0, 1);
        var late = bench.Shown;
        bench.Commit(view => view with { IsElecting = true }, 0, 1);
        bench.Commit(view => view with { IsElecting = false, Primary = ReplicaBench.Id(0) }, 0, 1);
        bench.Hand(0, new ReplicaInput.Leased(bench.View.Epoch));
        bench.Write(0);

        bench.Hand(2, late);
        Assert.Equal(0UL, bench.Logs[2].LastLsn);
        Assert.False(bench.Nodes[2].Status().Declines(late.Shard!.Epoch));

        bench.Show(2);
        bench.Pass(400);
        Assert.Empty(bench.Take<ReplicaEffect.Dropped>(2));
        AssertEqual(bench, 0, 2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_winner_begins_its_epoch_once_it_has_both_the_promotion_and_the_lease(bool isLeaseFirst)
    {
        var bench = new ReplicaBench(1, new ReplicationConfig { BeginsUnderLease = true });
        bench.Commit(view => view with { IsElecting = true });
        var lease = new ReplicaInput.Leased(bench.View.Epoch);
        var promotion = bench.Shown with { Shard = bench.View with { IsElecting = false } };

        bench.Hand(0, isLeaseFirst ? lease : promotion);
        Assert.False(bench.Nodes[0].Status().Begun);
        bench.Hand(0, isLeaseFirst ? promotion : lease);
        Assert.True(bench.Nodes[0].Status().Begun);
    }

    [Fact]
    public void A_restarted_primary_never_resumes_its_epoch()
    {
        var bench = new ReplicaBench(1);
        bench.Elect(0, 0);
        Assert.True(bench.Nodes[0].Status().Begun);
        var last = bench.Logs[0].LastLsn;

        bench.Logs[0].Crash(new Prng(1), CrashMode.KeepAll);
        bench.Boot(0, bench.Shown);
        bench.Settle();
        Assert.False(bench.Nodes[0].Status().Begun);
        Assert.Equal(last, bench.Logs[0].LastLsn);

        bench.Elect(0, 0);
        Assert.True(bench.Nodes[0].Status().Begun);
        Assert.Equal(2, bench.Logs[0].History.Entries.Count);
    }

    /// <summary>It replays its log of the control plane only as far as it knows that to be committed, and sees the election once more.</summary>
    [Fact]
    public void A_primary_that_lost_its_copy_of_the_topology_does_not_begin_its_epoch_a_second_time()
    {
        var bench = new ReplicaBench(1);
        bench.Elect(0, 0);
        var last = bench.Logs[0].LastLsn;

        bench.Logs[0].Crash(new Prng(1), CrashMode.KeepAll);
        bench.Boot(0, new ReplicaInput.ShardChanged(ReplicaBench.Cluster, bench.View with { IsElecting = true }, ReplicationMode.Quorum, bench.Version - 1));
        bench.Settle();
        bench.Show();
        bench.Settle();

        Assert.False(bench.Nodes[0].Status().Begun);
        Assert.Equal(last, bench.Logs[0].LastLsn);
    }

    [Fact]
    public void An_epoch_that_this_process_was_not_elected_for_is_not_begun()
    {
        var bench = new ReplicaBench(1);
        bench.Commit(view => view with { IsElecting = false, Epoch = 9 });
        bench.Settle();

        Assert.False(bench.Nodes[0].Status().Begun);
        Assert.Equal(0UL, bench.Logs[0].LastLsn);
    }

    [Fact]
    public void A_fenced_member_takes_no_record_of_an_older_epoch_and_tells_its_position_once_it_is_durable()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0, 1);
        bench.Commit(view => view with { IsElecting = true, Epoch = bench.Version }, 1);
        bench.Write(0);
        bench.Settle();

        Assert.Equal(1UL, bench.Logs[1].LastLsn);
        Assert.False(bench.Nodes[1].Status().Fenced);
        bench.Logs[1].Sync();
        bench.Hand(1, new ReplicaInput.Appended());
        bench.Settle();
        Assert.True(bench.Nodes[1].Status().Fenced);
        Assert.False(bench.Nodes[0].Status().Fenced);
    }

    [Fact]
    public void A_copy_that_was_away_gets_what_it_missed_from_the_backlog()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0);
        bench.Loses = (_, _, _) => true;
        for (var i = 0; i < 20; i++)
        {
            bench.Write(0);
        }

        bench.Pass(2000);
        bench.Loses = (_, _, _) => false;
        bench.Pass(400);

        AssertEqual(bench, 1, 0);
        Assert.Equal(0UL, bench.Logs[1].BaseLsn);
    }

    [Fact]
    public void A_copy_that_was_away_for_longer_than_the_backlog_takes_a_snapshot()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0);
        bench.Loses = (_, _, _) => true;
        for (var i = 0; i < 20; i++)
        {
            bench.Write(0);
        }

        bench.Pass(100);
        bench.Logs[0].Trim(15);
        bench.Pass(2000);
        bench.Loses = (_, _, _) => false;
        bench.Pass(800);

        AssertEqual(bench, 1, 0);
        Assert.Equal(21UL, bench.Logs[1].BaseLsn);
        Assert.Empty(bench.Take<ReplicaEffect.Dropped>(1));
        Assert.Equal(0, bench.Logs[0].HeldSnapshots);
    }

    [Fact]
    public void Records_behind_an_installed_snapshot_are_retained_until_the_copy_has_them_or_falls_silent()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0);
        bench.Loses = (_, _, _) => true;
        var covered = bench.Write(0);
        bench.Logs[0].Trim(covered + 1);
        bench.Pass(2000);
        bench.Loses = (_, _, message) => message is ReplicaMessage.Records;
        bench.Pass(800);
        Assert.Equal((0, covered + 1), (bench.Logs[0].HeldSnapshots, bench.Logs[0].RetainedAtDrop));

        var last = bench.Write(0);
        bench.Pass(6000);
        Assert.Equal(last, bench.Logs[0].Retained);
        bench.Loses = (_, _, _) => false;
        bench.Pass(400);
        Assert.Equal(last + 1, bench.Logs[0].Retained);
        bench.Loses = (_, _, _) => true;
        bench.Pass(6000);
        Assert.Equal(ulong.MaxValue, bench.Logs[0].Retained);
    }

    [Fact]
    public void A_transfer_that_the_backlog_can_no_longer_follow_starts_over()
    {
        var bench = new ReplicaBench(2, new ReplicationConfig { MaxMessageBytes = 16, WindowBytes = 32 });
        bench.Elect(0, 0);
        bench.Loses = (_, _, _) => true;
        bench.Write(0);
        bench.Logs[0].Trim(3);
        bench.Pass(2000);
        bench.Loses = (_, _, message) => message is ReplicaMessage.SnapshotPart { Offset: > 32 };
        bench.Pass(600);
        bench.Write(0);
        bench.Write(0);
        bench.Logs[0].Trim(5);
        bench.Loses = (_, _, _) => false;
        bench.Pass(1000);

        Assert.Contains(bench.Take<ReplicaEffect.Note>(0), note => note.Event == ReplicaEvent.SnapshotRestarted);
        AssertEqual(bench, 1, 0);
        Assert.Equal(4UL, bench.Logs[1].BaseLsn);
    }

    [Fact]
    public void A_snapshot_that_cannot_be_used_is_made_again()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0);
        bench.Loses = (_, _, _) => true;
        bench.Write(0);
        bench.Logs[0].Trim(3);
        bench.Pass(1200);
        bench.Loses = (_, _, _) => false;
        for (var i = 0; i < 500 && bench.Logs[1].Jobs == 0; i++)
        {
            if (bench.Logs[0].Jobs > 0)
            {
                bench.Hand(0, bench.Logs[0].FinishJob());
            }

            bench.Pass(20, jobs: false);
        }

        bench.Take<ReplicaEffect.Note>(0);
        bench.Hand(1, bench.Logs[1].FinishJob(ok: false));
        bench.Pass(2000);

        Assert.Single(bench.Take<ReplicaEffect.Note>(0), note => note.Detail.Contains("sending all keys", StringComparison.Ordinal));
        AssertEqual(bench, 1, 0);
    }

    [Fact]
    public void A_state_that_is_no_cut_yet_counts_for_nothing()
    {
        var bench = HalfCopy();
        var torn = bench.Logs[0].LastLsn;
        Assert.Equal(torn - 1, bench.Logs[1].LastLsn);
        Assert.Equal(torn, bench.Logs[1].ConsistentLsn);
        Assert.False(bench.Nodes[1].Status().Consistent);
        Assert.Equal(0UL, Assert.Single(bench.Nodes[0].Status().Followers).ReceivedLsn);

        bench.Loses = (_, _, _) => false;
        bench.Pass(400);
        Assert.True(bench.Nodes[1].Status().Consistent);
        Assert.Equal(torn, Assert.Single(bench.Nodes[0].Status().Followers).ReceivedLsn);
    }

    /// <summary>Its primary was removed while it took a snapshot: nobody has the rest of it, and it would never serve.</summary>
    [Fact]
    public void A_replica_with_half_a_copy_that_gets_a_shard_of_its_own_without_slots_lets_go_of_it_and_serves()
    {
        var bench = HalfCopy();
        var alone = bench.View with { Primary = ReplicaBench.Id(1), ReplicaSet = [ReplicaBench.Id(1)], Members = [ReplicaBench.Id(1)] };

        bench.Commit(_ => alone with { IsElecting = true, Epoch = bench.Version }, 1);
        bench.Commit(view => view with { IsElecting = false }, 1);
        bench.Settle();
        Assert.False(bench.Nodes[1].Status().Begun); // It has slots: half a copy must not answer for them.

        bench.Commit(_ => alone with { IsElecting = true, Epoch = bench.Version }, 1);
        bench.Commit(view => view with { IsElecting = false, IsVacant = true }, 1);
        bench.Settle();
        Assert.True(bench.Nodes[1].Status().Serving);
        Assert.True(bench.Nodes[1].Status().Consistent);
        Assert.All(bench.Logs[1].Registers.ToArray(), register => Assert.Equal(0UL, register.Value));
        Assert.Contains(bench.Take<ReplicaEffect.Note>(1), note => note.Event == ReplicaEvent.Dropped);
    }

    [Fact]
    public void A_replica_that_is_reset_hard_while_it_installs_a_snapshot_leads_only_when_that_is_over()
    {
        var bench = SnapshotBegun();
        bench.FinishJobs();
        bench.Pass(100, jobs: false);
        Assert.Equal(1, bench.Logs[1].Jobs);
        var (self, cluster) = (new NodeId(9, 9), new ClusterId(9, 9));
        var alone = bench.View with { Primary = self, ReplicaSet = [self], Members = [self], IsVacant = true };

        bench.Nodes[1] = bench.Nodes[1].As(self);
        Assert.False(BeginsWhenElected(epoch: 3));

        bench.FinishJobs();
        Assert.True(BeginsWhenElected(epoch: 5));

        bool BeginsWhenElected(ulong epoch)
        {
            bench.Hand(1, new ReplicaInput.ShardChanged(cluster, alone with { Epoch = epoch, IsElecting = true }, bench.Wanted, epoch));
            bench.Hand(1, new ReplicaInput.ShardChanged(cluster, alone with { Epoch = epoch }, bench.Wanted, epoch + 1));
            bench.Settle();
            return bench.Nodes[1].Status().Begun;
        }
    }

    [Fact]
    public void A_record_larger_than_a_message_and_than_the_window_arrives_whole()
    {
        var bench = new ReplicaBench(2, new ReplicationConfig { MaxMessageBytes = 7, WindowBytes = 20 });
        bench.Elect(0, 0, 1);
        for (var i = 0; i < 40; i++)
        {
            bench.Write(0, padding: i);
        }

        var random = new Prng(9);
        bench.Loses = (_, _, _) => random.Chance(0.05);
        bench.Pass(5000);
        bench.Loses = (_, _, _) => false;
        bench.Pass(10000);
        AssertEqual(bench, 1, 0);
    }

    [Fact]
    public void What_was_lost_is_sent_again_and_what_comes_twice_is_skipped()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0, 1);
        bench.Loses = (_, _, message) => message is ReplicaMessage.Records { From.Lsn: 2 };
        bench.Write(0);
        bench.Settle();
        bench.Loses = (_, _, message) => message is ReplicaMessage.Ack;
        bench.Write(0);
        bench.Pass(1000);
        bench.Loses = (_, _, _) => false;
        bench.Pass(400);

        AssertEqual(bench, 1, 0);
        Assert.Equal(3UL, bench.Acked(0));
    }

    /// <summary>The second node has installed a snapshot that needs a record which does not reach it.</summary>
    private static ReplicaBench HalfCopy()
    {
        var bench = SnapshotBegun();
        bench.Write(0, slot: 7); // In the half of the snapshot that is copied last.
        bench.Pass(500);
        return bench;
    }

    /// <summary>Node 0 is making a snapshot for node 1, which gets no records.</summary>
    private static ReplicaBench SnapshotBegun()
    {
        var bench = new ReplicaBench(2);
        bench.Elect(0, 0);
        bench.Loses = (_, _, _) => true;
        bench.Pass(1200);
        bench.SetReplicaSet(0); // The outcome of what was proposed meanwhile.
        bench.Write(0);
        bench.Logs[0].Trim(3);
        bench.Loses = (_, _, message) => message is ReplicaMessage.Records;
        for (var i = 0; i < 500 && bench.Logs[0].Jobs == 0; i++)
        {
            bench.Pass(20, jobs: false);
        }

        return bench;
    }

    private static void AssertEqual(ReplicaBench bench, int one, int other)
    {
        Assert.Equal(bench.Logs[other].LastLsn, bench.Logs[one].LastLsn);
        Assert.Equal(bench.Logs[other].History.Entries, bench.Logs[one].History.Entries);
        Assert.Equal(bench.Logs[other].Registers.ToArray(), bench.Logs[one].Registers.ToArray());
    }
}
