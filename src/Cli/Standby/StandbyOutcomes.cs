using Trefoil.Backup.Repository;
using Trefoil.Backup.Standby;
using Trefoil.Cli.Backup;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;
using Trefoil.Sharding;

namespace Trefoil.Cli.Standby;

/// <summary>What the standby verbs print. The JSON fields are a contract with scripts.</summary>
internal static class StandbyOutcomes
{
    public static BackupOutcome OfStop(ClusterRole role) => new(
        role.Applied.AllMs == 0 ? "stopped\n" : $"stopped: applied through {UnixTime.Text(role.Applied.AllMs)}\n",
        json =>
        {
            json.WriteString("role", role.Name);
            json.Time("applied_through", role.Applied.AllMs == 0 ? null : role.Applied.AllMs);
        });

    /// <summary><paramref name="before"/> is the role that the cluster had.</summary>
    public static BackupOutcome OfPromotion(ClusterRole before, IReadOnlyList<string> warnings)
    {
        var (keysMs, claimsMs, pointsMs, settingsMs) = before.Applied;
        (string Name, long Ms)[] all =
            [("keys", keysMs), ("assertions", claimsMs), ("timeseries", pointsMs), ("users", settingsMs)];
        var models = Array.FindAll(all, model => model.Ms > 0);
        var text = before.Kind switch
        {
            RoleKind.Active => "the cluster is already active\n",
            RoleKind.Sealed => "the cluster is active again, with all that it had when it was sealed\n",
            _ => TextTable.Format(["MODEL", "COMPLETE THROUGH"], [.. models.Select(model => new[] { model.Name, UnixTime.Text(model.Ms) })])
                + $"the cluster is active: writes to its source after {UnixTime.Text(before.Applied.AllMs)} may be lost\n"
                + "keep clients away from the source; it can only return as a new, empty standby\n",
        };
        return new(
            string.Concat(warnings.Select(warning => $"warning: {Screen.Safe(warning)}\n")) + text,
            json =>
            {
                json.WriteString("was", before.Name);
                json.Time("recovery_point", models.Length == 0 ? null : before.Applied.AllMs);
                json.Objects("models", models, model =>
                {
                    json.WriteString("name", model.Name);
                    json.Time("through", model.Ms);
                });
                json.Strings("warnings", warnings);
            });
    }

    public static BackupOutcome Of(SwitchoverResult result, string repository) => new(
        $"the cluster {result.Active} is active, and nothing was lost"
        + (result.Pause is { } pause ? $"; writes paused for {RunOutcomes.Seconds(pause)}\n" : "\n")
        + $"its archiver must write to {Screen.Safe(repository)}, and the other cluster's follower read from there\n",
        json =>
        {
            json.WriteString("active", result.Active.ToString());
            json.Seconds("pause_seconds", result.Pause);
        });
}
