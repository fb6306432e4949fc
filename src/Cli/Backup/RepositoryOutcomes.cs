using System.Text.Json;
using Trefoil.Admin.Snapshots;
using Trefoil.Backup.Repository;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Backup;

/// <summary>What list, verify, check, prune and rekey print. The JSON fields are a contract with scripts.</summary>
internal static class RepositoryOutcomes
{
    private const string StillStored = "the bucket has versioning, so all that, erased data included, stays as noncurrent "
        + "versions until a lifecycle rule with NoncurrentVersionExpiration removes it\n";

    public static BackupOutcome Of(Listing listing) => new(
        Table(listing.Backups)
        + string.Concat(listing.Clusters.Where(_ => listing.Clusters is not [{ Lineage.Follows: false, Successor: null }])
            .Select(cluster => $"cluster {cluster.Id}: {Screen.Safe(cluster.Description)}\n"))
        + string.Concat(listing.Windows.Select(window =>
            $"restorable from {UnixTime.Text(window.FromMs)} to {UnixTime.Text(window.ToMs)}"
            + (listing.Clusters.Count > 1 ? $", cluster {window.ClusterId}\n" : "\n")))
        + string.Concat(listing.Gaps.Select(gap => Screen.Safe(
            $"{(gap.IsOpen ? "open gap" : "gap")} in {gap.Model} from {UnixTime.Text(gap.FromMs)} to {UnixTime.Text(gap.ToMs)}: "
            + gap.Reason) + "\n")),
        json =>
        {
            json.Objects("backups", listing.Backups, json.Backup);
            json.Objects("clusters", listing.Clusters, cluster =>
            {
                json.WriteString("cluster_id", cluster.Id);
                json.WriteString("parent", cluster.Lineage.Parent);
                json.WriteBoolean("follows", cluster.Lineage.Follows);
                json.WriteString("replaced_by", cluster.Successor);
            });
            json.Objects("windows", listing.Windows, window => Span(json, window.ClusterId, window.FromMs, window.ToMs));
            json.Objects("gaps", listing.Gaps, gap =>
            {
                Span(json, gap.ClusterId, gap.FromMs, gap.ToMs);
                json.WriteString("model", gap.Model);
                json.WriteString("reason", gap.Reason);
                json.WriteBoolean("open", gap.IsOpen);
            });
            json.Strings("problems", listing.Problems);
        },
        FailureOf(listing.Problems));

    public static BackupOutcome OfKeyChange(string keyObject) => new(
        $"the key is changed: only the new one opens {keyObject}\n", json => json.WriteString("key_object", keyObject));

    public static BackupOutcome Of(VerifyResult result) => new(
        $"read {Say.Some(result.Backups, "backup", "backups")}, {Objects(result.Chunks, result.Segments, result.Bytes)}: "
        + (result.Problems.Count == 0 ? "all intact\n" : $"{Say.Some(result.Problems.Count, "problem", "problems")}\n"),
        json =>
        {
            json.WriteNumber("backups", result.Backups);
            Objects(json, result.Chunks, result.Segments, result.Bytes);
            json.Strings("problems", result.Problems);
        },
        FailureOf(result.Problems));

    public static BackupOutcome Of(ArchiveHealth health) => new(
        health.Lag is { } lag ? $"archived through {UnixTime.Text(health.ThroughMs)}, {RunOutcomes.Seconds(lag)} ago\n" : "",
        json =>
        {
            json.Time("archived_through", health.Lag is null ? null : health.ThroughMs);
            json.Seconds("lag_seconds", health.Lag);
            json.Strings("problems", health.Problems);
        },
        FailureOf(health.Problems));

    public static BackupOutcome Of(PruneResult result, bool isDryRun)
    {
        var (remove, keep) = isDryRun ? ("would remove", "would keep") : ("removed", "kept");
        return new(
            string.Concat(result.Removed.Select(backup => $"{remove} backup {Screen.Safe(backup.Id)}\n"))
            + $"{remove} {Objects(result.Chunks, result.Segments, result.Bytes)}; "
            + $"{keep} {Say.Some(result.Kept.Count, "backup", "backups")}\n"
            + (result.IsVersioned && result.Bytes > 0 ? StillStored : ""),
            json =>
            {
                json.WriteBoolean("dry_run", isDryRun);
                json.WriteBoolean("versioned", result.IsVersioned);
                json.Strings("kept", result.Kept.Select(backup => backup.Id));
                json.Strings("removed", result.Removed.Select(backup => backup.Id));
                Objects(json, result.Chunks, result.Segments, result.Bytes);
            });
    }

    public static void Backup(this Utf8JsonWriter json, BackupSummary backup)
    {
        json.WriteString("id", backup.Id);
        json.WriteString("cluster_name", backup.ClusterName);
        json.WriteString("cluster_id", backup.ClusterId);
        json.Time("began", backup.BeginMs);
        json.Time("ended", backup.EndMs);
        json.WriteNumber("bytes", backup.Bytes);
        json.WriteNumber("chunks", backup.Chunks);
        json.Objects("models", backup.Models, model =>
        {
            json.WriteString("name", model.Name);
            json.WriteNumber("items", model.Items);
            json.WriteNumber("bytes", model.Bytes);
        });
    }

    public static void Time(this Utf8JsonWriter json, string name, long? unixMs) =>
        json.WriteString(name, unixMs is { } ms ? UnixTime.Text(ms) : null);

    public static void Seconds(this Utf8JsonWriter json, string name, TimeSpan? duration)
    {
        if (duration is { } known)
        {
            json.WriteNumber(name, Math.Round(known.TotalSeconds, 3));
        }
        else
        {
            json.WriteNull(name);
        }
    }

    public static string Table(IEnumerable<BackupSummary> backups) => TextTable.Format(
        ["BACKUP", "CLUSTER", "ENDED", "KEYS", "ASSERTIONS", "TIMESERIES", "SIZE"],
        [
            .. backups.Select(backup => new[]
            {
                Screen.Safe(backup.Id), Screen.Safe(backup.ClusterName), UnixTime.Text(backup.EndMs), Items(backup, "keys"),
                Items(backup, "assertions"), Items(backup, "timeseries"), Say.Bytes(backup.Bytes),
            }),
        ]);

    private static string Items(BackupSummary backup, string model) =>
        backup.Models.FirstOrDefault(summary => summary.Name == model) is { } found ? Say.Number(found.Items) : "-";

    private static string Objects(long chunks, long segments, long bytes) =>
        $"{chunks} {(chunks == 1 ? "chunk" : "chunks")} and {segments} archive {(segments == 1 ? "segment" : "segments")} "
        + $"({Say.Bytes(bytes)})";

    private static void Objects(Utf8JsonWriter json, long chunks, long segments, long bytes)
    {
        json.WriteNumber("chunks", chunks);
        json.WriteNumber("segments", segments);
        json.WriteNumber("bytes", bytes);
    }

    private static void Span(Utf8JsonWriter json, string clusterId, long fromMs, long toMs)
    {
        json.WriteString("cluster_id", clusterId);
        json.Time("from", fromMs);
        json.Time("to", toMs);
    }

    public static CliFailure? FailureOf(IReadOnlyList<string> problems) =>
        problems.Count == 0 ? null
            : CliFailure.Failed(string.Join("\ntrefoil: ", problems.Select(BackupSession.SafeLines)));
}
