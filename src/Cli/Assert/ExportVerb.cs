using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>export: prints all claims as submitted, in the order of their ingestion, as import reads them.</summary>
internal static class ExportVerb
{
    private static readonly string[] Head = ["SUBJECT", "PREDICATE", "VALUE", "CONFIDENCE", "ID"];

    public static async Task<CliFailure?> RunAsync(
        AssertClient client, string? prefix, bool withRetracted, bool asTable, TextWriter output, TextWriter error,
        CancellationToken cancellation)
    {
        var directory = Path.GetTempPath();
        using var order = new ExportOrder(directory, withRetracted);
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
            await output.WriteLineAsync(line);
        }

        await output.FlushAsync(cancellation);
        foreach (var line in (asTable ? [] : order.Summary.Differences()).Prepend($"{order.Summary}"))
        {
            await error.WriteLineAsync(line);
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
