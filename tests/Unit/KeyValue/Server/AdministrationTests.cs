using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>What one server beside Valkey cannot show: several nodes, and a disk.</summary>
public sealed class AdministrationTests
{
    private const string Ok = "+OK\r\n";

    [Fact]
    public void A_cluster_scan_stops_at_a_slot_of_another_node_and_at_one_that_is_open()
    {
        var cluster = TwoPrimaries();
        using var session = new RespSession(cluster);
        session.Call("SET b 1");
        session.Call("SET c 1");

        var (cursor, keys) = Scan(session, "0-{06S}-0");
        Assert.Equal(["b", "c"], keys);
        Assert.StartsWith("-MOVED 8192 ", session.Call($"CLUSTERSCAN {cursor}"));

        session.CallAndWait($"CLUSTER SETSLOT 7365 MIGRATING {cluster.RespId(1)}");
        (cursor, keys) = Scan(session, "0-{06S}-0");
        Assert.Equal(["b"], keys);
        Assert.StartsWith("-TRYAGAIN ", session.Call($"CLUSTERSCAN {cursor}"));
    }

    [Fact]
    public void A_cluster_scan_goes_on_within_a_slot_unless_its_cursor_is_of_another_process()
    {
        using var session = new RespSession();
        var all = Enumerable.Range(0, 300).Select(i => $"{{b}}{i}").ToList();
        all.ForEach(key => session.Call($"SET {key} 1"));

        var (cursor, seen) = Scan(session, "0-{b}-0");
        Assert.InRange(seen.Count, 1, 100);
        Assert.Equal(seen, Scan(session, "x" + cursor).Keys);
        while (cursor != "0")
        {
            (cursor, var keys) = Scan(session, cursor);
            seen.AddRange(keys);
        }

        Assert.Equal(all.Order(), seen.Order());
    }

    [Fact]
    public void Slot_statistics_are_of_own_slots_and_start_again_when_a_slot_comes_back()
    {
        var cluster = TwoPrimaries();
        using var session = new RespSession(cluster);
        session.Call("CONFIG SET cluster-slot-stats-enabled yes");
        session.Call("GET b");
        Assert.StartsWith("*1\r\n*2\r\n:8191\r\n", session.Call("CLUSTER SLOT-STATS SLOTSRANGE 8191 9000"));
        Assert.Equal(20, session.Server.Diagnostics.Traffic.Of(3300).BytesIn);

        session.CallAndWait("CLUSTER DELSLOTS 3300");
        session.Server.Tick();

        Assert.Equal(default, session.Server.Diagnostics.Traffic.Of(3300));
    }

    [Fact]
    public void Setslot_gives_up_waiting_after_its_timeout()
    {
        var cluster = TwoPrimaries();
        using var session = new RespSession(cluster);
        cluster.Hold = true;

        Assert.Contains("may still take effect", session.CallAndWait("CLUSTER SETSLOT 1 STABLE TIMEOUT 1"));
    }

    [Fact]
    public void A_flushed_slot_stays_empty_after_a_restart()
    {
        var disk = new GatedDisk();
        using (var node = new StoredSession(disk))
        {
            node.Call("SET a 1");
            node.Call("SET b 1");
            Assert.Equal(Ok, node.Call("CLUSTER FLUSHSLOT 3300"));
            node.Session.Server.Tick();
        }

        using var restarted = new StoredSession(disk);
        Assert.Equal("*1\r\n$1\r\na\r\n", restarted.Call("KEYS *"));
    }

    [Fact]
    public void A_cancelled_save_leaves_no_snapshot_and_no_error()
    {
        var disk = new GatedDisk();
        using var node = new StoredSession(disk);
        disk.Shut();
        node.Call("BGSAVE");

        var reply = node.Call("BGSAVE CANCEL");
        disk.Release();
        node.Storage.Snapshots.Join();

        Assert.Equal("+Background saving cancelled\r\n", reply);
        Assert.False(disk.Exists(SnapshotFiles.Current));
        Assert.Contains("rdb_last_bgsave_status:ok", node.Call("INFO persistence"));
        Assert.Equal(Ok, node.Call("SAVE"));
    }

    [Fact]
    public void Info_counts_watches_pauses_and_refusals()
    {
        using var session = new RespSession();
        using var other = session.Another();
        session.Call("WATCH {k}a {k}b");
        other.Call("WATCH {k}a");
        other.Call("AUTH nobody wrong");
        other.Call("CLIENT PAUSE 100000 WRITE");

        var info = session.Call("INFO").Split("\r\n");

        Assert.Empty(
            ((string[])["watching_clients:2", "total_watched_keys:2", "paused_actions:write",
                "acl_access_denied_auth:1"])
            .Except(info));
    }

    private static (string Cursor, List<string> Keys) Scan(RespSession session, string cursor)
    {
        var lines = session.Call($"CLUSTERSCAN {cursor}").Split("\r\n");
        return (lines[2], [.. lines.Where((_, line) => line > 4 && line % 2 == 1)]);
    }

    private static ScriptedCluster TwoPrimaries()
    {
        var cluster = new ScriptedCluster(2);
        cluster.Assign(0, 0, 8191);
        cluster.Assign(1, 8192, HashSlot.Count - 1);
        return cluster;
    }
}
