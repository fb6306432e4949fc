using System.Text;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Store;
using Trefoil.Unit.KeyValue.Server;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Commands;

public sealed class RestoreTests
{
    [Fact]
    public void A_restored_key_replaces_the_old_one_and_the_accounts_agree()
    {
        using var session = new RespSession();
        session.Call("HSET", "h", "f", new string('v', 1000));
        var payload = Encoding.Latin1.GetString(Bulk(session, "DUMP", "h"));
        session.Call("SET", "other{h}", "x", "PX", "100000");
        Assert.Equal("+OK\r\n", session.Call("RESTORE", "other{h}", "0", payload, "REPLACE"));
        Assert.Equal(":-1\r\n", session.Call("TTL", "other{h}"));
        Assert.Equal(0, session.Server.Store.ExpiringCount);
        session.Call("DEL", "h");
        session.Call("DEL", "other{h}");
        Assert.Equal(0, session.Server.Store.Bytes);
    }

    /// <summary>The limit is the process's, so the assertions run in a child.</summary>
    [Fact]
    public async Task A_full_heap_refuses_a_client_but_not_a_value_that_is_in_the_log() =>
        Assert.NotEqual(0, (await HeapGrowth.MeasureAsync(RestoreIntoFullHeap)).Bytes);

    private static void RestoreIntoFullHeap(Keyspace space)
    {
        SlabHeap.Limit = 0;
        var effect = new EffectWriter();
        effect.Begin(HashSlot.Of("k"u8), EffectKind.Restore, "k"u8);
        effect.Number(Entry.NoExpiry);
        effect.Bytes([RdbType.List, 1, 1, (byte)'a']);
        Assert.True(space.Apply(1, effect.Written));

        using var session = new RespSession(space);
        var payload = Encoding.Latin1.GetString(Bulk(session, "DUMP", "k"));
        Assert.StartsWith("-OOM", session.Call("RESTORE", "other", "0", payload), StringComparison.Ordinal);
        Assert.Equal((1, space.Bytes), (space.Count, SlabHeap.AllocatedBytes));
    }

    private static byte[] Bulk(RespSession session, params string[] words)
    {
        var reply = Encoding.Latin1.GetBytes(session.Call(words));
        return reply[(Array.IndexOf(reply, (byte)'\n') + 1)..^2];
    }
}
