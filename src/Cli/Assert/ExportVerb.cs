using System.CommandLine;
using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>export: prints all claims with their histories, the earliest first, as import reads them.</summary>
internal sealed class ExportVerb
{
    private static readonly string[] Head = ["SUBJECT", "PREDICATE", "VALUE", "CONFIDENCE", "ID"];

    private readonly Option<string?> _prefix =
        new("--prefix") { Description = "Only subjects under this path, such as drug.", HelpName = "PATH" };

    private readonly Option<bool> _claimsOnly = new("--claims-only")
    {
        Description = "Leave out times, votes and reviews, and the claims that are retracted or rejected.",
    };

    private readonly Option<bool> _retracted = new("--retracted")
    {
        Description = "Include retracted claims, also with --claims-only. Importing those makes them count again.",
    };

    public Symbol[] Symbols => [_prefix, _claimsOnly, _retracted];

    public async Task<CliFailure?> RunAsync(ParseResult parsed, AssertClient client, CancellationToken cancellation)
    {
        var (output, error) = (parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
        var (prefix, asTable, directory) = (parsed.GetValue(_prefix), parsed.WantsTable(), Path.GetTempPath());
        var content = !asTable && !parsed.GetValue(_claimsOnly) ? ExportContent.Everything
            : parsed.GetValue(_retracted) ? ExportContent.ClaimsAndRetracted
            : ExportContent.Claims;
        using var order = new ExportOrder(directory, content);
        OutputFile.KeepStdoutPrivate();
        IEnumerable<string> claims = [];
        var failure = await FeedVerbs.ReadAllAsync(
            client, prefix, record => Sort(directory, () => order.Add(record)), cancellation);
        failure ??= Sort(directory, () => claims = order.Claims());
        if (failure is not null)
        {
            return failure;
        }

        foreach (var line in asTable ? [Table(claims)] : claims)
        {
            cancellation.ThrowIfCancellationRequested();
            output.WriteLine(line);
        }

        await output.FlushAsync(cancellation);
        foreach (var line in order.Summary.Lines(content))
        {
            error.WriteLine(line);
        }

        return null;
    }

    private static CliFailure? Sort(string directory, Action step)
    {
        try
        {
            step();
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return CliFailure.Failed(
                $"assert export: cannot sort the claims in {directory}: {error.Message.TrimEnd('.')}. "
                + "Set TMPDIR to a directory with room for three times the export.");
        }
    }

    private static string Table(IEnumerable<string> claims) =>
        TextTable.Format(Head, [.. claims.Select(claim => Row(JsonElement.Parse(claim)))]).TrimEnd('\n');

    private static string[] Row(JsonElement claim) =>
    [
        Screen.Safe(claim.Said("subject")), Screen.Safe(claim.Said("predicate")), Screen.Value(claim.Member("object")),
        claim.Said("confidence"), claim.Said("id"),
    ];
}
