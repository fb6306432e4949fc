using System.Net.Sockets;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Output;
using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>Refuses a change that needs further key members at ports which their nodes do not have, or cannot open.</summary>
internal sealed class PortCheck(ClusterSession session, ClusterView view)
{
    /// <summary>A port that does not answer by then is behind a firewall, and counts as free.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>How long a member that has opened its port may take to appear in the topology.</summary>
    private static readonly TimeSpan Registration = TimeSpan.FromSeconds(15);

    /// <summary>The port of a machine's further member; the default one if its list is too short.</summary>
    public int PortOf(NodeRecord machine, int ordinal) =>
        ListedOn(machine).ElementAtOrDefault(ordinal - 1) is > 0 and var port
            ? port
            : PlacementPreview.DefaultPort(machine, ordinal);

    public async Task<CliFailure?> OfAsync(Topology now, Topology planned, CancellationToken cancellation)
    {
        var added = planned.Nodes.Where(member => member.IsHosted && now.Find(member.Id) is null);
        var problems = await Task.WhenAll(added.Select(member => ProblemAsync(planned, member, cancellation)));
        return problems.OfType<string>().ToList() is [_, ..] found
            ? CliFailure.Failed(
                $"{string.Join("; ", found)}. List free ports in member_ports on those nodes, and restart them. "
                + "Nothing was changed.")
            : null;
    }

    private static async Task<bool> IsOpenAsync(HostPort address, CancellationToken cancellation)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ended.CancelAfter(Patience);
        try
        {
            await socket.ConnectAsync(address.Host, address.Port, ended.Token);
            return true;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }

    private IReadOnlyList<int> ListedOn(NodeRecord machine) => view.Find(machine.RespId)?.MemberPorts ?? [];

    private async Task<string?> ProblemAsync(Topology planned, NodeRecord member, CancellationToken cancellation)
    {
        var machine = planned.MachineOf(member);
        var (name, listed) = (view.NameOf(machine.RespId), ListedOn(machine));
        var address = new HostPort(machine.Endpoints.Host, member.Endpoints.RespPort);
        if (listed.Count > 0 ? member.Ordinal > listed.Count : address.Port == ushort.MaxValue)
        {
            return $"{name} has no port for its shard number {member.Ordinal + 1}";
        }

        if (NodeSettings.NumberOf(planned, NodeSettings.SentinelPort, machine.Id) == address.Port
            || NodeSettings.NumberOf(planned, NodeSettings.DataPort, machine.Id) == address.Port)
        {
            return $"{name} needs port {address.Port}, which is its Sentinel's (a sharded cluster has no use for sentinel_port)";
        }

        var isShared = planned.Nodes.Any(
            other => other != member && other.Endpoints.Host == address.Host && other.Endpoints.RespPort == address.Port);
        var isTaken = isShared
            || (await IsOpenAsync(address, cancellation) && !await BecomesMemberAsync(address, cancellation));
        return isTaken ? $"{name} needs port {address.Port}, which is taken" : null;
    }

    /// <summary>In a cluster that is adding members already, the planned one may have just opened the port.</summary>
    private async Task<bool> BecomesMemberAsync(HostPort address, CancellationToken cancellation)
    {
        if (!view.Topology!.PlacesByMachine())
        {
            return false;
        }

        var (_, failure) = await session.UntilAsync(
            "a new member", Registration, seen => IsIn(seen) ? null : "it has not joined", cancellation);
        return failure is null;

        bool IsIn(ClusterView seen) => seen.Members.Any(member => member.Address == address);
    }
}
