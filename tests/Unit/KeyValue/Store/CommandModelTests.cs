using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Store;

/// <summary>Commands neither leak native memory nor use what was freed or moved.</summary>
public sealed class CommandModelTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void The_store_agrees_with_a_model_and_accounts_for_every_byte_while_it_is_defragmented()
    {
        using var heap = new HeapWatch();
        var random = new Prng(1);
        using var server = new ModelledServer(random);
        var (unfinished, cursor) = (new Queue<(byte[] Key, ulong Cursor)>(), 0UL);
        for (var step = 0; step < Soak.Times(4000, 1_000_000); step++)
        {
            server.Step();

            // Between two steps a key may have gone, shrunk or changed its type.
            if (!unfinished.TryDequeue(out var value))
            {
                cursor = server.Table.Defragment(cursor, unfinished);
            }
            else if (server.Table.Defragment(value.Key, value.Cursor) is not 0 and var next)
            {
                unfinished.Enqueue((value.Key, next));
            }

            heap.AssertAccountedBy(server.Table);
            if (step % 10 == 0)
            {
                server.Check();
            }
        }

        server.Store.Clear();
        Assert.Equal((0, 0), (heap.Bytes, server.Store.Bytes));
        string[] encodings =
        [
            "hash hashtable", "hash listpack", "list listpack", "list quicklist", "set hashtable", "set intset",
            "set listpack", "string embstr", "string int", "string raw", "zset listpack", "zset skiplist",
        ];
        Assert.Equal(encodings, server.Encodings);
    }

    [Theory]
    [InlineData("HSET", "HSCAN")]
    [InlineData("SADD", "SSCAN")]
    [InlineData("ZADD", "ZSCAN")]
    public void A_cursor_beyond_every_hash_ends_the_scan_of_a_large_collection(string add, string scan)
    {
        using var session = new RespSession();
        session.Call([add, "k", .. Enumerable.Range(0, 6000).Select(number => $"{number}")]);
        foreach (var cursor in new[] { "4294967296", "9223372036854775808", "18446744073709551615" })
        {
            Assert.Equal("*2\r\n$1\r\n0\r\n*0\r\n", session.Call(scan, "k", cursor));
        }

        Assert.Equal("-ERR invalid cursor\r\n", session.Call(scan, "k", "-1"));
    }
}
