using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;

namespace Trefoil.Cluster.Machines;

/// <summary>A primary does not rely on promises that its clock says still hold.</summary>
[Interop]
public sealed class ConfirmedReadsTests
{
    [Fact]
    public async Task A_primary_answers_no_read_while_its_replicas_are_silent()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await FoundAsync(nodes, nodes.All);
        var holders = await HoldersAsync(nodes);
        await using var reader = await holders[0].ConnectAsync();
        Assert.Equal("OK", await holders[0].CallAsync("SET", "{k}", "v"));
        await holders[1].SignalAsync("-STOP");
        Assert.Equal("v", await holders[0].CallAsync("GET", "{k}"));

        await holders[2].SignalAsync("-STOP");
        var read = reader.SendAsync("GET", "{k}");
        await AwaitReadinessAsync(holders[0], 503);

        Assert.False(read.IsCompletedSuccessfully && (await read).Text == "v");
    }
}
