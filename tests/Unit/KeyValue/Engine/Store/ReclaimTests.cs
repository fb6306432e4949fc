using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Store;

/// <summary>Memory that keys no longer need goes back.</summary>
public sealed class ReclaimTests
{
    private const int Keys = 60_000;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    /// <summary>The figures are the process's, so the assertions run in a child.</summary>
    [Fact]
    public async Task Defragmenting_shrinks_a_sparse_heap_and_a_flush_returns_the_rest() =>
        Assert.Equal(0, (await HeapGrowth.MeasureAsync(ThinOutAndFlush)).Bytes);

    [Fact]
    public void What_a_command_removes_stays_valid_until_the_outermost_scope_ends()
    {
        using var heap = new HeapWatch();
        var table = new Keyspace().Table(0);
        table.SetString("key"u8, "value"u8, Entry.NoExpiry);
        using (Garbage.Defer())
        {
            var entry = table.Find("key"u8, 0);
            using (Garbage.Defer())
            {
                table.Remove("key"u8, 0);
            }

            Assert.Equal("value"u8, entry.Text(default));
            Assert.Equal(entry.Entry.Bytes, heap.Bytes);
        }

        heap.AssertAccountedBy(table);
    }

    private static void ThinOutAndFlush(Keyspace space)
    {
        var (table, value) = (space.Table(0), new byte[500]);
        for (var i = 0; i < Keys; i++)
        {
            table.SetString(BitConverter.GetBytes(i), value, Entry.NoExpiry);
        }

        var (full, resident) = (SlabHeap.ActiveBytes, Environment.WorkingSet);
        foreach (var i in Enumerable.Range(0, Keys).Where(i => i % 10 != 0))
        {
            table.Remove(BitConverter.GetBytes(i), 0);
        }

        Assert.InRange(SlabHeap.ReclaimableBytes, full * 0.8, full);
        HeapWatch.Defragment(table);
        Assert.InRange(SlabHeap.ActiveBytes, space.Bytes, full / 5);
        Assert.Equal(space.Bytes, SlabHeap.AllocatedBytes);

        // A large value is not freed by the thread that removes it.
        table.Push("list"u8, null, new byte[SizeClass.Largest], atHead: true);
        var balance = HeapChecks.Balance;
        table.Remove("list"u8, 0);
        Assert.InRange(balance - HeapChecks.Balance, 0, 64 << 10);

        space.Clear();
        Assert.True(SpinWait.SpinUntil(() => Garbage.PendingCount == 0, Deadline));
        while (SlabHeap.Purge(keepReserve: true))
        {
        }

        Assert.Equal((0, 0), (SlabHeap.AllocatedBytes, SlabHeap.ResidentBytes));
        Assert.True(!OperatingSystem.IsLinux() || Environment.WorkingSet < resident - (full / 4));
    }
}
