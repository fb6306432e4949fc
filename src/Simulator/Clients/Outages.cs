using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Clients;

/// <summary>Fails one machine of a healthy cluster, and checks that all three models still accept writes.</summary>
internal sealed class Outages(Simulation world, Prng random)
{
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ProbeEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest allowed gap in key writes: with a failover, and if only a replica's disk fails.</summary>
    private static readonly TimeSpan Failover = TimeSpan.FromSeconds(5), NoPause = TimeSpan.FromMilliseconds(100) + ProbeEvery;

    private ClusterClient? _client;
    private TimeSpan _writtenAt;

    /// <summary>Why another outage would overlap an existing failure; null if it would not.</summary>
    public string? Problem =>
        Primary is not { } primary || primary.Replica.Shard!.ReplicaSet.Count < 3 ? "the replica set is not complete"
        : world.Nodes.Any(node => !node.Up || node.Replica.Core.Status().IsIncomplete) ? "a member has not caught up"
        : null;

    private SimulatedNode? Primary => world.Nodes.FirstOrDefault(
        node => node.Keys.Answers && node.Replica.Topology.SlotCountOf(node.Identity.Node) > 0);

    public void RunOne(SimulatedNode leader)
    {
        var primary = Primary!;
        var kind = random.Below(8);
        var victim = random.Below(3) switch { _ when kind == 4 => primary, 0 => primary, 1 => leader, _ => Other(null) };
        _writtenAt = world.Now;
        Probe(TimeSpan.FromSeconds(1), Failover, "nothing has failed");
        var (what, longest, end) = Fail(kind, victim, primary);
        world.Note("outage", victim.Index, -1, 0, what);
        what = $"n{victim.Index} {what}";
        Probe(Failover, longest, what);
        var before = Written();
        world.Nodes.Where(node => node != victim).ToList().ForEach(node => world.Points.Write(node, Consistency.Quorum));
        Probe(Length - Failover, longest, what);
        if (Written() is var after && (after.Claims == before.Claims || after.Points == before.Points))
        {
            throw new OracleViolation($"no {(after.Claims == before.Claims ? "claim" : "point")} is written while {what}");
        }

        end();
        world.Counts.Add(SimulationCounts.Progress.OutagesJudged);
        if (world.Counts[SimulationCounts.Progress.LossesReported] > 0)
        {
            throw new OracleViolation($"writes may be lost, although only {what}");
        }
    }

    private (string What, TimeSpan LongestPause, Action End) Fail(int kind, SimulatedNode victim, SimulatedNode primary)
    {
        var other = Other(victim);
        switch (kind)
        {
            case < 2:
                victim.Hang.Begin(Length);
                return ("has a hung disk", victim == primary ? Failover : NoPause, static () => { });
            case 2:
                victim.SlowSync = TimeSpan.FromMilliseconds(200);
                return ("has a slow disk", victim == primary ? Failover : NoPause, () => victim.SlowSync = TimeSpan.Zero);
            case 3:
                victim.Crash(CrashMode.Tear);
                return ("is without power", Failover, victim.Start);
            case 4:
                // The primary answers the election with a short log, before the replica that has every write.
                return ("lost power for a moment", Failover, BlinkWhileReplicasLag(primary));
            case 5:
                return Cut($"is cut off from n{other.Index}", [(victim, other), (other, victim)]);
            case 6:
                return Cut($"cannot send to n{other.Index}", [(victim, other)]);
            default:
                var isMute = random.Chance(0.5);
                return Cut(isMute ? "is mute" : "is deaf",
                    [.. world.Nodes.Where(node => node != victim).Select(node => isMute ? (victim, node) : (node, victim))]);
        }
    }

    private Action BlinkWhileReplicasLag(SimulatedNode primary)
    {
        var replicas = world.Nodes.Where(node => node != primary && primary.Replica.Shard!.ReplicaSet.Contains(node.Identity.Node))
            .ToList();
        world.Network.Cut(primary.Index, replicas[0].Index);
        Probe(TimeSpan.FromSeconds(0.5), Failover, $"n{replicas[0].Index} lags");
        replicas[1].Pause(world.Now + TimeSpan.FromSeconds(2));
        primary.Crash(CrashMode.LoseAll);
        world.Network.Mend(primary.Index, replicas[0].Index);
        primary.Start();
        return static () => { };
    }

    private (string, TimeSpan, Action) Cut(string what, (SimulatedNode From, SimulatedNode To)[] links)
    {
        Array.ForEach(links, link => world.Network.Cut(link.From.Index, link.To.Index));
        return (what, Failover, () => Array.ForEach(links, link => world.Network.Mend(link.From.Index, link.To.Index)));
    }

    /// <summary>Repeatedly writes a key to whichever node serves it.</summary>
    private void Probe(TimeSpan length, TimeSpan longestPause, string what)
    {
        _client ??= new ClusterClient(world, ClientTraffic.Clients, random.Fork());
        for (var end = world.Now + length; world.Now < end; world.RunUntil(world.Now + ProbeEvery))
        {
            if (world.Now - _writtenAt > longestPause)
            {
                throw new OracleViolation($"no key is written for {(world.Now - _writtenAt).TotalSeconds:F2} s while {what}");
            }

            if (Primary is { } primary)
            {
                _client.Ask(primary, answer => _writtenAt = answer.Reply is { IsError: false } ? world.Now : _writtenAt, "INCR", "probe");
            }
        }
    }

    private (long Claims, long Points) Written() =>
        (world.Counts[SimulationCounts.Progress.ClaimsReplicated], world.Counts[SimulationCounts.Progress.PointsQuorum]);

    private SimulatedNode Other(SimulatedNode? than)
    {
        var others = world.Nodes.Where(node => node != than).ToList();
        return others[random.Below(others.Count)];
    }
}
