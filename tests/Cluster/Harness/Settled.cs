using System.Net.Sockets;
using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Cluster.Harness;

/// <summary>
/// A cluster is settled when its running nodes are ready and share one topology, Raft has a leader and all its voters,
/// and keys, claims and points have all their copies, with no election or migration in progress.
/// </summary>
/// <remarks>If a test fails because it began too early, add the missing condition here.</remarks>
internal static class Settled
{
    private const int Copies = 3;
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Looks once. The problem is the first condition that does not hold, or null.</summary>
    public static async Task<(Topology Topology, string? Problem)> InspectAsync(IReadOnlyList<NodeProbe> running)
    {
        using var timeout = new CancellationTokenSource(ReplyTimeout);
        try
        {
            var reply = await running[0].CallAsync(running[0].Address.Port, "TREFOIL.TOPOLOGY 0", timeout.Token);
            if (!Topology.TryDecode(reply.Bytes.GetValueOrDefault().Span, out var topology))
            {
                return (Topology.Empty, $"there is no topology: {reply.Text}");
            }

            var machines = running.Select(node => MachineAt(topology, node.Address)).OfType<NodeRecord>().ToList();
            if (machines.Count < running.Count)
            {
                return (topology, $"{machines.Count} of {running.Count} running nodes are members");
            }

            var up = machines.Select(machine => machine.Id).ToHashSet();
            var problem = KeyProblems(topology, up).Concat(RangeProblems(topology)).FirstOrDefault();
            foreach (var (node, machine) in running.Zip(machines))
            {
                problem ??= await NodeProblemAsync(topology, node, machine, timeout.Token);
            }

            return (topology, problem);
        }
        catch (Exception error) when (error is IOException or SocketException or OperationCanceledException)
        {
            return (Topology.Empty, $"a node does not answer: {error.Message}");
        }
    }

    /// <summary>After a wipe the old member has the same address as the new one, which joined later.</summary>
    private static NodeRecord? MachineAt(Topology topology, HostPort address) => topology.Machines
        .Where(node => node.Endpoints.Host == address.Host && node.Endpoints.RespPort == address.Port)
        .MaxBy(node => node.MemberId);

    private static IEnumerable<string> KeyProblems(Topology topology, HashSet<NodeId> up)
    {
        if (topology.IsManaged() && topology.AssignedSlots < HashSlot.Count)
        {
            yield return "some slots have no owner";
        }

        if (topology.Migrations.Any(move => !move.IsClean))
        {
            yield return "slots are migrating";
        }

        foreach (var shard in topology.Shards.Where(shard => topology.SlotCountOf(shard.Primary) > 0))
        {
            var wanted = topology.IsManaged() ? Math.Min(Copies, up.Count) : topology.MembersOf(shard).Count();
            var inSync = shard.ReplicaSet.Select(topology.MachineOf).Distinct().Count(up.Contains);
            if (shard.IsElecting || inSync != wanted)
            {
                yield return $"a shard has {inSync} of {wanted} copies in sync; it is electing: {shard.IsElecting}";
            }
        }

        var shares = topology.Machines.Select(machine => topology.SlotsOn(machine.Id)).ToList();
        var hasShardPerMachine = topology.PlacesByMachine() && topology.FixedShards() is null;
        if (hasShardPerMachine && shares.Max() - shares.Min() > 1)
        {
            yield return $"the machines have [{string.Join(' ', shares)}] slots";
        }
    }

    private static IEnumerable<string> RangeProblems(Topology topology) =>
        from kind in Enum.GetValues<RangeKind>()
        let keepers = topology.Machines.Count(node => node.Keeps(kind) && !topology.IsDraining(node.Id))
        let wanted = Math.Min(keepers, RangeSettings.Of(topology, kind).Replicas ?? RangeSettings.UsualReplicas)
        from range in topology.MapOf(kind).Ranges
        where range.Serving != wanted || range.Owners.Count != wanted
        select $"a range of {kind} has {range.Owners.Count} owners and {range.Serving} of {wanted} copies";

    private static async Task<string?> NodeProblemAsync(
        Topology topology, NodeProbe node, NodeRecord machine, CancellationToken ended)
    {
        foreach (var member in topology.MembersOn(machine.Id))
        {
            var reply = await node.CallAsync(member.Endpoints.RespPort, "INFO replication cluster raft", ended);
            var info = (reply.Text ?? "").Split("\r\n").Select(line => line.Split(':', 2))
                .ToLookup(pair => pair[0], pair => pair[^1]);
            if (MemberProblems(topology, member, name => info[name].FirstOrDefault("")).FirstOrDefault() is { } problem)
            {
                return $"{node.Address.Host}:{member.Endpoints.RespPort} {problem}";
            }
        }

        if (machine.Endpoints.ApiPort == 0)
        {
            return null;
        }

        var response = await node.GetAsync(machine.Endpoints.ApiPort, "/readyz", ended);
        var isReady = response.StartsWith("HTTP/1.1 200", StringComparison.Ordinal);
        return isReady ? null : $"{node.Address} is not ready: {response}";
    }

    /// <summary>As in decision 0004: a sharded cluster has five voters from six machines on.</summary>
    private static int WantedVoters(Topology topology) =>
        topology.IsSharded() && topology.Machines.Count >= 6 ? 5 : VoterController.TargetCount(topology.Machines.Count);

    private static IEnumerable<string> MemberProblems(Topology topology, NodeRecord member, Func<string, string> info)
    {
        if (info("topology_version") != $"{topology.Version}")
        {
            yield return $"has topology version '{info("topology_version")}'";
        }

        var voters = info("raft_voters").Split(',').Length;
        if (info("raft_leader") == "" || voters != WantedVoters(topology))
        {
            yield return $"sees {voters} Raft voters and the leader '{info("raft_leader")}'";
        }

        var replicaSet = topology.ShardOf(member.Id)?.ReplicaSet ?? [];
        var isFollowing = info("master_link_status") == "up" && info("master_sync_in_progress") != "1";
        if (!member.IsPrimary && replicaSet.Contains(member.Id) && !isFollowing)
        {
            yield return "does not follow its primary";
        }

        var online = Enumerable.Range(0, topology.Nodes.Count)
            .Count(index => info($"slave{index}").Contains("state=online", StringComparison.Ordinal));
        if (member.IsPrimary && online < replicaSet.Count - 1)
        {
            yield return $"has {online} of {replicaSet.Count - 1} replicas online";
        }
    }
}
