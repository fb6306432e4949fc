using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Memory;

/// <summary>Counts what this thread holds on the native heap, so a test that uses it may not await.</summary>
/// <remarks>Meanwhile nothing is freed in the background, and defragmentation moves every block.</remarks>
internal sealed class HeapWatch : IDisposable
{
    private readonly long _start = HeapChecks.Balance;

    public HeapWatch()
    {
        Assert.True(HeapChecks.IsOn, $"{HeapChecks.Switch} is off");
        (HeapChecks.FreesAtOnce, HeapChecks.MovesEverything) = (true, true);
    }

    /// <summary>Bytes allocated and not freed since the watch began.</summary>
    public long Bytes => HeapChecks.Balance - _start;

    /// <summary>Moves all contents of a value. Its entry stays.</summary>
    public static void Defragment(Entry entry)
    {
        for (var cursor = KeyedValue.Defragment(entry, 0); cursor != 0;)
        {
            cursor = KeyedValue.Defragment(entry, cursor);
        }
    }

    /// <summary>Moves all keys of a table, and their contents.</summary>
    public static void Defragment(SlotTable table)
    {
        var (unfinished, cursor) = (new Queue<(byte[] Key, ulong Cursor)>(), 0UL);
        do
        {
            cursor = table.Defragment(cursor, unfinished);
        }
        while (cursor != 0);

        foreach (var (key, from) in unfinished)
        {
            for (cursor = from; cursor != 0;)
            {
                cursor = table.Defragment(key, cursor);
            }
        }
    }

    /// <summary>Asserts that these tables account for all that is allocated.</summary>
    public void AssertAccountedBy(params SlotTable[] tables) => Assert.Equal(
        Bytes, tables.Sum(table => table.Bytes - (table.ExpiringCount > 0 ? ExpiryQueue.ObjectSize : 0)));

    /// <summary>Asserts that these values account for all that is allocated, and that freeing them leaves nothing.</summary>
    public void Free(params Entry[] entries)
    {
        Assert.Equal(Bytes, entries.Sum(KeyedValue.BytesOf));
        Array.ForEach(entries, KeyedValue.Free);
        Assert.Equal(0, Bytes);
    }

    public void Dispose() => (HeapChecks.FreesAtOnce, HeapChecks.MovesEverything) = (false, false);
}
