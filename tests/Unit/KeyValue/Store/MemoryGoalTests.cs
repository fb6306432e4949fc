using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.KeyValue.Store;

public sealed class MemoryGoalTests
{
    private const int Keys = 1_000_000;

    [Fact]
    public async Task A_million_small_keys_fit_the_memory_goal()
    {
        var growth = await HeapGrowth.MeasureAsync(Build);
        var (perKey, accounted) = (growth.Grown / (double)Keys, growth.Bytes / (double)Keys);
        Assert.InRange(perKey, 100, 140);
        Assert.InRange(accounted, perKey * 0.9, perKey * 1.1);
    }

    private static void Build(Keyspace space)
    {
        var key = new byte[16];
        var value = new byte[64];
        "key:"u8.CopyTo(key);
        value.AsSpan().Fill((byte)'x');
        for (var i = 0; i < Keys; i++)
        {
            i.TryFormat(key.AsSpan(4), out _, "D12");
            space.Table(HashSlot.Of(key)).SetString(key, value, KeyedValue.NoExpiry);
        }
    }
}
