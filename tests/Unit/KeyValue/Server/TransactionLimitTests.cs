using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>Transactions and copies on a node that has 8 MiB for its keys.</summary>
public sealed class TransactionLimitTests
{
    private const int Room = 8 << 20;

    private static readonly string Value = new('x', 100_000);

    [Theory]
    [InlineData("COPY {k}v {k}#")]
    [InlineData("SETRANGE {k}# 100000 x")]
    public void Small_commands_that_store_much_are_refused_before_the_memory_is_gone(string command)
    {
        var (reply, bytes) = Exec(command);

        Assert.Contains("\r\n-OOM The transaction's writes", reply);
        Assert.InRange(bytes, Room / 8, Room);
    }

    [Fact]
    public void A_transaction_that_stores_what_it_was_sent_runs_whole() =>
        Assert.DoesNotContain("-OOM", Exec($"SET {{k}}# {Value}").Reply);

    [Fact]
    public void The_catalog_of_time_series_takes_from_the_room_of_a_replica()
    {
        using var node = new KeyValueServer(
            new Keyspace(), RespSession.Whole(), TimeProvider.System, new() { MemoryRoom = Room }, new Prng(1));
        Assert.False(node.Memory.IsTooFullToCopy);

        node.Member.Group.CatalogBytes = Room;

        Assert.True(node.Memory.IsTooFullToCopy);
    }

    /// <summary>Runs the command for 100 keys. Gives the reply, and the size of all keys.</summary>
    private static (string Reply, long Bytes) Exec(string command)
    {
        var (cluster, keys) = (RespSession.Whole(), new Keyspace());
        using var node = new KeyValueServer(
            keys, cluster, TimeProvider.System, new() { MemoryRoom = Room }, new Prng(1));
        using var session = new RespSession(cluster, node);
        session.Call("SET", "{k}v", Value);
        session.Call("MULTI");
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal("+QUEUED\r\n", session.Call(command.Replace("#", $"{i}")));
        }

        return (session.Call("EXEC"), keys.Bytes);
    }
}
