using System.Diagnostics;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Security;

namespace Trefoil.Cluster.Everything;

/// <summary>Sends each request to the next node of the active site, and has its answer judged.</summary>
/// <remarks>Its methods return false after a failure, which leaves the outcome of a write unknown.</remarks>
internal sealed class JudgedClient(Site site, Verdicts verdicts)
{
    private int _turn;

    public Site Site { get; set; } = site;

    public Verdicts Verdicts => verdicts;

    public Task<bool> CallAsync(string kind, string expected, params string[] command) =>
        CallAsync(kind, _ => expected, command);

    /// <summary>For a command with several right answers: <paramref name="expect"/> picks the nearest one.</summary>
    public async Task<bool> CallAsync(string kind, Func<string, string> expect, params string[] command)
    {
        var (active, sentAt) = (Site, Stopwatch.GetTimestamp());
        var nodes = active.Running.ToList();
        var node = nodes[Interlocked.Increment(ref _turn) % nodes.Count];
        var reply = await active.CallThroughAsync(node, command);
        var request = $"{string.Join(' ', command.Take(2))} at {node.Port}";
        if (reply.IsError)
        {
            verdicts.Failed(kind, sentAt, request, reply.Text!);
            return false;
        }

        var answer = reply.Items is { } items ? string.Join(' ', items.Select(item => item.Text)) : reply.Text ?? "";
        verdicts.Answered(kind, sentAt, request, expect(answer), answer);
        return true;
    }

    public async Task<bool> WriteAsync(string kind, string target, string body)
    {
        var sentAt = Stopwatch.GetTimestamp();
        var reply = await Site.SendAsync(target, body, Interlocked.Increment(ref _turn));
        if (IsFailure(reply))
        {
            verdicts.Failed(kind, sentAt, target, $"{reply}");
            return false;
        }

        verdicts.Answered(kind, sentAt, target, "204 ", $"{reply}");
        return true;
    }

    /// <summary>Reads claims or points. <paramref name="summary"/> turns the reply into the form that is expected.</summary>
    /// <remarks>An answer that is marked may lack writes. It is then right if
    /// <paramref name="isStale"/> says that missing writes explain it.</remarks>
    public async Task<bool> ReadAsync(
        string kind, string target, string expected, Func<HttpReply, string> summary, Func<string, bool> isStale)
    {
        var sentAt = Stopwatch.GetTimestamp();
        var reply = await Site.SendAsync(target, body: null, Interlocked.Increment(ref _turn));
        var isMarked = reply.Headers.ContainsKey("X-Trefoil-Warning");
        var hasError = reply.Status == 200 && reply.Body.Contains("\"error\"", StringComparison.Ordinal);
        var request = Uri.UnescapeDataString(target);
        if (IsFailure(reply) || hasError)
        {
            verdicts.Failed(kind, sentAt, request, $"{reply}");
            return false;
        }

        var answer = summary(reply);
        var mayLackWrites = reply.Status == 200 && isMarked;
        var right = mayLackWrites && isStale(answer) ? answer : expected;
        if (isMarked && answer == right)
        {
            verdicts.Failed(kind, sentAt, request, $"{reply}");
            return false;
        }

        verdicts.Answered(kind, sentAt, request, right, answer);
        return true;
    }

    public Task<ToolResult> TrefoilAsync(params string[] arguments) =>
        Tool.RunLongAsync("env", [.. Site.Environment, Tool.Trefoil, .. arguments, .. Site.Options]);

    private static bool IsFailure(HttpReply reply) => reply.Status is 0 or 429 or >= 500;
}
