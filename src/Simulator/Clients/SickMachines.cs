using Trefoil.Primitives;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;
using static Trefoil.Simulator.Nodes.OldFiles;

namespace Trefoil.Simulator.Clients;

/// <summary>Has one machine of a healthy cluster come back wrong. It may lose no write, unless that is reported.</summary>
internal sealed class SickMachines(Simulation world, ClusterLifecycle lifecycle, Prng random)
{
    private const int SegmentHeaderBytes = 48;

    /// <summary>Three hours, because the clocks of healthy machines differ by up to two here.</summary>
    private const string TtlSeconds = "10800";

    private readonly SimulatedCheck _check = new(world);
    private ClusterClient? _client;

    private SimulatedNode? Primary => world.Nodes.FirstOrDefault(
        node => node.Keys.Answers && node.Replica.Topology.SlotCountOf(node.Identity.Node) > 0);

    public void RunOne()
    {
        lifecycle.AwaitLayout();
        var holders = AwaitHolders();
        Action[] faults =
        [
            () => StartWithWrongClock(holders[random.Below(2)]),
            () => ReturnDamaged(holders[random.Below(holders.Count)]),
            () => Overrule(holders[0], intact: holders[1], behind: holders[2]),
        ];
        faults[random.Below(faults.Length)]();
        world.Counts.Add(SimulationCounts.Progress.SicknessJudged);
    }

    /// <summary>All machines stop, and start again one by one.</summary>
    private void StartWithWrongClock(SimulatedNode sick)
    {
        Call("SET", "before", "1", "EX", TtlSeconds);
        world.Nodes.ToList().ForEach(node => node.Crash(CrashMode.KeepAll));
        var error = TimeSpan.FromHours(random.Chance(0.7) ? 8 : -8);
        sick.Clock.Jump(error);
        foreach (var node in world.Nodes.OrderBy(node => node != sick))
        {
            node.Start();
            world.RunUntil(world.Now + random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(8)));
        }

        Call("SET", "after", "1", "EX", TtlSeconds);
        AwaitHolders();
        sick.Crash(CrashMode.KeepAll);
        sick.Clock.Jump(-error);
        sick.Start();
        if (Call("EXISTS", "before", "after") != 2)
        {
            throw new OracleViolation($"a key has expired early, because n{sick.Index} started with a clock {error} off");
        }
    }

    /// <summary>The others go on meanwhile, so the other oracles allow no loss and no alarm.</summary>
    private void ReturnDamaged(SimulatedNode sick)
    {
        var fault = random.Below(3);
        var rollBack = sick.Claims.PrepareRollback(empties: fault == 2) + sick.Points.PrepareRollback(empties: fault == 2);
        var (keys, control) = (sick.Keys.Disk.Clone(), sick.ControlDisk.Clone());
        Write();
        var replica = AwaitHolders().Skip(1).First(node => node != sick);
        replica.Pause(world.Now + TimeSpan.FromSeconds(replica == lifecycle.Leader ? 0 : 3)); // so that Raft's log grows
        Write();
        AwaitHolders();
        sick.Crash(CrashMode.KeepAll);
        Write();
        world.Oracles.Shards.Unsaid(sick.Members.Own);
        world.Oracles.Of(sick.Identity.Cluster).BallotDestroyed(sick.Identity.MemberId);
        rollBack();
        switch (fault)
        {
            case 0:
                PutBack(sick.Keys.Disk, keys);
                PutBack(sick.ControlDisk, control, "wal/");
                break;
            case 1:
                var path = PathsIn(sick.Keys.Disk, "wal/kv/0")[^1];
                var bytes = sick.Keys.Disk.ReadAll(path);
                sick.Keys.Disk.Replace(path, bytes.AsSpan(0, Math.Max(SegmentHeaderBytes, random.Below(bytes.Length))));
                break;
            default:
                PutBack(sick.Keys.Disk, new MemoryDisk());
                PutBack(sick.ControlDisk, new MemoryDisk(), "wal/");
                break;
        }

        sick.Start();
        AwaitHolders();
    }

    /// <summary>The primary returns with old files, while the only other copy of its last writes is down.</summary>
    private void Overrule(SimulatedNode sick, SimulatedNode intact, SimulatedNode behind)
    {
        behind.Crash(CrashMode.KeepAll);
        Write();
        var old = sick.Keys.Disk.Clone();
        var acknowledged = Write();
        var reported = intact.Keys.Storage.Discarded.Lost;
        world.Oracles.Shards.ReportedLoss(sick.Replica.Cluster, sick.Replica.Shard!.Id, epoch: 0);
        world.Oracles.Shards.Unsaid(sick.Members.Own);
        intact.Crash(CrashMode.KeepAll);
        sick.Crash(CrashMode.KeepAll);
        PutBack(sick.Keys.Disk, old);
        sick.Start();
        behind.Start();
        world.RunUntil(world.Now + TimeSpan.FromSeconds(8));
        intact.Start();
        AwaitHolders();
        if (Call("INCR", "probe") <= acknowledged && !intact.Keys.Storage.Discarded.Lost.Except(reported).Any())
        {
            throw new OracleViolation(
                $"n{sick.Index} has lost acknowledged writes, and n{intact.Index} does not report it");
        }
    }

    /// <summary>The three nodes with the keys, the primary first, once the check says that all is well.</summary>
    private List<SimulatedNode> AwaitHolders()
    {
        lifecycle.Await(_ => _check.Run() ?? (Primary is null ? "no primary serves" : null));
        var (primary, set) = (Primary, Primary!.Replica.Shard!.ReplicaSet);
        return [.. world.Nodes.Where(node => set.Contains(node.Identity.Node)).OrderBy(node => node != primary)];
    }

    /// <summary>Counts for a few seconds, and returns the last acknowledged count.</summary>
    private long Write() => Enumerable.Range(0, 3).Max(_ => Call("INCR", "probe"));

    /// <summary>Repeats a command until a primary answers it.</summary>
    private long Call(params string[] command)
    {
        _client ??= new ClusterClient(world, ClientTraffic.Clients, random.Fork());
        long? result = null;
        lifecycle.Await(_ =>
        {
            if (result is null && Primary is { } primary)
            {
                _client.Ask(
                    primary, answer => result ??= answer.Reply is { IsError: false } reply ? reply.Integer : null,
                    command);
            }

            return result is null ? $"{command[0]} is not answered" : null;
        });
        return result!.Value;
    }
}
