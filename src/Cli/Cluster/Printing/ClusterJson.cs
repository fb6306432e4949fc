using System.Text.Json;
using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;
using Trefoil.Sharding.Routing;

namespace Trefoil.Cli.Cluster.Printing;

/// <summary>Cluster views, plans and findings for <c>-o json</c>. Fields are only ever added.</summary>
internal static class ClusterJson
{
    public static string Status(ClusterView view, IReadOnlyList<Finding> findings) => JsonText.Object(json =>
    {
        json.WriteString("state", StateOf(view));
        json.WriteString("placement", view.IsManaged ? "auto" : "manual");
        json.WriteString("mode", view.IsStandalone ? "standalone" : "cluster");
        Role(json, view.Role);
        json.WriteNumber("feature_level", view.Level);
        json.WriteNumber("slots_assigned", view.AssignedSlots);
        json.WriteNumber("topology_version", view.Best.TopologyVersion);
        json.WriteString("leader", view.Best.RaftLeader);
        json.Strings("voters", view.Best.Voters);
        MachineRow.Write(json, view);
        json.Objects("shards", view.Primaries, primary =>
        {
            json.WriteString("primary", primary.Id);
            json.WriteString("address", primary.Address.ToString());
            json.WriteString("health", primary.Health);
            json.WriteNumber("slots", primary.SlotCount);
            Keys(json, primary);
            Tags(json, view, primary);
            json.Objects("replicas", view.ReplicasOf(primary), replica =>
            {
                json.WriteString("id", replica.Id);
                json.WriteString("address", replica.Address.ToString());
                json.WriteString("health", replica.Health);
                json.WriteBoolean("caught_up", view.Counts(replica));
            });
        });
        json.Objects("models", view.Models, model =>
        {
            json.WriteString("name", model.Name);
            json.WriteNumber("ranges", model.Copies.Count);
            json.WriteNumber("copies", model.Wanted);
            json.WriteNumber("under_replicated", model.UnderReplicated);
            json.WriteNumber("unavailable", model.Unavailable);
        });
        json.Objects("missing_copies", view.Machines.SelectMany(member => member.Copies.Select(copy => (member, copy))), each =>
        {
            json.WriteString("address", each.member.Address.ToString());
            json.WriteString("model", each.copy.Model);
            json.WriteString("step", each.copy.Step);
            json.WriteNumber("done_bytes", each.copy.DoneBytes);
            json.WriteNumber("total_bytes", each.copy.TotalBytes);
            json.WriteNumber("bytes_per_second", each.copy.BytesPerSecond);
            json.WriteNumber("remaining_seconds", each.copy.Remaining?.TotalSeconds ?? -1);
            json.WriteString("obstacle", each.copy.Obstacle);
        });
        Shards(json, "read_only_shards", view.ClosedShards(ShardState.ReadOnly));
        Shards(json, "offline_shards", view.ClosedShards(ShardState.Offline));
        Migrations(json, view, view.RunningMigrations);
        Counts(json, findings);
    });

    public static string Nodes(ClusterView view) => JsonText.Object(json => json.Objects("nodes", view.Members, member =>
    {
        json.WriteString("id", member.Id);
        json.WriteString("address", member.Address.ToString());
        json.WriteString("machine", view.MachineOf(member).Id);
        json.WriteString("role", member.Role);
        json.WriteString("primary", member.PrimaryId);
        json.WriteString("health", member.Health);
        json.WriteString("failure", member.Failure ?? "");
        json.WriteNumber("slots", member.SlotCount);
        Ranges(json, member.Ranges);
        Keys(json, member);
        json.WriteString("zone", member.Zone);
        Tags(json, view, member);
        json.WriteString("version", member.Report?.Version ?? "");
        json.WriteString("commit", member.Report?.Commit ?? "");
        json.WriteNumber("max_feature_level", member.Report?.MaxLevel ?? 0);
        json.WriteNumber("topology_version", member.Report?.TopologyVersion ?? 0);
        json.WriteNumber("memory_bytes", member.Report?.MemoryBytes ?? 0);
        json.WriteBoolean("voter", view.Best.Voters.Contains(member.Id));
        json.WriteBoolean("leader", view.Best.RaftLeader == member.Id);
        json.WriteBoolean("caught_up", member.IsPrimary || view.Counts(member));
        json.WriteBoolean("spare", view.IsSpare(member));
        json.WriteBoolean("draining", view.IsDraining(member));
    }));

    public static string Slots(ClusterView view) => JsonText.Object(json =>
    {
        json.Objects("ranges", SlotRows.Of(view), row =>
        {
            json.WriteNumber("start", row.Range.Start);
            json.WriteNumber("end", row.Range.End);
            json.WriteString("node", row.Owner?.Id ?? "");
            json.WriteString("address", row.Owner?.Address.ToString() ?? "");
        });
        json.Strings("open", view.Members.SelectMany(member => member.Report?.Self.Marks ?? []));
        Migrations(json, view, view.RunningMigrations);
    });

    public static string Check(ClusterView view, IReadOnlyList<Finding> findings) => JsonText.Object(json =>
    {
        Role(json, view.Role);
        json.Objects("findings", findings, finding =>
        {
            json.WriteString("severity", Words.Of(finding.Severity));
            json.WriteString("code", finding.Code);
            json.WriteString("text", finding.Text);
            json.WriteString("remedy", finding.Remedy);
        });
        Counts(json, findings);
    });

    public static string Plan(ClusterView view, IReadOnlyList<Move> moves) => JsonText.Object(json =>
    {
        json.WriteBoolean("dry_run", true);
        json.WriteNumber("slots", moves.Sum(move => move.Count));
        json.Objects("moves", moves, move => Move(json, view, move));
    });

    public static void Move(Utf8JsonWriter json, ClusterView view, Move move)
    {
        json.WriteString("source", move.Source);
        json.WriteString("source_address", view.NameOf(move.Source));
        json.WriteString("target", move.Target);
        json.WriteString("target_address", view.NameOf(move.Target));
        json.WriteNumber("slots", move.Count);
        Ranges(json, move.Ranges);
    }

    public static string StateOf(ClusterView view) => view.Reports.All(report => report.IsClusterOk) ? "ok" : "fail";

    public static void Tags(Utf8JsonWriter json, IReadOnlyList<Setting> tags)
    {
        json.WriteStartObject("tags");
        foreach (var (key, value) in tags)
        {
            json.WriteString(key, value);
        }

        json.WriteEndObject();
    }

    /// <summary>Only nodes of a static cluster have tags.</summary>
    private static void Tags(Utf8JsonWriter json, ClusterView view, MemberView member)
    {
        if (view.File?.Nodes.FirstOrDefault(node => node.Record.RespId == member.Id) is { } node)
        {
            json.WriteString("name", node.Name);
            Tags(json, node.Tags);
        }
    }

    private static void Role(Utf8JsonWriter json, RoleStatus role)
    {
        json.WriteString("role", role.Name);
        if (role.LagSeconds is { } lag)
        {
            json.WriteNumber("lag_seconds", lag);
        }
    }

    private static void Shards(Utf8JsonWriter json, string name, List<int> shards)
    {
        json.WriteStartArray(name);
        shards.ForEach(json.WriteNumberValue);
        json.WriteEndArray();
    }

    private static void Counts(Utf8JsonWriter json, IReadOnlyList<Finding> findings)
    {
        json.WriteNumber("errors", findings.Count(finding => finding.Severity == Severity.Error));
        json.WriteNumber("warnings", findings.Count(finding => finding.Severity == Severity.Warning));
    }

    private static void Migrations(Utf8JsonWriter json, ClusterView view, IEnumerable<MigrationRow> rows) => json.Objects("migrations", rows, row =>
    {
        json.WriteString("name", row.Name);
        json.WriteString("source", row.Source);
        json.WriteString("source_address", view.NameOf(row.Source));
        json.WriteString("target", row.Target);
        json.WriteString("target_address", view.NameOf(row.Target));
        json.WriteNumber("slots", row.SlotCount);
        Ranges(json, row.Ranges);
        json.WriteString("state", row.State);
        json.WriteString("phase", row.Phase);
        json.WriteNumber("slots_copied", row.SlotsCopied);
        json.WriteNumber("bytes_sent", row.BytesSent);
        json.WriteNumber("attempt", row.Attempt);
        json.WriteString("message", row.Message);
    });

    private static void Ranges(Utf8JsonWriter json, IEnumerable<SlotRange> ranges) => json.Strings("ranges", ranges.Select(range => range.ToString()));

    private static void Keys(Utf8JsonWriter json, MemberView member)
    {
        if (member.Report is { } report)
        {
            json.WriteNumber("keys", report.Keys);
        }
        else
        {
            json.WriteNull("keys");
        }
    }
}
