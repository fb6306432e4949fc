using Trefoil.Admin.Snapshots;

namespace Trefoil.Admin.Checks;

/// <summary>Findings that only a node itself can make, and differences between the nodes' settings. Pure.</summary>
internal static class ReportedChecks
{
    /// <summary>With <c>IsOfNode</c> a finding names its node. Otherwise several nodes may report the same one.</summary>
    private static readonly (FindingKind Kind, bool IsOfNode, string Remedy)[] Kinds =
    [
        (FindingKind.WritesMayBeLost, true, "See 'An old or copied directory' in docs/operating/node-lifecycle.md."),
        (FindingKind.ClockWrong, true, "Synchronize the clocks of all machines."),
        (FindingKind.NodeUnready, true, ""),
        (FindingKind.NodeLags, false, "If it lasts, check that machine's load, disk and network."),
        (FindingKind.ReadsUnconfirmed, false, "Remove confirm_reads from that node's settings."),
        (FindingKind.WritesUnsynced, false,
            "Remove replication_ack and appendonly from the nodes' settings, and CONFIG SET replication-ack durable."),
        (FindingKind.StaleReads, true, "Remove the setting, and let single requests ask for stale=true."),
        (FindingKind.CertificateEnding, true, "Renew it, for example with `trefoil cert init --renew`."),
        (FindingKind.QueryFailing, false, "Remove the cause, or drop the query."),
        (FindingKind.ArchiveBehind, false, "Make sure that the archiver runs, and read its log."),
        (FindingKind.UserWithheld, false,
            "Let the follower log in as an administrator that the source has. A promotion applies the change too."),
        (FindingKind.TypeConflict, false,
            "Read them with a cast, copy the measurement with SELECT INTO, and drop the original."),
    ];

    public static IEnumerable<Finding> Of(ClusterView view) => Reported(view).Distinct().Concat(Settings(view));

    public static bool Includes(FindingKind kind) =>
        kind == FindingKind.SettingsDiffer || Array.Exists(Kinds, known => known.Kind == kind);

    private static IEnumerable<Finding> Reported(ClusterView view) =>
        from known in Kinds
        from member in view.Machines
        from text in member.Findings[known.Kind.Code]
        select new Finding(
            known.Kind, Say.Printable(known.IsOfNode ? $"{member.Address}: {text}." : $"{text}."), known.Remedy)
        {
            // A node reports only the losses that it can prove.
            Severity = known.Kind == FindingKind.WritesMayBeLost ? Severity.Error : known.Kind.Severity,
        };

    private static IEnumerable<Finding> Settings(ClusterView view)
    {
        var members = view.Machines.Where(member => member.Report is not null && member.DiskSpare is not null).ToList();
        return
            from name in members.SelectMany(member => member.Settings, (_, setting) => setting.Key).Distinct().Order()
            let values = members.ToLookup(member => member.Settings[name].FirstOrDefault(), member => member.Address)
            where values.Count > 1
            select new Finding(
                FindingKind.SettingsDiffer, Say.Printable($"{name} is {string.Join("; ", values.Select(Describe))}."),
                $"A failover would change it. `CONFIG SET {name}` through any node sets it for all.");
    }

    private static string Describe<T>(IGrouping<string?, T> nodes) =>
        $"{(nodes.Key is null ? "the default" : $"'{nodes.Key}'")} on {string.Join(", ", nodes)}";
}
