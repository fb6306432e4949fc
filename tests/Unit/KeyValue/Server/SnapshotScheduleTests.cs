using Trefoil.Unit.KeyValue.Engine.Persistence;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

public sealed class SnapshotScheduleTests
{
    private const int MinimumBytes = 200_000;

    [Theory]
    [InlineData(1000, false, 1)]
    [InlineData(50_000, false, 8)]
    [InlineData(50_000, true, 1)]
    public void A_WAL_of_large_records_may_grow_further_while_the_disk_has_room(int valueBytes, bool isTight, int factor)
    {
        using var stored = new StoredSession(new GatedDisk());
        stored.Call($"CONFIG SET auto-aof-rewrite-min-size {MinimumBytes}");
        stored.Storage.Room.Measure(free: isTight ? 1L << 30 : 1L << 40, reserve: 0);

        var written = 0;
        for (; stored.Storage.Snapshots.LastTriedAt == 0; written += valueBytes)
        {
            Assert.Equal("+OK\r\n", stored.Call($"SET k {new string('x', valueBytes)}"));
            stored.Storage.Log.WriteAll(); // A commit writes nothing while the WAL's thread rolls a segment.
            stored.Session.Server.Schedule!.Tick(now: 0);
        }

        Assert.InRange(written, factor * MinimumBytes * 0.9, factor * MinimumBytes * 1.3);
    }
}
