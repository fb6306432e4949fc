using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

public sealed class StreamReplicationTests
{
    [Fact]
    public void A_replica_with_other_limits_has_the_same_blocks_and_a_read_of_any_size_is_a_small_record()
    {
        using Copy primary = Copy.Open(new MemoryDisk()), replica = Copy.Open(new MemoryDisk());
        primary.Lead(new ClusterId(7, 7), 1);
        Assert.Equal("+OK\r\n", primary.Session.Call("CONFIG", "SET", "stream-node-max-entries", "7"));
        for (var i = 0; i < 500; i++)
        {
            primary.Session.Call("XADD", "k", "MAXLEN", "~", "400", "*", "f", "v");
        }

        primary.Session.Call("XGROUP", "CREATE", "k", "g", "0");
        var table = primary.Keys.Table(HashSlot.Of("k"u8));
        table.BeginRecord();
        table.Deliver(table.Look("k"u8, 0).Stream!.Value, "g"u8, "c"u8, StreamId.Max, 500, 1, noAck: false);
        Assert.InRange(table.OpenRecord!.Length, 1, 48);
        table.EndRecord();
        primary.Server.Member.CommitLog();

        new Pipe(new Prng(1)) { IsBad = false }.CatchUp(primary, replica);
        Assert.Equal(primary.Contents(), replica.Contents());
        var copy = replica.Keys.Table(table.Slot).Look("k"u8, 0).Stream!.Value;
        Assert.Equal((58, 402), (copy.BlockCount, copy.Group("g"u8)!.Value.PendingCount));
    }
}
