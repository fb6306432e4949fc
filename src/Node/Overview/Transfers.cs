using System.Globalization;
using Trefoil.Admin.Snapshots;
using Trefoil.Node.Context;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node.Overview;

/// <summary>The data transfers in progress between nodes. Pure.</summary>
internal static class Transfers
{
    public static IReadOnlyList<Transfer> Of(ClusterView view, Topology topology) =>
        [.. Slots(view), .. Reported(view), .. Replicas(view, topology), .. Ranges(view, topology)];

    /// <summary>The model's name in the overview.</summary>
    public static string? NameOf(CopyProgress copy) => copy.Model switch
    {
        CopyProgress.Keys => "keys",
        CopyProgress.Claims => ModelCopies.NameOf(RangeKind.Assertions),
        CopyProgress.Points => ModelCopies.NameOf(RangeKind.TimeSeries),
        _ => null,
    };

    private static IEnumerable<Transfer> Reported(ClusterView view) =>
        from member in view.Machines
        from copy in member.Copies
        where NameOf(copy) is not null
        select new Transfer(
            NameOf(copy)!, null, member.Address.ToString(), "a copy", Say.Progress(copy),
            copy.TotalBytes > 0 ? Math.Min(1, (double)copy.DoneBytes / copy.TotalBytes) : null);

    private static bool Reports(ClusterView view, MemberView? member, string model) =>
        member is not null && view.MachineOf(member).Copies.Any(copy => copy.Model == model);

    private static IEnumerable<Transfer> Slots(ClusterView view) => view.RunningMigrations.Select(row => new Transfer(
        "keys", view.NameOf(row.Source), view.NameOf(row.Target), Say.Slots(row.SlotCount),
        (row.Phase.Length > 0 ? row.Phase : row.State).Replace('-', ' '),
        row.IsExport ? Math.Min(1, (double)row.SlotsCopied / Math.Max(1, row.SlotCount)) : null));

    /// <summary>Replicas that are behind and report no copy, as while they catch up from the log.</summary>
    private static IEnumerable<Transfer> Replicas(ClusterView view, Topology topology) =>
        from member in view.Members
        where member is { IsPrimary: false, Report: not null } && !view.IsSpare(member)
        where !Reports(view, member, CopyProgress.Keys)
        let node = topology.FindByRespId(member.Id)
        let percent = member.Report!.Info.GetValueOrDefault("master_sync_perc")
        where percent is not null || (node is not null && topology.ShardOf(node.Id)?.ReplicaSet.Contains(node.Id) == false)
        select new Transfer(
            "keys", view.NameOf(member.PrimaryId), member.Address.ToString(), "a replica",
            percent is null ? "catching up" : "full sync",
            double.TryParse(percent, CultureInfo.InvariantCulture, out var done) ? done / 100 : null);

    /// <summary>New owners that report no progress, because they are down or have no copy under way.</summary>
    private static IEnumerable<Transfer> Ranges(ClusterView view, Topology topology) =>
        from kind in Enum.GetValues<RangeKind>()
        from joining in topology.MapOf(kind).Ranges.SelectMany(range => range.Owners)
            .Where(owner => !owner.IsServing).CountBy(owner => owner.Node)
        where !Reports(view, view.Find(NodeRecord.RespIdOf(joining.Key)), ModelView.NameOf(kind))
        select new Transfer(
            ModelCopies.NameOf(kind), null, view.NameOf(NodeRecord.RespIdOf(joining.Key)),
            Say.Some(joining.Value, "range", "ranges"), view.IsUp(joining.Key) ? "catching up" : "waiting for the node", null);
}
