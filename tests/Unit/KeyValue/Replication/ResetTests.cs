using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>CLUSTER RESET of a node that was a replica: OK means that its copy is gone.</summary>
public sealed class ResetTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    [Fact]
    public void A_removed_replica_that_is_deposed_while_RESET_empties_it_keeps_no_key()
    {
        // redis-cli del-node: FORGET has made it the primary of a cluster of its own, and RESET founds the next one, which deposes it once more.
        var cluster = new ScriptedCluster(2);
        cluster.Assign(0, 0, HashSlot.Count - 1);
        using var copy = Copy.Open(new MemoryDisk(), cluster: cluster);
        copy.Lead(new ClusterId(7, 7), 3);
        copy.Session.Call("SET k v");
        copy.Session.Call("CLUSTER DELSLOTSRANGE 0 16383");
        cluster.Follow(0, 1);
        cluster.Become(new ScriptedCluster());
        Assert.Equal(1, copy.Keys.Count);

        // Emptying takes the locks in slot order, so it can be held up between two.
        var (first, second) = (copy.Keys.Table(0), copy.Keys.Table(1));
        lock (second)
        {
            Assert.Equal("", copy.Session.Call("CLUSTER RESET"));
            Assert.True(SpinWait.SpinUntil(() => !IsFree(first), Deadline), "RESET does not begin to empty the node");
            copy.Server.Gate.Depose();
            copy.Log.Follow();
        }

        copy.Keys.Settle();
        copy.Lead(new ClusterId(8, 8), 3);

        Assert.Equal("+OK\r\n", copy.Session.Resume());
        Assert.Equal(0, copy.Keys.Count);
        Assert.Equal(copy.Keys.LastLsn, copy.Session.Client.NeededLsn); // OK waits for the record, as that of FLUSHALL does.
    }

    private static bool IsFree(object table)
    {
        if (!Monitor.TryEnter(table))
        {
            return false;
        }

        Monitor.Exit(table);
        return true;
    }
}
