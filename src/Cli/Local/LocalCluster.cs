using System.Diagnostics;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Cli.Processes;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding.Copies;

namespace Trefoil.Cli.Local;

/// <summary>Starts, forms, inspects and stops the processes of one local directory.</summary>
/// <remarks>Attached nodes stop when this process ends; the others outlive it.</remarks>
internal sealed class LocalCluster(LocalDirectory directory, bool attached, TimeProvider time)
{
    public const string Host = "127.0.0.1";
    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(25);

    // An attached node's stdin closes with its Process object, which must therefore live as long as the node.
    private readonly List<Process> _attached = [];

    public static ClusterClientOptions ClientOptions { get; } =
        new() { Deadline = Timeouts.Reply, ConnectTimeout = Timeouts.Reply };

    /// <summary>The nodes' <c>requirepass</c>, for <see cref="StartAsync"/>; null if they have none.</summary>
    public string? Password { get; init; }

    public IReadOnlyList<NodeDirectory> Nodes => directory.NodeDirectories;

    public ShardPlan Plan => new(directory.Nodes, directory.Replicas);

    public static HostPort RespOf(NodeDirectory node) => new(Host, node.Ports.Resp);

    /// <summary>Starts the given nodes that are not running, and waits until each has started all its data models.</summary>
    /// <remarks>On failure or cancellation, stops the nodes that this call started.</remarks>
    public async Task<CliFailure?> StartAsync(IReadOnlyList<NodeDirectory> nodes, CancellationToken cancellation)
    {
        var started = new List<NodeDirectory>();
        var waits = new List<Task<CliFailure?>>();
        foreach (var node in nodes)
        {
            Process? process = null;
            if (node.RunningPid is null)
            {
                process = node.Start(attached);
                _attached.Add(process);
                started.Add(node);
            }

            waits.Add(AnswersAsync(node, process, cancellation));
        }

        var complete = false;
        try
        {
            var failure = (await Task.WhenAll(waits)).FirstOrDefault(f => f is not null);
            complete = failure is null;
            return failure;
        }
        finally
        {
            if (!complete)
            {
                await StopAsync(started, CancellationToken.None);
            }
        }
    }

    /// <summary>Waits until <paramref name="missing"/> returns null.</summary>
    public async Task<CliFailure?> ReadyAsync(Func<IReadOnlyList<NodeView>, string?> missing, CancellationToken cancellation)
    {
        return await Timeouts.RetryAsync(LookAsync, time, cancellation) is { } lack
            ? CliFailure.Failed($"the nodes run, but after {Timeouts.Progress.TotalSeconds:0} s {lack}. "
                + $"Their logs are in {directory.Path}/node-*/log.")
            : null;

        async Task<string?> LookAsync() =>
            await AskAllAsync(cancellation) is var all && all.Views is { } views ? missing(views) : all.Failure;
    }

    /// <summary>Queries every node. The failure names the first one that does not reply.</summary>
    public async Task<(IReadOnlyList<NodeView>? Views, string? Failure)> AskAllAsync(CancellationToken cancellation)
    {
        var answers = await Task.WhenAll(
            Nodes.Select(n => NodeView.AskAsync(RespOf(n), Timeouts.Reply, time, cancellation)));
        var silent = Array.FindIndex(answers, a => a.View is null);
        return silent < 0
            ? (answers.Select(a => a.View!).ToList(), null)
            : (null, $"node {silent + 1} ({RespOf(Nodes[silent])}) does not answer: {answers[silent].Failure}");
    }

    /// <summary>Sends SIGTERM, then SIGKILL at the deadline. Returns the nodes that needed SIGKILL.</summary>
    public async Task<IReadOnlyList<NodeDirectory>> StopAsync(IReadOnlyList<NodeDirectory> nodes, CancellationToken cancellation)
    {
        var running = nodes.Where(n => n.RunningPid is { } pid && Signals.Terminate(pid)).ToList();
        await GoneAsync(running, cancellation);
        return await KillAsync(running, cancellation);
    }

    /// <summary>Sends SIGKILL. Returns the nodes that were running.</summary>
    public async Task<IReadOnlyList<NodeDirectory>> KillAsync(IReadOnlyList<NodeDirectory> nodes, CancellationToken cancellation)
    {
        var killed = nodes.Where(n => n.RunningPid is { } pid && Signals.KillNow(pid)).ToList();
        await GoneAsync(killed, cancellation);
        return killed;
    }

    private async Task GoneAsync(IReadOnlyList<NodeDirectory> nodes, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (nodes.Any(n => n.RunningPid is not null) && time.GetElapsedTime(start) < StopDeadline)
        {
            await Task.Delay(Poll, time, cancellation);
        }
    }

    private async Task<CliFailure?> AnswersAsync(NodeDirectory node, Process? process, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            var answered = await HasStartedAsync(node, process, cancellation);

            // Checked after the PING: if the node could not bind the port, another server may have replied.
            if (process?.HasExited == true)
            {
                return new CliFailure(process.ExitCode == ExitCodes.Usage ? ExitCodes.Usage : ExitCodes.Failed,
                    $"node {node.Index} stopped while starting (exit code {process.ExitCode}). The end of {node.Log}:\n{node.LogTail()}");
            }

            if (answered)
            {
                return null;
            }

            if (time.GetElapsedTime(start) > Timeouts.Progress)
            {
                return CliFailure.Unreachable($"node {node.Index} has not finished starting on {RespOf(node)} after {Timeouts.Progress.TotalSeconds:0} s. The end of {node.Log}:\n{node.LogTail()}");
            }

            await Task.Delay(Poll, time, cancellation);
        }
    }

    private async Task<bool> HasStartedAsync(NodeDirectory node, Process? process, CancellationToken cancellation)
    {
        var (connection, _) = await ConnectAsync(RespOf(node), Timeouts.Reply, time, cancellation);
        if (connection is null)
        {
            return false;
        }

        await using (connection)
        {
            var reply = connection.SendAsync(Password is null ? new RespCommand("PING") : new("AUTH", Password), cancellation);
            var replies = Task.WhenAll(reply, connection.SendAsync(new RespCommand("TREFOIL.PEER"), cancellation));
            var timeout = Task.Delay(Timeouts.Reply, time, cancellation);
            await Task.WhenAny(replies, timeout, process?.WaitForExitAsync(cancellation) ?? timeout);

            // Keys are served before the other data models have opened their ports.
            return replies.IsCompletedSuccessfully
                && await replies is [{ Text: "PONG" or "OK" }, var fields]
                && !CopyField.Read(MemberView.PeerField(fields, CopyField.Name)).Contains(CopyProgress.Starting);
        }
    }

    /// <summary>Opens a connection that the node serves itself, even in the demo's standalone cluster.</summary>
    public static async Task<(RespConnection? Connection, string? Failure)> ConnectAsync(
        HostPort node, TimeSpan patience, TimeProvider time, CancellationToken cancellation)
    {
        var options = new ClusterClientOptions { ConnectTimeout = patience, IsLocal = true };
        var opened = await RespConnection.OpenAsync(node, options, time, unasked: null, cancellation);
        if (opened.Connection is null)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        return opened;
    }

    /// <summary>Sends one command to one node. An error reply becomes the failure.</summary>
    public async Task<CliFailure?> TellAsync(NodeDirectory node, CancellationToken cancellation, params string[] command)
    {
        await using var calls = new NodeCalls(time, ServerAccess.Plain);
        var reply = await calls.InsistAsync(RespOf(node), command, cancellation);
        return reply.IsError ? CliFailure.Failed($"node {node.Index} refused {string.Join(' ', command)}: {reply.Text}") : null;
    }
}
