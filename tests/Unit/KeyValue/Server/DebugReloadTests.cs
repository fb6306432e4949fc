using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

public sealed class DebugReloadTests
{
    private const string Ok = "+OK\r\n";

    [Theory]
    [InlineData("RELOAD")]
    [InlineData("LOADAOF")]
    public void Keys_and_functions_come_back_from_disk_and_the_log_goes_on(string verb)
    {
        var disk = new GatedDisk();
        string digest;
        using (var node = new StoredSession(disk))
        {
            node.Call("CONFIG SET feature-level 2");
            node.Call("RPUSH list a b");
            node.Call("SAVE");
            node.Call("SET text 1 EX 1000");
            node.Call("RPUSH list c");
            node.Session.Call("FUNCTION", "LOAD",
                "#!lua name=l\nredis.register_function('f', function() return 7 end)");
            (digest, var lsn) = (node.Call("DEBUG DIGEST"), node.Storage.Log.LastLsn);
            node.Call("WATCH text");

            Assert.Equal(Ok, node.Call($"DEBUG {verb}"));

            Assert.Equal((digest, lsn), (node.Call("DEBUG DIGEST"), node.Storage.Log.LastLsn));
            node.Call("MULTI");
            Assert.Equal("*-1\r\n", node.Call("EXEC"));
            Assert.Equal(":7\r\n", node.Call("FCALL f 0"));
            Assert.Equal(":4\r\n", node.Call("RPUSH list d"));
            digest = node.Call("DEBUG DIGEST");
            node.Session.Server.Tick();
        }

        using var restarted = new StoredSession(disk);
        Assert.Equal(digest, restarted.Call("DEBUG DIGEST"));
    }

    [Fact]
    public void A_damaged_snapshot_is_reported_and_the_keys_stay()
    {
        var disk = new GatedDisk();
        using var node = new StoredSession(disk);
        node.Call("SET a 1");
        node.Call("SAVE");
        using (var file = disk.Open(SnapshotFiles.Current, create: false))
        {
            file.Truncate(file.Length - 1);
        }

        Assert.StartsWith("-ERR DEBUG LOADAOF failed: ", node.Call("DEBUG LOADAOF"));
        Assert.Equal("$1\r\n1\r\n", node.Call("GET a"));
    }

    [Fact]
    public void Files_that_lack_records_are_reported_and_the_keys_stay()
    {
        var disk = new GatedDisk();
        using (var before = new StoredSession(disk, appendOnly: false))
        {
            before.Call("SET a 1");
            before.Call("SAVE");
        }

        using var node = new StoredSession(disk);
        node.Call("SET b 1");
        disk.Delete(SnapshotFiles.Current);

        Assert.StartsWith("-ERR DEBUG LOADAOF failed: ", node.Call("DEBUG LOADAOF"));
        Assert.Equal(":2\r\n", node.Call("DBSIZE"));
    }

    [Fact]
    public void It_is_refused_where_it_could_lose_keys_or_wait_for_itself()
    {
        using var node = new StoredSession(new GatedDisk(), appendOnly: false);
        node.Call("SET a 1");

        Assert.Contains("appendonly is no", node.Call("DEBUG LOADAOF"));
        Assert.Contains("no options", node.Call("DEBUG RELOAD NOSAVE"));
        node.Call("MULTI");
        node.Call("DEBUG RELOAD");
        Assert.Contains("in a transaction", node.Call("EXEC"));
        Assert.Equal(Ok, node.Call("DEBUG RELOAD"));
        node.Session.Server.Store.Follow();
        Assert.Contains("replica", node.Call("DEBUG RELOAD"));
        Assert.Equal(1, node.Session.Server.Store.Count);
    }
}
