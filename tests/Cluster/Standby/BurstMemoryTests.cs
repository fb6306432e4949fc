using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Everything;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>The archiver and the follower run for months, so a burst of changes must not leave them large.</summary>
public sealed class BurstMemoryTests
{
    private const int Values = 400;
    private const int ValueBytes = 256 << 10;
    private const int AllowedMiB = 64;

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task The_archiver_and_the_follower_return_the_memory_that_a_burst_took()
    {
        var (east, west) = await Region.StartPairAsync(1, 1, "--timeseries", "false");
        await using var first = east;
        await using var second = west;
        BackgroundVerb[] verbs = [east.Archive(), west.Follow(east)];
        await west.Follower!.SaysAsync("Following");
        await west.CaughtUpAsync();
        var before = Array.ConvertAll(verbs, verb => ResourceWatch.MemoryOf(verb.Pid));

        await Task.WhenAll(verbs.Select(verb => verb.SignalAsync("-STOP")));
        await WriteBurstAsync(east.Site);
        await Task.WhenAll(verbs.Select(verb => verb.SignalAsync("-CONT")));
        await west.CaughtUpAsync();

        await Eventually.See(
            "the growth in MiB", $"at most {AllowedMiB}", () => Task.FromResult(Growth()),
            growth => growth <= AllowedMiB, Site.Deadline);

        long Growth() => verbs.Zip(before, (verb, small) => ResourceWatch.MemoryOf(verb.Pid) - small).Max();
    }

    private static async Task WriteBurstAsync(Site site)
    {
        var (random, bytes) = (new Random(1), new byte[ValueBytes]);
        for (var number = 0; number < Values; number++)
        {
            random.NextBytes(bytes);
            var reply = await site.Keys.SendAsync("SET", $"{number % 10}", Convert.ToBase64String(bytes));
            Assert.Equal("OK", reply.Text);
        }
    }
}
