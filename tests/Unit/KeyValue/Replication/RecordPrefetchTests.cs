using System.Buffers.Binary;
using Trefoil.KeyValue.Replication;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

public class RecordPrefetchTests
{
    [Fact]
    public void Cut_or_damaged_records_change_nothing_and_only_whole_ones_are_counted()
    {
        var random = new Prng(1);
        using var copy = Copy.Open(new MemoryDisk());
        copy.Lead(new ClusterId(1, 2), 1);
        while (copy.Log.LastLsn < 60)
        {
            copy.Change(random);
        }

        var shipment = new ByteWriter();
        copy.Replica.Read(new LogCursor(1, 0), int.MaxValue, shipment);
        var (bytes, contents) = (shipment.ToArray(), copy.Contents());
        List<int> ends = [0];
        while (ends.Count <= 32)
        {
            ends.Add(ends[^1] + sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(ends[^1])));
        }

        for (var at = 0; at < bytes.Length; at++)
        {
            Assert.Equal(ends.Last(end => end <= at), RecordPrefetch.Run(copy.Keys, bytes.AsSpan(0, at)));
            bytes[at] ^= 0xFF;
            Assert.InRange(RecordPrefetch.Run(copy.Keys, bytes), 0, bytes.Length);
            bytes[at] ^= 0xFF;
        }

        Assert.Equal(contents, copy.Contents());
    }
}
