using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Failover.FailoverBench;
using static Trefoil.Cluster.Machines.DiskHang;

namespace Trefoil.Cluster.Machines;

/// <summary>What <c>./build.sh bench disks</c> runs: the faults of <see cref="HungDiskTests"/>, as a table.</summary>
[Interop]
public sealed class DiskBench
{
    [Fact(Explicit = true)]
    public async Task Disks_hang_in_turn()
    {
        Row("fault", "`replication_ack`", "longest pause of all key clients, median / max, ms",
            "of one client, median / max, ms", "`cluster check`, max, ms");
        Row("---", "---", "---", "---", "---");
        foreach (var ack in (string[])[AckModes.Default, AckModes.Received])
        {
            await using var room = await MachineRoom.OpenAsync(ack);
            foreach (var fault in (string[])
                [LeadingPrimary, FollowingPrimary, LeadingReplica, FollowingReplica, SlowReplica])
            {
                var figures = new List<(Pauses Pauses, TimeSpan? Check)>();
                while (figures.Count < Rounds)
                {
                    figures.Add(await RunAsync(room, fault));
                }

                Row(fault, ack, Spread(figures.ConvertAll(figure => figure.Pauses.Cluster)),
                    Spread(figures.ConvertAll(figure => figure.Pauses.Client)),
                    figures.Max(figure => figure.Check) is { } check ? Ms(check) : "");
            }
        }
    }

    private static string Spread(List<TimeSpan> times) =>
        $"{Ms(times.Order().ElementAt(times.Count / 2))} / {Ms(times.Max())}";
}
