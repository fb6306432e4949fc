using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Has every node redact a selection, then waits until each has purged the redactions that it had by
/// then.</summary>
internal sealed class EraseRun(AssertClient client, TextWriter progress)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(30);

    /// <summary>A node that neither answers nor is found dead for this long fails the erasure.</summary>
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(2);

    private long _reported = client.Time.GetTimestamp();
    private long? _silentSince;
    private long _counted;
    private long _redactions;

    /// <summary>The claims that the owners had at the start. Without that count, the redactions that nodes made: under
    /// load, two may redact the same claim.</summary>
    public long Redacted => _counted > 0 ? _counted : _redactions;

    public long RangeBounds { get; private set; }

    public int PurgedNodes { get; private set; }

    /// <summary>The addresses of the nodes that may still hold the content.</summary>
    public List<string> Down { get; } = [];

    /// <summary>The members that cannot erase, each with its address and the reason.</summary>
    public List<JsonElement> Skipped { get; } = [];

    public async Task<CliFailure?> RunAsync(string target, CancellationToken cancellation)
    {
        _counted = Number((await client.AskAsync(target, null, cancellation)).Answer, "claims");
        while (true)
        {
            var (step, failure) = await AskAsync(target, cancellation);
            if (failure is not null)
            {
                return failure;
            }

            _redactions += Number(step, "redacted");
            RangeBounds = Number(step, "rangeBounds");
            await ReportAsync($"about {_redactions} claims redacted so far");
            if (step.Said("more") != "true" && _silentSince is null)
            {
                Skipped.AddRange(step.Each("skipped"));
                return await AwaitPurgesAsync([.. step.Each("nodes")], cancellation);
            }
        }
    }

    private static long Number(JsonElement json, string name) =>
        long.TryParse(json.Said(name), out var number) ? number : 0;

    private static string Addresses(IEnumerable<JsonElement> nodes) =>
        Screen.Safe(string.Join(", ", nodes.Select(node => node.Said("address"))));

    private static string Trouble(JsonElement node) => Screen.Safe(node.Said("refusal") is [_, ..] refusal
        ? $"{node.Said("address")} refuses: {refusal}."
        : $"no answer from {node.Said("address")}: see `trefoil cluster check`.");

    private async Task<CliFailure?> AwaitPurgesAsync(List<JsonElement> waiting, CancellationToken cancellation)
    {
        while (true)
        {
            var (status, failure) = await AskAsync("/v1/admin/purge", cancellation);
            if (failure is not null)
            {
                return failure;
            }

            waiting.RemoveAll(then =>
                Settle(then, status.Each("nodes").FirstOrDefault(now => now.Said("node") == then.Said("node"))));
            if (waiting.Count == 0)
            {
                return null;
            }

            await ReportAsync($"waiting for {Addresses(waiting)} to rewrite the store, which needs free disk space");
            await Task.Delay(Poll, client.Time, cancellation);
        }
    }

    private async Task ReportAsync(string state)
    {
        if (client.Time.GetElapsedTime(_reported) >= ReportInterval)
        {
            await progress.WriteLineAsync(state);
            _reported = client.Time.GetTimestamp();
        }
    }

    /// <summary>Counts a node as purged or as down; false if it is neither yet.</summary>
    private bool Settle(JsonElement then, JsonElement now)
    {
        if (then.Said("state") == "down" || now.Said("state") is "down" or "")
        {
            Down.Add(then.Said("address"));
            return true;
        }

        // A node whose store was wiped meanwhile has fewer redactions.
        var wanted = Math.Min(Number(then, "redactions"), Number(now, "redactions"));
        var isPurged = now.Said("state") == "up" && Number(now, "purged") >= wanted;
        PurgedNodes += isPurged ? 1 : 0;
        return isPurged;
    }

    /// <summary>Pauses after an answer in which a node was silent.</summary>
    private async Task<(JsonElement Answer, CliFailure? Failure)> AskAsync(string target, CancellationToken cancellation)
    {
        var (answer, failure) = await client.AskAsync(target, [], cancellation);
        if (failure is not null || !answer.Each("nodes").Any())
        {
            return (answer, failure ?? client.Strange("without a list of nodes"));
        }

        var silent = answer.Each("nodes").Where(node => node.Said("state") == "silent").ToList();
        _silentSince = silent.Count == 0 ? null : _silentSince ?? client.Time.GetTimestamp();
        if (_silentSince is not { } since)
        {
            return (answer, null);
        }

        var trouble = string.Join(' ', silent.Select(Trouble));
        await ReportAsync(trouble);
        await Task.Delay(Poll, client.Time, cancellation);
        return client.Time.GetElapsedTime(since) < LongestSilence
            ? (answer, null)
            : (answer, CliFailure.Failed(trouble));
    }
}
