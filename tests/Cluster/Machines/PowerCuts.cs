using System.Diagnostics;
using System.Globalization;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Random power failures. <c>TREFOIL_POWER_SEED</c> repeats a run's choices.</summary>
internal sealed class PowerCuts(MachineRoom room, ITestOutputHelper output)
{
    private static readonly int Seed = Environment.GetEnvironmentVariable("TREFOIL_POWER_SEED") is { } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : Soak.Seed;

    private readonly Random _random = new(Seed);

    public Task FailUpToAsync(int most) => FailAsync(_random.Next(1, most + 1));

    /// <summary>Cuts the power of random nodes under load, and waits until all nodes take writes again.</summary>
    public async Task FailAsync(int count)
    {
        var (all, primary) = (room.Nodes.All, (await room.Nodes.ShardsAsync(1))[0][0]);
        List<SeededNode> victims = [.. all.OrderBy(_ => _random.Next()).Take(count)];
        var (keys, returnsAtOnce) = (_random.Next(1, 100), count > 1 || _random.Next(2) == 0);
        output.WriteLine($"seed {Seed}, {room.Ledger}: {string.Join(' ', victims.Select(node => node.Port))} "
            + $"lose power, the primary is {primary.Port}");
        await using var load = new MachineLoad(room.Ledger, all);
        await load.AwaitWritesAsync(all);
        await load.AwaitKeysAsync(keys, primary);

        await room.CutPowerAsync(victims);
        if (!returnsAtOnce)
        {
            await load.AwaitWritesAsync([.. all.Except(victims)]);
        }

        var clock = Stopwatch.StartNew();
        await StartAsync(victims);
        await load.AwaitWritesAsync(all);
        output.WriteLine($"  all nodes take writes {clock.Elapsed.TotalSeconds:F1} s after the power returned");
    }
}
