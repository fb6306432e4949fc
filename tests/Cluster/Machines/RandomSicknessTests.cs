using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>One machine after the other comes back wrong. Whenever the check says that all is well, one is lost.</summary>
[Interop]
[Trait(Soak.Trait, "yes")]
public sealed class RandomSicknessTests(ITestOutputHelper output)
{
    private readonly Random _random = new(Soak.Seed);

    [Theory]
    [MemberData(nameof(Sizes), MemberType = typeof(Health))]
    public async Task After_all_is_well_the_loss_of_any_machine_loses_nothing(int size)
    {
        using var clocks = new WallClocks();
        using var nodes = OfSize(size);
        nodes.All.ForEach(clocks.Attach);
        var ledger = await FoundAsync(nodes, nodes.All);
        string[] faults = ["+8h", "-8h", "cut WALs", "deleted WALs", "deleted stores", "an old directory"];
        _random.Shuffle(faults);
        foreach (var fault in faults.Take(Soak.IsOn ? faults.Length : 2))
        {
            var (sick, lost) = (nodes[_random.Next(size)], nodes[_random.Next(size)]);
            output.WriteLine($"seed {Soak.Seed}: {fault} at {sick.Port}, then the loss of {lost.Port}");
            await ledger.WriteDuringAsync(SickenAsync(sick, fault, ledger, clocks), [.. nodes.All.Except([sick])]);
            await AwaitFindingAsync(sick, "all is well");

            lost.Destroy();

            await ledger.AwaitWholeAsync(nodes.All.Except([lost]));
            await StartAsync(lost);
            await AwaitWellAsync(nodes, ledger);
        }
    }

    private async Task SickenAsync(SeededNode node, string fault, Ledger ledger, WallClocks clocks)
    {
        if (fault == "an old directory")
        {
            await node.CopyAsync($"{node.Data}.old");
            await node.StopAsync();
            await StartAsync(node);
        }

        await ledger.AwaitWholeAsync(node);
        node.Dispose();
        switch (fault)
        {
            case "an old directory":
                node.PutBack($"{node.Data}.old");
                break;
            case "cut WALs":
                node.Files("wal", "*.wal").FindAll(path => !path.Contains("/hints")).ForEach(Cut);
                break;
            case "deleted WALs" or "deleted stores":
                node.Files(fault == "deleted WALs" ? "wal" : "db", "*").ForEach(File.Delete);
                break;
            default:
                clocks.Set(node, fault);
                break;
        }

        await StartAsync(node);
        clocks.Set(node, "+0");
    }

    private void Cut(string path)
    {
        var bytes = File.ReadAllBytes(path);
        var length = Array.FindLastIndex(bytes, value => value != 0);
        File.WriteAllBytes(path, bytes[.._random.Next(length / 2, length)]);
    }
}
