using System.Text.Json;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Cluster.Printing;

/// <summary>What one node holds in all its key members. <c>Slots</c> are those of which it is the primary.</summary>
internal sealed record MachineRow(MemberView Node, int Slots, int Primaries, int Replicas, long? Keys, long? Bytes)
{
    public static string Table(ClusterView view) => TextTable.Format(
        ["NODE", "HEALTH", "ZONE", "SLOTS", "SHARE", "PRIMARIES", "REPLICAS", "KEYS", "MEMORY"],
        [
            .. Of(view).Select(row => new[]
            {
                row.Node.Address.ToString(), view.IsDraining(row.Node) ? "draining" : row.Node.Health,
                view.RecordOf(row.Node)?.Zone is { Length: > 0 } zone ? Screen.Safe(zone) : "-", Say.Number(row.Slots),
                Say.Percent(row.Slots, HashSlot.Count), Say.Number(row.Primaries), Say.Number(row.Replicas),
                row.Keys is { } keys ? Say.Number(keys) : "-", row.Bytes is { } bytes ? Say.Bytes(bytes) : "-",
            }),
        ]);

    public static void Write(Utf8JsonWriter json, ClusterView view) => json.Objects("machines", Of(view), row =>
    {
        json.WriteString("id", row.Node.Id);
        json.WriteString("address", row.Node.Address.ToString());
        json.WriteString("health", row.Node.Health);
        json.WriteNumber("slots", row.Slots);
        json.WriteNumber("primaries", row.Primaries);
        json.WriteNumber("replicas", row.Replicas);
        json.Strings("members", view.MembersOn(row.Node).Select(member => member.Id));
    });

    private static IEnumerable<MachineRow> Of(ClusterView view) =>
        from node in view.Machines
        orderby node.Address.Host.Length, node.Address.Host, node.Address.Port
        let members = view.MembersOn(node).ToList()
        select new MachineRow(
            node, members.Sum(member => member.SlotCount), members.Count(member => member.SlotCount > 0),
            members.Count(member => !member.IsPrimary && !view.IsSpare(member)),
            node.Report is null ? null : members.Sum(member => member.Report?.Keys ?? 0),
            node.Report is null ? null : members.Sum(member => member.Report?.MemoryBytes ?? 0));
}
