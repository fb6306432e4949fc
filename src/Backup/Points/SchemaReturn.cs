using Trefoil.Backup.Models;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.Backup.Points;

/// <summary>What a merge adds to the live schema. Whatever the cluster has stays as it is. Pure.</summary>
/// <param name="Database">The target afterwards.</param>
/// <param name="IsChanged">The cluster lacks it, or some of its retention policies.</param>
/// <param name="Queries">The continuous queries to create.</param>
internal sealed record SchemaReturn(DatabaseSettings Database, bool IsChanged, List<SchemaRecord.KeepQuery> Queries)
{
    public static SchemaReturn Of(
        PointSelection selection, MergedSchema stored, MergedSchema live, PointMergeReport report)
    {
        var then = stored.Databases().Find(database => database.Name == selection.Database) ?? throw new BackupFailure(
            $"There was no database {Quoting.Name(selection.Database)} at that time. Check its name, and --until.");
        var now = live.Databases().Find(database => database.Name == selection.Target);
        var lacking = then.Policies.ExceptBy(now?.Policies.Select(policy => policy.Name) ?? [], policy => policy.Name)
            .ToList();
        var preferred = now is { Default.Length: > 0 } ? now.Default
            : lacking.Exists(policy => policy.Name == then.Default) ? then.Default
            : "";
        var queries = QueriesOf(selection, stored, live, report);
        report.Created.AddRange(now is null ? [$"database {Quoting.Name(selection.Target)}"] : []);
        report.Created.AddRange(lacking.Select(policy => $"retention policy {Quoting.Name(policy.Name)}"));
        report.Created.AddRange(queries.Select(query => $"continuous query {Quoting.Name(query.Name)}"));
        if (preferred != then.Default && then.Default.Length > 0)
        {
            report.Notes.Add($"The default retention policy is not changed back to {Quoting.Name(then.Default)}.");
        }

        return new(
            new(selection.Target, preferred, [.. now?.Policies ?? [], .. lacking]), now is null || lacking.Count > 0,
            queries);
    }

    private static List<SchemaRecord.KeepQuery> QueriesOf(
        PointSelection selection, MergedSchema stored, MergedSchema live, PointMergeReport report)
    {
        var queries = stored.Queries.Where(query => query.Database == selection.Database).ToList();
        if (selection.Measurement is not null || queries.Count == 0)
        {
            return [];
        }

        if (selection.Target != selection.Database)
        {
            report.Notes.Add("Continuous queries are left out, because they name the original database.");
            return [];
        }

        var running = live.Queries.Where(query => query.Database == selection.Target).Select(query => query.Name);
        return [.. queries.ExceptBy(running, query => query.Name)];
    }
}
