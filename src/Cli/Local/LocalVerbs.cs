using System.Globalization;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Local;

/// <summary>The <c>trefoil local</c> verbs for an existing cluster: status, down, kill, restart.</summary>
internal static class LocalVerbs
{
    private static readonly string[] Head = ["NODE", "PID", "STATE", "RESP", "SLOTS", "KEYS", "NODES", "RAFT", "TOPOLOGY", "ID"];

    public static async Task<CliFailure?> StatusAsync(
        LocalCluster cluster, bool json, TextWriter output, TimeProvider time, CancellationToken cancellation)
    {
        var answers = await Task.WhenAll(
            cluster.Nodes.Select(n => NodeView.AskAsync(LocalCluster.RespOf(n), Timeouts.Reply, time, cancellation)));
        var rows = cluster.Nodes.Zip(answers, (n, a) => Row(n, a.View));
        output.Write(json ? Json(rows) + "\n" : TextTable.Format(Head, [.. rows]));
        var silent = Array.FindIndex(answers, a => a.View is null);
        return silent < 0 ? null : CliFailure.Unreachable($"node {silent + 1} does not answer: {answers[silent].Failure}");
    }

    public static async Task<CliFailure?> DownAsync(LocalCluster cluster, TextWriter output, CancellationToken cancellation)
    {
        foreach (var node in await cluster.StopAsync(cluster.Nodes, cancellation))
        {
            output.WriteLine($"node {node.Index} did not stop in time and was killed");
        }

        var left = cluster.Nodes.FirstOrDefault(n => n.RunningPid is not null);
        if (left is not null)
        {
            return CliFailure.Failed($"node {left.Index} (pid {left.RunningPid}) could not be stopped.");
        }

        output.WriteLine("all nodes are down");
        return null;
    }

    public static async Task<CliFailure?> KillAsync(LocalCluster cluster, int index, TextWriter output, CancellationToken cancellation)
    {
        if (Find(cluster, index) is not { } node)
        {
            return NoSuchNode(cluster, index);
        }

        var killed = await cluster.KillAsync([node], cancellation);
        output.WriteLine(killed.Count > 0 ? $"node {index} was killed" : $"node {index} was not running");
        return null;
    }

    public static async Task<CliFailure?> RestartAsync(LocalCluster cluster, int index, TextWriter output, CancellationToken cancellation)
    {
        if (Find(cluster, index) is not { } node)
        {
            return NoSuchNode(cluster, index);
        }

        await cluster.StopAsync([node], cancellation);
        if (await cluster.StartAsync([node], cancellation) is { } failure)
        {
            return failure;
        }

        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"node {index}: {LocalCluster.RespOf(node)}, pid {node.RunningPid}"));
        return null;
    }

    private static NodeDirectory? Find(LocalCluster cluster, int index) => cluster.Nodes.FirstOrDefault(n => n.Index == index);

    private static CliFailure NoSuchNode(LocalCluster cluster, int index) =>
        CliFailure.Usage($"there is no node {index}; this cluster has nodes 1 to {cluster.Nodes.Count}.");

    /// <summary>The table as JSON. Numeric cells become numbers, and dashes become null.</summary>
    private static string Json(IEnumerable<string[]> rows) => JsonText.Object(json => json.Objects("nodes", rows, row =>
    {
        foreach (var (name, cell) in Head.Select(name => name.ToLowerInvariant()).Zip(row))
        {
            if (name != "id" && long.TryParse(cell, CultureInfo.InvariantCulture, out var number))
            {
                json.WriteNumber(name, number);
            }
            else
            {
                json.WriteString(name, cell is "-" or "?" ? null : cell);
            }
        }
    }));

    private static string[] Row(NodeDirectory node, NodeView? view)
    {
        var pid = node.RunningPid;
        var state = (pid, view) switch { (null, _) => "down", (_, null) => "silent", _ => view!.StateOk ? "ok" : "fail" };
        return
        [
            Text(node.Index), pid is { } p ? Text(p) : "-", state, LocalCluster.RespOf(node).ToString(),
            view is null ? "-" : Text(view.OwnSlots), view is null ? "-" : view.Keys.ToString(CultureInfo.InvariantCulture),
            view is null ? "-" : Text(view.KnownNodes), view?.RaftRole ?? "-", view?.TopologyVersion ?? "-", view?.Id ?? "-",
        ];
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
