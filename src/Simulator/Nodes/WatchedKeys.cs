using Trefoil.Replication;

namespace Trefoil.Simulator.Nodes;

/// <summary>Shows what replication does to a member's keys to the oracles, and its status to the migrations.</summary>
internal sealed class WatchedKeys(IServedKeys keys, SimulatedMember member, Simulation world) : PassingKeys(keys)
{
    public override void Open(ulong epoch)
    {
        world.Counts.Add(SimulationCounts.Progress.Served);
        base.Open(epoch);
    }

    public override void Acked(ulong lsn)
    {
        world.Oracles.Shards.Acknowledged(member, member.Replica.Core.Status().Epoch, lsn);
        base.Acked(lsn);
    }

    public override void Promised(long until)
    {
        base.Promised(until);
        world.Oracles.Leases.CheckPromised(member);
    }

    public override void Reported(ReplicaStatus status, TimeSpan now)
    {
        base.Reported(status, now);
        member.Migrations.Report(status);
    }
}
