using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>The read-only verbs: status, nodes, slots and check.</summary>
internal static class LookVerbs
{
    public static Task<CliFailure?> StatusAsync(ClusterSession session, CancellationToken cancellation) => ShowAsync(session, view =>
    {
        var findings = Check.Of(view);
        return session.IsJson ? ClusterJson.Status(view, findings) : ClusterText.Status(view, findings);
    }, cancellation);

    public static Task<CliFailure?> NodesAsync(ClusterSession session, CancellationToken cancellation) =>
        ShowAsync(session, view => session.IsJson ? ClusterJson.Nodes(view) : ClusterText.Nodes(view), cancellation);

    public static Task<CliFailure?> SlotsAsync(ClusterSession session, CancellationToken cancellation) =>
        ShowAsync(session, view => session.IsJson ? ClusterJson.Slots(view) : ClusterText.Slots(view), cancellation);

    /// <summary>Fails if there is an error among the findings; warnings alone are success.</summary>
    /// <remarks>If it <paramref name="waits"/>, it first waits until there is no error and every copy exists.</remarks>
    public static async Task<CliFailure?> CheckAsync(ClusterSession session, bool waits, CancellationToken cancellation)
    {
        if (waits && await Watch.UntilJoinedAsync(session, cancellation) is { } unreached)
        {
            return unreached;
        }

        ClusterView? view;
        do
        {
            if (waits && await Watch.UntilAsync(session, MissingCopy, cancellation) is { } unfinished)
            {
                return unfinished;
            }

            session.Calls.Hurry();
            (view, var failure) = await session.LookWholeAsync(cancellation);
            if (view is null)
            {
                return failure;
            }
        }
        while (waits && MissingCopy(view) is not null); // A node may have been given a copy to fetch in between.

        var findings = Check.Of(view);
        var report = session.IsJson ? ClusterJson.Check(view, findings) : ClusterText.Check(view, findings);
        session.Output.WriteLine(report.TrimEnd('\n'));
        var errors = findings.Count(finding => finding.Severity == Severity.Error);
        return errors == 0 ? null : CliFailure.Failed($"the check found {Say.Some(errors, "error", "errors")}.");
    }

    /// <summary>A node's own report comes first, since it has the progress.</summary>
    private static string? MissingCopy(ClusterView view) => Check.Of(view).Where(CopyChecks.MeansMissingCopy)
        .MinBy(finding => CopyChecks.HasProgress(finding) ? 0 : 1)?.Text.TrimEnd('.');

    private static async Task<CliFailure?> ShowAsync(ClusterSession session, Func<ClusterView, string> show, CancellationToken cancellation)
    {
        session.Calls.Hurry();
        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view is null)
        {
            return failure;
        }

        if (view.Topology is null)
        {
            view = view with { File = await ModelLook.FileAsync(session.Calls, view.Best.Asked, cancellation) };
        }

        session.Output.WriteLine(show(view).TrimEnd('\n'));
        return null;
    }
}
