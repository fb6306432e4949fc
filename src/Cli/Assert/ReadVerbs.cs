using System.Text;
using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>get, query, contested and explain.</summary>
internal static class ReadVerbs
{
    public const string NotFinal = "this answer about the past is not final: its time is recent, "
        + "or it depends on votes, reviews or a model, of which only the latest are kept";

    private const int PageSize = 100;

    public static async Task<CliFailure?> GetAsync(AssertClient client, string id, bool json, TextWriter output, CancellationToken cancellation)
    {
        var (claim, failure) = await client.AskAsync($"/v1/assertions/{Uri.EscapeDataString(id)}?state=true", null, cancellation);
        if (failure is null)
        {
            await output.WriteAsync(json ? claim.GetRawText() + "\n" : AnswerText.Claim(claim));
        }

        return failure;
    }

    /// <summary>Prints a table, or with <paramref name="json"/> an answer per line.</summary>
    public static Task<CliFailure?> QueryAsync(
        AssertClient client, IReadOnlyList<(string Name, string? Value)> parameters, int limit, bool json,
        TextWriter output, CancellationToken cancellation) => PrintAsync(
            client, "/v1/query", parameters, limit, json ? null : new("no claims", AnswerText.Head, AnswerText.Rows),
            output, cancellation);

    public static Task<CliFailure?> ContestedAsync(
        AssertClient client, IReadOnlyList<(string Name, string? Value)> parameters, int limit, bool json,
        TextWriter output, CancellationToken cancellation) => PrintAsync(
            client, "/v1/contested", parameters, limit,
            json ? null : new("nothing is contested", AnswerText.ContestedHead, AnswerText.ContestedRows),
            output, cancellation);

    private static async Task<CliFailure?> PrintAsync(
        AssertClient client, string route, IReadOnlyList<(string Name, string? Value)> parameters, int limit,
        Layout? table, TextWriter output, CancellationToken cancellation)
    {
        var rows = new List<string[]>();
        var failure = await EachAsync(client, route, parameters, limit, async answer =>
        {
            if (table is null)
            {
                await output.WriteLineAsync(answer.GetRawText());
            }
            else
            {
                rows.AddRange(table.Rows(answer));
            }
        }, cancellation);
        if (failure is null && table is not null)
        {
            await output.WriteAsync(rows.Count == 0 ? table.Empty + "\n" : TextTable.Format(table.Head, rows));
        }

        return failure;
    }

    public static async Task<CliFailure?> ExplainAsync(
        AssertClient client, IReadOnlyList<(string Name, string? Value)> parameters, int limit, bool json, TextWriter output, CancellationToken cancellation)
    {
        var text = new StringBuilder();
        var failure = await EachAsync(client, "/v1/query", [.. parameters, ("explain", "true")], limit, async answer =>
        {
            if (json)
            {
                await output.WriteLineAsync(answer.GetRawText());
            }
            else
            {
                text.Append(text.Length == 0 ? "" : "\n").Append(ExplainText.Of(answer));
            }
        }, cancellation);
        if (failure is null && !json)
        {
            await output.WriteAsync(text.Length == 0 ? "no claims\n" : text.ToString());
        }

        return failure;
    }

    private static async Task<CliFailure?> EachAsync(
        AssertClient client, string route, IReadOnlyList<(string Name, string? Value)> parameters, int limit,
        Func<JsonElement, Task> take, CancellationToken cancellation)
    {
        string? cursor = null;
        do
        {
            var target = route + AssertClient.Query(
                [.. parameters, ("limit", $"{Math.Min(limit, PageSize)}"), ("cursor", cursor)]);
            var (page, failure) = await client.AskAsync(target, null, cancellation);
            if (failure is not null)
            {
                return failure;
            }

            if (page.Said("mayChange") == "true")
            {
                client.Warned?.Invoke(NotFinal);
            }

            foreach (var answer in page.Each("answers"))
            {
                await take(answer);
                limit--;
            }

            cursor = page.Said("next") is { Length: > 0 } next ? next : null;
        }
        while (cursor is not null && limit > 0);
        return null;
    }

    private sealed record Layout(string Empty, string[] Head, Func<JsonElement, IEnumerable<string[]>> Rows);
}
