using System.CommandLine;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Standby;
using Trefoil.Cli.Backup;
using Trefoil.Cli.Output;
using Trefoil.Sharding;

namespace Trefoil.Cli.Standby;

/// <summary><c>standby promote</c>: says what may be lost, asks, and promotes.</summary>
internal sealed class PromoteVerb(ParseResult parsed, bool isConfirmed, bool acceptsLoss, Terminal terminal)
{
    public const string WithoutRepository = "Without --from, the standby is promoted with what it has applied.";

    public async Task<BackupOutcome> RunAsync(
        BackupRepository? repository, BackupCluster cluster, CancellationToken cancellation)
    {
        var run = new PromoteRun(repository, cluster.Link, cluster.Clock) { AcceptsLoss = acceptsLoss };
        var role = await CatchUpAsync(run, cancellation);
        if (!role.IsActive && !isConfirmed)
        {
            var output = parsed.WantsJson() ? null : parsed.InvocationConfiguration.Output;
            var danger = Screen.Safe(
                string.Join(' ', run.Warnings.Append(DangerOf(role, isNoted: repository is not null))));
            if (await terminal.ConfirmAsync(output, danger, "promote") is { } refused)
            {
                return BackupOutcome.Of(refused);
            }

            role = await CatchUpAsync(run, cancellation);
        }

        await (role.IsActive ? Task.CompletedTask : run.PromoteAsync(role, cancellation));
        return StandbyOutcomes.OfPromotion(role, run.Warnings);
    }

    private static string DangerOf(ClusterRole role, bool isNoted) => role.Kind == RoleKind.Standby
        ? $"Writes to the source after {UnixTime.Text(role.Applied.AllMs)} may be lost, and the source can only return empty. "
            + (isNoted ? "If it still runs, its archiver seals it." : "If it still runs, nothing stops its writes.")
        : $"This cluster was sealed for {role.Peer}. If that one is active or becomes so, both take writes and diverge.";

    private static async Task<ClusterRole> CatchUpAsync(PromoteRun run, CancellationToken cancellation)
    {
        try
        {
            return await run.CatchUpAsync(cancellation);
        }
        catch (BackupFailure failure) when (failure.IsMisconfigured || Faults.IsOutage(failure))
        {
            throw new BackupFailure($"{failure.Message} {WithoutRepository}", failure.InnerException)
            {
                IsMisconfigured = failure.IsMisconfigured,
            };
        }
    }
}
