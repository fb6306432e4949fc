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
            output.Write(json ? claim.GetRawText() + "\n" : AnswerText.Claim(claim));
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
        CliFailure? unresolved = null;
        var failure = await EachAsync(client, route, parameters, limit, async answer =>
        {
            unresolved ??= Unresolved(answer);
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
            output.Write(rows.Count == 0 ? table.Empty + "\n" : TextTable.Format(table.Head, rows));
        }

        return failure ?? unresolved;
    }

    public static async Task<CliFailure?> ExplainAsync(
        AssertClient client, IReadOnlyList<(string Name, string? Value)> parameters, int limit, bool json, TextWriter output, CancellationToken cancellation)
    {
        var text = new StringBuilder();
        CliFailure? unresolved = null;
        var failure = await EachAsync(client, "/v1/query", [.. parameters, ("explain", "true")], limit, async answer =>
        {
            unresolved ??= Unresolved(answer);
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
            output.Write(text.Length == 0 ? "no claims\n" : text.ToString());
        }

        return failure ?? unresolved;
    }

    /// <summary>The failure for a question without an answer. A contested one that has its conflict is answered.</summary>
    private static CliFailure? Unresolved(JsonElement answer)
    {
        var key = Screen.Safe($"{answer.Said("subject")} {answer.Said("predicate")}");
        if (answer.Said("noModel") == "true")
        {
            return CliFailure.Failed($"no model applies to {key}. Run `trefoil assert learn` with a prefix of it.");
        }

        return answer.Said("tooManyClaims") == "true" && answer.Said("conflict").Length == 0
            ? CliFailure.Failed($"{key} has too many claims. Use the lens recency, or raise max_claims_per_answer.")
            : null;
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
