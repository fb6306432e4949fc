using System.Text.Json;
using Trefoil.Claims;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Mcp;

/// <summary>The answers that matched in a bounded number of a query's pages, and where to go on.</summary>
internal sealed record AnswerScan(List<JsonElement> Found, string? Cursor)
{
    public const int LargestPage = 500;

    private const int MostPages = 10;

    /// <summary>A page with too many matches is asked for again, shorter, so that the cursor skips none.</summary>
    public static async Task<AnswerScan> RunAsync(
        Func<(string, string?)[], Task<JsonElement>> ask, Func<JsonElement, Task<JsonElement?>> match, int limit,
        int size, string? cursor)
    {
        List<JsonElement> found = [];
        for (var turn = 0; turn < MostPages && found.Count < limit; turn++)
        {
            var page = await ask([("limit", $"{size}"), ("cursor", cursor)]);
            var matches = await page.Each("answers").ToAsyncEnumerable()
                .Select(async (JsonElement each, CancellationToken _) => await match(each)).Index()
                .Where(each => each.Item is not null).Take(limit - found.Count + 1).ToListAsync();
            if (found.Count + matches.Count > limit)
            {
                size = matches[limit - found.Count].Index;
                continue;
            }

            found.AddRange(matches.Select(each => each.Item!.Value));
            if ((cursor = page.Text("next")) is null)
            {
                return new(found, null);
            }
        }

        return new(found, cursor);
    }
}
