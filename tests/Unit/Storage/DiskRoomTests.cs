using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Storage;

public sealed class DiskRoomTests
{
    private const long Reserve = 800;

    private readonly DiskRoom _room = new();

    [Theory]
    [InlineData(1900, (int)DiskLevel.Ample)]
    [InlineData(1899, (int)DiskLevel.NoRangeWrites)]
    [InlineData(1499, (int)DiskLevel.NoRangeCopies)]
    [InlineData(899, (int)DiskLevel.NoKeyWrites)]
    [InlineData(499, (int)DiskLevel.NoKeyCopies)]
    [InlineData(99, (int)DiskLevel.Exhausted)]
    public void Claims_and_points_are_refused_before_keys_and_rewrites_keep_their_room(long free, int level)
    {
        _room.SnapshotNeeds += () => 100;
        _room.CompactionNeeds += () => 200;

        _room.Measure(free, Reserve);

        Assert.Equal((DiskLevel)level, _room.Level);
        Assert.Equal(free - 1900, _room.Spare);
    }

    [Fact]
    public void A_level_ends_only_somewhat_above_its_floor()
    {
        _room.Measure(1599, Reserve);
        _room.Measure(1699, Reserve);
        Assert.Equal(DiskLevel.NoRangeWrites, _room.Level);

        _room.Measure(1700, Reserve);
        Assert.Equal(DiskLevel.Ample, _room.Level);
    }

    [Fact]
    public void Commands_between_two_measurements_share_what_was_free()
    {
        _room.Measure(1000, Reserve);

        Assert.False(_room.TryTakeForKeys(201));
        Assert.True(_room.TryTakeForKeys(150));
        Assert.False(_room.TryTakeForKeys(150));
    }

    [Fact]
    public void What_is_written_while_the_disk_is_measured_counts_until_the_next_measurement()
    {
        using var file = new MemoryDisk().Open("snapshot", create: true);
        var before = _room.Written;
        _room.Rewrite(file, 0, new byte[300]);
        Assert.True(_room.TryTakeForKeys(100));

        _room.Measure(2000, Reserve, written: before);
        Assert.Equal(1400, _room.ForRewrites);

        _room.Measure(1900, Reserve, written: _room.Written);
        Assert.Equal(1700, _room.ForRewrites);
    }

    [Fact]
    public void A_store_lacks_something_from_a_refused_copy_until_it_is_told_so_with_room()
    {
        var gate = new CopyGate(_room);
        _room.Measure(1000, Reserve);
        Assert.False(gate.TakeLack());

        Assert.False(gate.TryCopy());
        Assert.True(gate.TakeLack());
        _room.Measure(5000, Reserve);

        Assert.True(gate.TakeLack());
        Assert.False(gate.TakeLack());
    }
}
