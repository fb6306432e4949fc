using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Store;

public sealed class MemoryGoalTests
{
    private const int Keys = 1_000_000;

    [Fact]
    public async Task A_million_small_keys_fit_the_memory_goal()
    {
        var growth = await HeapGrowth.MeasureAsync(Build);
        var (perKey, accounted) = (growth.Grown / (double)Keys, growth.Bytes / (double)Keys);
        Assert.InRange(perKey, accounted, 105); // with the tables themselves and the free blocks of slabs
        Assert.InRange(accounted, 86, 98);
    }

    [Fact]
    public void The_sizes_of_managed_objects_are_those_that_are_accounted()
    {
        var space = new Keyspace();
        Assert.Equal(SlotTable.ObjectSize, SizeOf(() => new SlotTable(space, 0)));
        Assert.Equal(ExpiryQueue.ObjectSize, SizeOf(() => new ExpiryQueue()));
    }

    /// <summary>The least of several tries: the runtime may allocate during one.</summary>
    private static long SizeOf(Func<object> create) => Enumerable.Range(0, 5).Min(_ =>
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        GC.KeepAlive(create());
        return GC.GetAllocatedBytesForCurrentThread() - before;
    });

    private static void Build(Keyspace space)
    {
        var key = new byte[16];
        var value = new byte[64];
        "key:"u8.CopyTo(key);
        value.AsSpan().Fill((byte)'x');
        for (var i = 0; i < Keys; i++)
        {
            i.TryFormat(key.AsSpan(4), out _, "D12");
            space.Table(HashSlot.Of(key)).SetString(key, value, Entry.NoExpiry);
        }
    }
}
