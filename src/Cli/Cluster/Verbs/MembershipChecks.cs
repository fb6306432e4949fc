using Trefoil.Admin.Snapshots;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>Completion checks for membership changes. Pure. Each returns what is missing, or null.</summary>
internal static class MembershipChecks
{
    /// <summary>Checks that the node is a member, known to all reachable nodes, and has the same map.</summary>
    public static string? MissingMember(ClusterView view, string id)
    {
        if (view.Find(id) is not { } member)
        {
            return "the node is not a member yet";
        }

        if (member.Report is null || member.Health != "ok" || member.Line.Flags.Contains("handshake"))
        {
            return $"{member.Address} is {member.Health}";
        }

        var unaware = view.Reports.FirstOrDefault(report => report.Nodes.All(line => line.Id != id));
        return unaware is not null ? $"{unaware.Asked} does not know it yet" : Check(view);
    }

    /// <summary>Checks that no reachable node lists the node as a member.</summary>
    public static string? StillMember(ClusterView view, string id) =>
        view.Reports.FirstOrDefault(report => report.Nodes.Any(line => line.Id == id)) is { } aware ? $"{aware.Asked} still shows it" : Check(view);

    /// <summary>Checks that the replica follows this primary, has its data, and can be promoted.</summary>
    public static string? MissingReplica(ClusterView view, string id, string primary)
    {
        if (view.Find(id) is not { } replica || replica.PrimaryId != primary)
        {
            return $"the node is not a replica of {view.NameOf(primary)} yet";
        }

        return replica.Report is not { IsSynced: true } ? $"{replica.Address} has not copied the data of {view.NameOf(primary)} yet"
            : !view.Counts(replica) ? $"{replica.Address} is not in the replica set of {view.NameOf(primary)} yet"
            : null;
    }

    private static string? Check(ClusterView view) =>
        Admin.Checks.Check.IsUnsettled(view) ? "the nodes show different topologies" : null;
}
