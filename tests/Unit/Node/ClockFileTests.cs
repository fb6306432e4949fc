using Trefoil.Node.Assertions;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Engine.Persistence;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

public class ClockFileTests
{
    private static readonly NodeId Self = new(1, 2);
    private static readonly ClockRules Plain = new(FloorMs: () => 0, IgnoresWall: _ => false);

    [Fact]
    public void No_reading_is_given_twice_even_with_the_wall_clock_set_back_between_two_starts()
    {
        var disk = new MemoryDisk();
        var last = default(HybridTime);
        foreach (var wallMs in (long[])[1_000_000, 2_000_000, 1_000, 5_000_000])
        {
            var clock = Open(disk, wallMs);
            for (var i = 0; i < 3; i++)
            {
                var reading = clock.Read();
                Assert.True(reading > last, $"{reading} after {last}");
                last = reading;
            }

            disk.Crash(new Prng(1), CrashMode.LoseAll);
        }

        Assert.Equal(5_000_000, last.PhysicalMs);
    }

    [Fact]
    public async Task A_hung_disk_holds_up_only_a_reading_beyond_the_stored_bound()
    {
        var (disk, time, token) = (new GatedDisk(), new FakeClock(), TestContext.Current.CancellationToken);
        var deadline = TimeSpan.FromSeconds(30);
        var clock = ClockFile.Open(disk, Self, time, Plain, error => throw error, out _)!;
        var first = clock.Read();
        disk.Freeze();

        time.Advance(TimeSpan.FromSeconds(7));
        var second = await Task.Run(clock.Read, token).WaitAsync(deadline, token);
        await Eventually.True("the next bound is written ahead of time", () => disk.Waiting == 1, deadline);
        time.Advance(TimeSpan.FromSeconds(4));
        var third = Task.Run(clock.Read, token);
        await Task.Run(() => clock.Observe(second), token).WaitAsync(deadline, token);

        Assert.False(third.IsCompleted);
        disk.Release();
        Assert.True(first < second && second < await third.WaitAsync(deadline, token));
        Assert.True(Open(disk, 0).Read() > await third);
    }

    [Fact]
    public void A_file_that_is_not_what_was_written_is_refused()
    {
        var disk = new MemoryDisk();
        Open(disk, 1000).Read();
        using (var file = disk.Open("hlc", create: false))
        {
            file.Write(file.Length - 1, [0xFF]);
        }

        Assert.Null(ClockFile.Open(disk, Self, TimeProvider.System, Plain, _ => { }, out var refusal));
        Assert.Contains("hlc", refusal, StringComparison.Ordinal);
    }

    private static ClockFile Open(IDisk disk, long wallMs) =>
        ClockFile.Open(
            disk, Self, new FakeClock(DateTimeOffset.FromUnixTimeMilliseconds(wallMs)), Plain,
            error => throw error, out _)!;
}
