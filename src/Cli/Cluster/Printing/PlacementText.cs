using System.Text.Json;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Output;
using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Cli.Cluster.Printing;

/// <summary>The placement controller's plan and the layout that it leads to, as text and as JSON.</summary>
internal static class PlacementText
{
    public static string Plan(PlacementPreview plan)
    {
        // Slots move in batches, which would fill the screen with equal lines.
        var steps = plan.Steps.CountBy(step => step.Description)
            .Select(step => step.Value == 1 ? $"  {step.Key}\n" : $"  {step.Key} ({step.Value} times)\n");
        var rows = Shards(plan.Result).Select(shard => new[]
        {
            shard.Primary, Say.Number(shard.Slots), shard.Replicas.Length == 0 ? "-" : string.Join(' ', shard.Replicas),
        });
        return (plan.Steps.Count == 0 ? "no keys need to move\n" : $"plan for keys:\n{string.Concat(steps)}")
            + $"\nlayout afterwards:\n{TextTable.Format(["PRIMARY", "SLOTS", "REPLICAS"], [.. rows])}";
    }

    public static void Write(Utf8JsonWriter json, PlacementPreview plan)
    {
        json.Strings("steps", plan.Steps.Select(step => step.Description));
        json.Objects("shards", Shards(plan.Result), shard =>
        {
            json.WriteString("address", shard.Primary);
            json.WriteNumber("slots", shard.Slots);
            json.Strings("replicas", shard.Replicas);
        });
    }

    private static IEnumerable<(string Primary, int Slots, string[] Replicas)> Shards(Topology topology)
    {
        return topology.Shards.Where(topology.HoldsKeys).Select(shard => (
            Address(shard.Primary), topology.SlotCountOf(shard.Primary),
            shard.ReplicaSet.Where(node => node != shard.Primary && !topology.IsStandby(node))
                .Select(Address).Order(StringComparer.Ordinal).ToArray()))
            .OrderBy(shard => shard.Item1, StringComparer.Ordinal);

        string Address(NodeId node) =>
            new HostPort(topology.Find(node)!.Endpoints.Host, topology.Find(node)!.Endpoints.RespPort).ToString();
    }
}
