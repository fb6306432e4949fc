using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Machines.DiskHang;

namespace Trefoil.Cluster.Machines;

/// <summary>A disk stops answering while its node's network and processor work.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class HungDiskTests(ITestOutputHelper output)
{
    [Theory]
    [MemberData(nameof(AckModes.Sample), MemberType = typeof(AckModes))]
    [Trait(Soak.Trait, "yes")]
    public Task A_primary_whose_disk_hangs_is_replaced_and_still_relays(string ack) =>
        HangAsync(ack, Soak.IsOn ? [LeadingPrimary, FollowingPrimary] : [LeadingPrimary]);

    [Theory]
    [MemberData(nameof(AckModes.Sample), MemberType = typeof(AckModes))]
    [Trait(Soak.Trait, Soak.Only)]
    public Task A_hung_or_slow_disk_of_a_replica_causes_no_failover(string ack) =>
        HangAsync(ack, [FollowingReplica, SlowReplica, LeadingReplica]);

    private async Task HangAsync(string ack, string[] faults)
    {
        await using var room = await MachineRoom.OpenAsync(ack);
        foreach (var fault in faults)
        {
            output.WriteLine(fault);
            var ((cluster, client), check) = await RunAsync(room, fault);
            output.WriteLine($"  keys paused for {cluster.TotalMilliseconds:F0} ms, "
                + $"for one client {client.TotalMilliseconds:F0} ms"
                + (check is { } took ? $", cluster check took {took.TotalMilliseconds:F0} ms" : ""));
        }
    }
}
