using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Cluster.Sessions;

/// <summary>The context of one run of a verb: connections, output format and the user's options.</summary>
/// <remarks><c>Seed</c> is any node of the cluster, and <c>Output</c> is stdout. <c>IsJson</c> prints one JSON object
/// instead of text, <c>DryRun</c> only prints what would be done, and <c>Yes</c> skips confirmation. <c>Terminal</c>
/// determines whether the user can be prompted.</remarks>
internal sealed record ClusterSession(NodeCalls Calls, HostPort Seed, TextWriter Output, bool IsJson, bool DryRun, bool Yes, Terminal Terminal)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    // Committed changes reach every node within tens of milliseconds. A node that takes longer than this is cut off.
    private static readonly TimeSpan SettleWithin = TimeSpan.FromSeconds(3);

    public Task<(ClusterView? View, CliFailure? Failure)> LookAsync(CancellationToken cancellation) => ClusterLook.AtAsync(Calls, Seed, cancellation);

    /// <summary>Gets a view on which the nodes agree, or the last view on timeout.</summary>
    public Task<(ClusterView? View, CliFailure? Failure)> LookSettledAsync(CancellationToken cancellation) =>
        SettleAsync(() => LookAsync(cancellation), cancellation);

    /// <summary>Gets a settled view that also covers claims and points.</summary>
    public Task<(ClusterView? View, CliFailure? Failure)> LookWholeAsync(CancellationToken cancellation) => SettleAsync(
        async () => await LookAsync(cancellation) is var look && look.View is { } view
            ? await ModelLook.CompleteAsync(Calls, view, cancellation)
            : look,
        cancellation);

    /// <summary>Polls until <paramref name="missing"/> reports nothing.</summary>
    public async Task<(ClusterView? View, CliFailure? Failure)> UntilAsync(
        string what, TimeSpan patience, Func<ClusterView, string?> missing, CancellationToken cancellation)
    {
        var start = Calls.Time.GetTimestamp();
        while (true)
        {
            var (view, failure) = await LookAsync(cancellation);
            var lack = view is null ? failure!.Message : missing(view);
            if (lack is null)
            {
                return (view, null);
            }

            if (Calls.Time.GetElapsedTime(start) > patience)
            {
                return (null, CliFailure.Failed($"timed out after {patience.TotalSeconds:0} s waiting for {what}: {lack.TrimEnd('.')}. Run `trefoil cluster check`."));
            }

            await PauseAsync(cancellation);
        }
    }

    public Task PauseAsync(CancellationToken cancellation) => Task.Delay(Poll, Calls.Time, cancellation);

    /// <summary>Prints a line in text mode only. JSON mode prints a single object at the end.</summary>
    public Task SayAsync(string line) => IsJson ? Task.CompletedTask : Output.WriteLineAsync(line);

    /// <summary>Asks for <paramref name="word"/> to be typed before something that cannot be undone.</summary>
    public async Task<CliFailure?> ConfirmAsync(string danger, string word) =>
        Yes ? null : await Terminal.ConfirmAsync(IsJson ? null : Output, danger, word);

    /// <summary>Sends an idempotent change and returns its failure, if any.</summary>
    public async Task<CliFailure?> TellAsync(HostPort node, CancellationToken cancellation, params string[] command) =>
        NodeCalls.FailureOf(await Calls.InsistAsync(node, command, cancellation), node, command.Take(3));

    private async Task<(ClusterView? View, CliFailure? Failure)> SettleAsync(
        Func<Task<(ClusterView? View, CliFailure? Failure)>> look, CancellationToken cancellation)
    {
        var start = Calls.Time.GetTimestamp();
        while (true)
        {
            var (view, failure) = await look();
            if (view is null || !(Check.IsUnsettled(view) || Check.IsOpeningPorts(view))
                || Calls.Time.GetElapsedTime(start) > SettleWithin)
            {
                return (view, failure);
            }

            await PauseAsync(cancellation);
        }
    }
}
