using Trefoil.Admin.Snapshots;
using Trefoil.Sharding.Planning;

namespace Trefoil.Admin.Checks;

/// <summary>Findings about running migrations and those last reported as failed. Pure.</summary>
internal static class MigrationChecks
{
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        var all = view.Migrations ?? [];
        foreach (var row in all.Where(row => row.IsRunning))
        {
            yield return new Finding(
                FindingKind.MigrationRuns,
                $"{Describe(view, row)} is running{(row.Phase.Length > 0 ? $" ({row.Phase}, {row.SlotsCopied} copied{(row.Attempt > 1 ? $", attempt {row.Attempt}{(row.Message.Length > 0 ? $": {row.Message}" : "")}" : "")})" : "")}.",
                "Follow it with `trefoil cluster status`, or stop it with `trefoil cluster reshard --cancel`.");
        }

        foreach (var row in all.Where(row => row.State == "failed" && !IsPast(view, all, row)))
        {
            yield return new Finding(
                FindingKind.MigrationFailed, $"{Describe(view, row)} failed: {row.Message.TrimEnd('.')}.",
                "Nothing was lost: the source has kept its slots. Fix the cause and retry.");
        }
    }

    /// <summary>Whether a failure is obsolete: its target left, or a later migration has its target or slots.</summary>
    private static bool IsPast(ClusterView view, IReadOnlyList<MigrationRow> all, MigrationRow failed) =>
        view.Find(failed.Target) is null
        || all.Any(later => later.Created >= failed.Created && later != failed && (later.IsRunning || later.Succeeded)
            && (later.Target == failed.Target || SlotRanges.Common(later.Ranges, failed.Ranges).Count > 0));

    private static string Describe(ClusterView view, MigrationRow row) =>
        $"The migration of {Say.Slots(row.SlotCount)} ({SlotRanges.Show(row.Ranges, Check.MostRanges)}) from {view.NameOf(row.Source)} to {view.NameOf(row.Target)}";
}
