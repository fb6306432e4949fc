using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Connections;

/// <summary>Gets the member list from one node, queries all members, and builds a cluster view.</summary>
internal static class ClusterLook
{
    /// <summary>Gets a view. Fails only if <paramref name="seed"/> itself does not reply.</summary>
    public static async Task<(ClusterView? View, CliFailure? Failure)> AtAsync(NodeCalls calls, HostPort seed, CancellationToken cancellation)
    {
        var (first, failure) = await AskAsync(calls, seed, Timeouts.Reply, cancellation);
        if (first is null)
        {
            return (null, failure!.ExitCode == ExitCodes.Unreachable
                ? failure with { Message = $"{failure.Message} Try another node with --node host:port." }
                : failure);
        }

        var reports = new List<NodeReport> { first };
        var failures = new Dictionary<string, string>(StringComparer.Ordinal);
        var others = first.Nodes.Where(line => !line.IsMyself).ToList();
        var patience = calls.LookPatience;
        var glance = Timeouts.Glance < patience ? Timeouts.Glance : patience;
        var answers = await Task.WhenAll(others.Select(line =>
            AskAsync(calls, line.Address, line.IsDead ? glance : patience, cancellation)));
        foreach (var (line, answer) in others.Zip(answers))
        {
            if (answer.Report is { } report && report.Id == line.Id)
            {
                reports.Add(report);
            }
            else
            {
                failures[line.Id] = answer.Report is null ? answer.Failure!.Message : $"{MemberView.OtherNode} {line.Address}: {answer.Report.Id}.";
            }
        }

        return (ClusterView.From(reports, failures), null);
    }

    public static Task<(NodeReport? Report, CliFailure? Failure)> AskAsync(
        NodeCalls calls, HostPort node, CancellationToken cancellation) =>
        AskAsync(calls, node, calls.LookPatience, cancellation);

    private static async Task<(NodeReport? Report, CliFailure? Failure)> AskAsync(
        NodeCalls calls, HostPort node, TimeSpan patience, CancellationToken cancellation)
    {
        var replies = await Task.WhenAll(
            NodeReport.Questions.Select(question => calls.LookAsync(node, patience, question, cancellation)));
        if (Array.FindIndex(replies[..^1], reply => reply.IsError) is >= 0 and var at)
        {
            return (null, NodeCalls.FailureOf(replies[at], node, NodeReport.Questions[at]));
        }

        var (report, problem) = NodeReport.Read(node, replies);
        return report is null ? (null, CliFailure.Failed($"{node} is not a cluster node: {problem}.")) : (report, null);
    }
}
