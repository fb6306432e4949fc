using System.Globalization;
using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node.Overview;

/// <summary>The data transfers in progress between nodes. Pure.</summary>
internal static class Transfers
{
    public static IReadOnlyList<Transfer> Of(ClusterView view, Topology topology) =>
        [.. Slots(view), .. Replicas(view, topology), .. Ranges(view, topology)];

    private static IEnumerable<Transfer> Slots(ClusterView view) => view.RunningMigrations.Select(row => new Transfer(
        "keys", view.NameOf(row.Source), view.NameOf(row.Target), Say.Slots(row.SlotCount),
        (row.Phase.Length > 0 ? row.Phase : row.State).Replace('-', ' '),
        row.IsExport ? Math.Min(1, (double)row.SlotsCopied / Math.Max(1, row.SlotCount)) : null));

    private static IEnumerable<Transfer> Replicas(ClusterView view, Topology topology) =>
        from member in view.Members
        where member is { IsPrimary: false, Report: not null } && !view.IsSpare(member)
        let node = topology.FindByRespId(member.Id)
        let percent = member.Report!.Info.GetValueOrDefault("master_sync_perc")
        where percent is not null || (node is not null && topology.ShardOf(node.Id)?.ReplicaSet.Contains(node.Id) == false)
        select new Transfer(
            "keys", view.NameOf(member.PrimaryId), member.Address.ToString(), "a replica",
            percent is null ? "catching up" : "full sync",
            double.TryParse(percent, CultureInfo.InvariantCulture, out var done) ? done / 100 : null);

    /// <summary>A new owner fetches from all the others, and does not know how much is left.</summary>
    private static IEnumerable<Transfer> Ranges(ClusterView view, Topology topology) =>
        from kind in Enum.GetValues<RangeKind>()
        from joining in topology.MapOf(kind).Ranges.SelectMany(range => range.Owners)
            .Where(owner => !owner.IsServing).CountBy(owner => owner.Node)
        select new Transfer(
            ModelCopies.NameOf(kind), null, view.NameOf(NodeRecord.RespIdOf(joining.Key)),
            Say.Some(joining.Value, "range", "ranges"), view.IsUp(joining.Key) ? "catching up" : "waiting for the node", null);
}
