using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Machines;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

[Interop]
[Collection(FaultLane.Name)]
public sealed class CounterPowerTests
{
    private static readonly string Sample =
        Path.Combine(AppContext.BaseDirectory, "../../ReplicatedCounter/release/Trefoil.ReplicatedCounter.dll");

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task The_counter_is_linearizable_when_all_processes_lose_power()
    {
        var folder = Path.Combine(Path.GetTempPath(), $"trefoil-counter-{Path.GetRandomFileName()}");
        await using var disk = await LoopDisk.CreateAsync(folder);
        var all = SampleProcess.Three(["dotnet", Sample], folder);
        try
        {
            all.ForEach(process => process.Start());
            await using var load = new CounterLoad(all);
            await load.AwaitAddsAsync(all);
            for (var round = 0; round < Soak.Times(2, 20); round++)
            {
                (await Tool.RunAsync("bash", "-c", $"kill -STOP {string.Join(' ', all.Select(one => one.Pid))}")).Ok();
                await Task.WhenAll(all.Select(process => MachineRoom.AwaitStoppedAsync(process.Pid)));
                disk.CutPower();
                all.ForEach(process => process.Dispose());
                await disk.RemountAsync();
                all.ForEach(process => process.Start());
                await load.AwaitAddsAsync(all);
            }

            await load.CheckAsync();
        }
        finally
        {
            all.ForEach(process => process.Dispose());
        }
    }
}
