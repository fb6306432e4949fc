using System.CommandLine;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;
using Trefoil.Http;

namespace Trefoil.Cli.Assert;

/// <summary>erase: its flags, and what it prints.</summary>
internal sealed class EraseVerb
{
    private readonly Option<string?> _subject =
        new("--subject") { Description = "Exactly this subject.", HelpName = "PATH" };
    private readonly Option<string?> _prefix =
        new("--prefix") { Description = "This subject and all below it.", HelpName = "PATH" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only count the claims and subjects." };

    public Symbol[] Symbols => [_subject, _prefix, _dryRun];

    public async Task<CliFailure?> RunAsync(ParseResult parsed, AssertClient client, CancellationToken cancellation)
    {
        var (subject, prefix) = (parsed.GetValue(_subject), parsed.GetValue(_prefix));
        if ((subject, prefix) is not (([_, ..], null) or (null, [_, ..])))
        {
            return CliFailure.Usage("assert erase: pass either --subject or --prefix, with a path that is not empty.");
        }

        if (client.Rule != ReadRule.Default && !parsed.GetValue(_dryRun))
        {
            return CliFailure.Usage("assert erase: --stale and --quorum apply only to --dry-run.");
        }

        var target = "/v1/admin/erase" + AssertClient.Query([("subject", subject), ("prefix", prefix)]);
        var output = parsed.InvocationConfiguration.Output;
        if (parsed.GetValue(_dryRun))
        {
            var (counts, refusal) = await client.AskAsync(target, null, cancellation);
            var text =
                $"would erase {Count(counts.Said("claims"), "claim")} of {Count(counts.Said("subjects"), "subject")}";
            if (refusal is null)
            {
                output.WriteLine(parsed.WantsJson() ? counts.GetRawText() : text);
            }

            return refusal;
        }

        var run = new EraseRun(client, parsed.InvocationConfiguration.Error);
        if (await run.RunAsync(target, cancellation) is { } failure)
        {
            return failure with { Message = $"{failure.Message} The erasure is not complete, and can be run again." };
        }

        output.WriteLine(parsed.WantsJson() ? Json(run) : string.Join('\n', Lines(run)));
        var unreached = run.Down.Count + run.Skipped.Count;
        return unreached == 0 ? null : CliFailure.Failed(
            $"the erasure is not complete: {Count($"{unreached}", "node")} may still have the content. "
            + "Start each, or remove it from the cluster and wipe its disk, and run this again.");
    }

    private static string Count(string count, string noun) =>
        count == "1" ? $"1 {noun}" : $"{Screen.Safe(count)} {noun}s";

    private static IEnumerable<string> Lines(EraseRun run)
    {
        yield return $"{Count($"{run.Redacted}", "claim")} erased; the content has left {Count($"{run.PurgedNodes}", "node")}";
        foreach (var address in run.Down)
        {
            yield return $"{Screen.Safe(address)} is down. It erases its copies when it returns; run this again then to confirm.";
        }

        foreach (var node in run.Skipped)
        {
            yield return $"{Screen.Safe(node.Said("address"))} was skipped: it has assertions off, and may have stored "
                + "some. Turn them on, and run this again.";
        }

        if (run.RangeBounds > 0)
        {
            yield return $"The cluster's map keeps an erased subject's name as the start of {Count($"{run.RangeBounds}", "range")}.";
        }
    }

    private static string Json(EraseRun run) => JsonText.Object(json =>
    {
        json.WriteNumber("erased", run.Redacted);
        json.WriteNumber("purgedNodes", run.PurgedNodes);
        json.WriteNumber("rangeBounds", run.RangeBounds);
        json.WriteStartArray("down");
        run.Down.ForEach(json.WriteStringValue);
        json.WriteEndArray();
        json.WriteStartArray("skipped");
        run.Skipped.ForEach(node => node.WriteTo(json));
        json.WriteEndArray();
    });
}
