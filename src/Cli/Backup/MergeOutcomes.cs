using System.Text.Json;
using Trefoil.Admin.Snapshots;
using Trefoil.Backup.Keys;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;
using Trefoil.KeyValue.Engine.Backup;

namespace Trefoil.Cli.Backup;

/// <summary>What <c>backup restore --merge</c> prints. The JSON fields are a contract with scripts.</summary>
internal static class MergeOutcomes
{
    public static BackupOutcome Of(MergeResult result, bool isDryRun)
    {
        if (result.Keys is { Selected: 0 })
        {
            return BackupOutcome.Of(
                CliFailure.Failed("The selection had no keys at that time. Check --keys-db, --match and --until."));
        }

        var model = result.Keys is { } keys ? Of(keys, isDryRun) : Of(result.Points!, isDryRun);
        var source = $"backup {Screen.Safe(result.Backup.Id)}"
            + (result.UntilMs is { } until ? $" and the archive until {UnixTime.Text(until)}" : "");
        var last = isDryRun ? $"dry run of {source}: nothing was changed"
            : $"merged from {source} in {RunOutcomes.Seconds(result.Elapsed)}";
        return model with
        {
            Text = $"{model.Text}{last}\n",
            Fields = json =>
            {
                json.WriteString("backup", result.Backup.Id);
                json.Time("until", result.UntilMs);
                json.WriteBoolean("dry_run", isDryRun);
                model.Fields!(json);
                json.Seconds("seconds", result.Elapsed);
            },
        };
    }

    private static BackupOutcome Of(KeyMergeReport keys, bool isDryRun)
    {
        KeyOutcome[] named = isDryRun
            ? [KeyOutcome.Restored, KeyOutcome.Overwritten, KeyOutcome.Conflicting]
            : [KeyOutcome.Overwritten, KeyOutcome.Conflicting];
        var outcomes = Enum.GetValues<KeyOutcome>();
        var text = string.Concat(named.Select(outcome => Names(keys, outcome)))
            + TextTable.Format(
                [.. outcomes.Select(outcome => $"{outcome}".ToUpperInvariant())],
                [[.. outcomes.Select(outcome => Say.Number(keys.CountOf(outcome)))]])
            + (keys.CountOf(KeyOutcome.Conflicting) > 0
                ? "conflicting keys keep the cluster's values; --overwrite replaces them\n" : "");
        return new(text, Fields);

        void Fields(Utf8JsonWriter json)
        {
            Array.ForEach(outcomes, outcome => json.WriteNumber(NameOf(outcome), keys.CountOf(outcome)));
            Array.ForEach(named, outcome => json.Strings($"{NameOf(outcome)}_keys", keys.NamesOf(outcome)));
        }
    }

    private static string NameOf(KeyOutcome outcome) => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{outcome}");

    private static string Names(KeyMergeReport keys, KeyOutcome outcome) =>
        string.Concat(keys.NamesOf(outcome).Select(name => $"{NameOf(outcome)} {name}\n"))
        + (keys.CountOf(outcome) - KeyMergeReport.MaxNames is > 0 and var more
            ? $"{NameOf(outcome)}: {Say.Number(more)} more, which a narrower --match names\n" : "");

    private static BackupOutcome Of(PointMergeReport points, bool isDryRun)
    {
        var rows = points.Measurements.OrderBy(row => row.Key.Policy, StringComparer.Ordinal)
            .ThenBy(row => row.Key.Measurement, StringComparer.Ordinal).ToList();
        var created = points.Created.Select(what => $"{(isDryRun ? "would create" : "created")} {what}");
        var text = string.Concat(created.Concat(points.Notes).Select(line => Screen.Safe(line) + "\n"))
            + TextTable.Format(
                ["POLICY", "MEASUREMENT", "POINTS", "EXPIRED", "MISTYPED"],
                [
                    .. rows.Select(row => new[]
                    {
                        Screen.Safe(row.Key.Policy), Screen.Safe(row.Key.Measurement), Say.Number(row.Value.Merged),
                        Say.Number(row.Value.Expired), Say.Number(row.Value.Mistyped),
                    }),
                ]);
        return new(text, Fields, RepositoryOutcomes.FailureOf([.. points.Problems]));

        void Fields(Utf8JsonWriter json)
        {
            json.Strings("created", points.Created);
            json.Objects("measurements", rows, row =>
            {
                json.WriteString("policy", row.Key.Policy);
                json.WriteString("name", row.Key.Measurement);
                json.WriteNumber("points", row.Value.Merged);
                json.WriteNumber("expired", row.Value.Expired);
                json.WriteNumber("mistyped", row.Value.Mistyped);
            });
            json.Strings("notes", points.Notes);
            json.Strings("problems", points.Problems);
        }
    }
}
