using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.KeyValue.Replication;

/// <summary>Snapshots that are written between two measurements of the disk.</summary>
public sealed class SnapshotRoomTests
{
    private const long Reserve = 40_000;
    private const long ForRewrites = 100_000;

    [Fact]
    public void What_has_arrived_of_a_snapshot_is_no_longer_room_for_its_rest()
    {
        using var replica = Copy.Open(new MemoryDisk());
        var log = (IRecoverableLog)replica.Replica;
        Measure(replica);

        replica.Replica.Receive(1, 0, new byte[20_000]);

        Assert.Null(log.RefusalOf(length: ForRewrites, received: 20_000));
        Assert.Contains("does not fit on its disk", log.RefusalOf(length: ForRewrites + 1, received: 20_000));
    }

    [Fact]
    public void A_save_that_would_use_up_the_reserve_fails()
    {
        using var primary = Filled();
        Measure(primary);

        primary.Session.CallAndWait("SAVE");

        Assert.Equal("the disk is full", primary.Storage.Snapshots.LastError);
    }

    private static void Measure(Copy copy) => copy.Storage.Room.Measure(ForRewrites + (Reserve / 4), Reserve);

    /// <summary>Its snapshot is about twice as long as <see cref="ForRewrites"/>.</summary>
    private static Copy Filled()
    {
        var (copy, random) = (Copy.Open(new MemoryDisk()), new Prng(1));
        copy.Lead(new(7, 7), 1);
        for (var key = 0; key < 200; key++)
        {
            var noise = Enumerable.Range(0, 1000).Select(_ => (char)('a' + random.Below(26)));
            copy.Session.Call("SET", $"k{key}", string.Concat(noise));
        }

        copy.Server.Member.CommitLog();
        copy.Pump();
        return copy;
    }
}
