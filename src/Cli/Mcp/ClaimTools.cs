using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Trefoil.Assertions.Lenses;
using Trefoil.Claims;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Mcp;

/// <summary>The tools of <c>trefoil mcp</c>. They have the rights of the client's login.</summary>
internal sealed class ClaimTools(ClaimClient client)
{
    /// <summary>A longer result is made again with half as many items.</summary>
    private const int MaxChars = 30_000;

    private const int DefaultLimit = 20;

    /// <summary>A search by text reads at most this many pages of this size per call.</summary>
    private const int SearchPages = 10, SearchPage = 500;

    private static readonly ToolParameter
        Subject = new("subject", "A path of segments, such as drug/aspirin.") { IsRequired = true },
        Predicate = new("predicate", "A property of the subject, such as treats."),
        Prefix = new("prefix", "Only this subject and those below it, by whole segments. Default: all."),
        Id = new("id", "A claim's id: 64 hex digits, from ask, explain or record_claim.") { IsRequired = true },
        Limit = new("limit", $"The most results. Default: {DefaultLimit}.") { Type = "integer", Range = (1, 100) },
        Cursor = new("cursor", "The next_cursor of a call with the same other arguments, for more results."),
        Lens = new("lens", "Who wins. skeptic (default): the value with most confidence, and all its rivals. "
            + "consensus: most agents. authority: the best source. recency: the latest. vote: most votes. "
            + "reliability: by how accurate each agent has been. mean, median: for numbers.")
        {
            Choices = [.. LensKinds.Names.Where(name => name != "all")],
        };

    public IReadOnlyList<ClaimTool> All =>
    [
        new("search_subjects", ToolEffect.Reads,
            "Find subjects and their predicates. Use it before record_claim, so that one thing keeps one name.",
            [Prefix, new("contains", "Only subjects that contain this text, in any case."), Limit, Cursor],
            SearchAsync),
        new("ask", ToolEffect.Reads,
            "What is believed about a subject: for each predicate the winning claim, and a conflict from 0 to 1.",
            [Subject, Predicate, Lens, Limit, Cursor],
            (given, ended) => PageAsync("/v1/query", given, [("lens", given.Text("lens") ?? "skeptic")], ended)),
        new("explain", ToolEffect.Reads,
            "Why a claim wins: the rule that decided, the competing claims with their sources, and those left out.",
            [Subject, Predicate with { IsRequired = true }, Lens], ExplainAsync),
        new("list_contested", ToolEffect.Reads,
            "The subjects and predicates that sources disagree about, the most conflicting first.",
            [Prefix, Predicate, Limit, Cursor], (given, ended) => PageAsync("/v1/contested", given, [], ended)),
        new("record_claim", ToolEffect.Adds,
            "Store a statement with its source, signed as you. It replaces nothing: contradicting claims are all kept.",
            [
                Subject, Predicate with { IsRequired = true },
                new("value", "What the source states. Spell equal values alike.") { Type = null, IsRequired = true },
                new("type", "Default: Text, Number or Boolean, as the value is. A Reference is another subject.")
                {
                    Choices = ClaimCodec.Types,
                },
                new("confidence", "How sure the statement is.") { Type = "number", Range = (0, 1), IsRequired = true },
                new("source", "Where you found it: a URL, or a short citation.") { IsRequired = true },
                new("source_class", "The kind of source, from best to worst.") { Choices = ClaimCodec.Classes },
            ], RecordAsync),
        new("vote", ToolEffect.Adds, "Support or oppose a claim. Your last vote on it counts.",
            [Id, new("value", "From -1 (wrong) to 1 (right).") { Type = "number", Range = (-1, 1), IsRequired = true }],
            (given, ended) => ActAsync(Act.Vote(given.Said("id"), given.Member("value").GetDouble()), ended)),
        new("retract", ToolEffect.Destroys, "Withdraw one of your own claims. This cannot be undone.", [Id],
            (given, ended) => ActAsync(Act.Retraction(given.Said("id")), ended)),
    ];

    private static ClaimValue ValueOf(JsonElement value, string? type) => (type, value.ValueKind) switch
    {
        (null or "Text", JsonValueKind.String) => value.GetString()!,
        ("Reference", JsonValueKind.String) => ClaimValue.Reference(value.GetString()!),
        (null or "Number", JsonValueKind.Number) => value.GetDouble(),
        ("Integer", _) when long.TryParse(value.ToString(), NumberStyles.AllowLeadingSign, null, out var whole) =>
            whole,
        (null or "Boolean", JsonValueKind.True or JsonValueKind.False) => value.GetBoolean(),
        _ => throw new ArgumentException($"the value is no {type}; pass a value of that type, or leave out type"),
    };

    private static int LimitOf(JsonElement given) => (int)(given.Find("limit")?.GetDouble() ?? DefaultLimit);

    private static async Task<JsonObject> BoundedAsync(int limit, Func<int, Task<JsonObject>> make)
    {
        var result = await make(limit);
        return limit > 1 && ClaimTool.TextOf(result).Length > MaxChars ? await BoundedAsync(limit / 2, make) : result;
    }

    private Task<JsonElement> GetAsync(
        string route, JsonElement given, IEnumerable<(string, string?)> more, CancellationToken ended)
    {
        var query =
            NodeLink.Query([("subject", given.Text("subject")), ("predicate", given.Text("predicate")), .. more]);
        return client.CallAsync(route + query, null, ended);
    }

    private Task<JsonObject> PageAsync(
        string route, JsonElement given, (string, string?)[] more, CancellationToken ended) =>
        BoundedAsync(LimitOf(given), async limit =>
        {
            var page = await GetAsync(
                route, given,
                [.. more, ("prefix", given.Text("prefix")), ("limit", $"{limit}"), ("cursor", given.Text("cursor"))],
                ended);
            return new()
            {
                ["answers"] = new JsonArray([.. page.Each("answers").Select(ResultJson.Answer)]),
                ["next_cursor"] = page.Text("next"),
            };
        });

    private async Task<JsonObject> ExplainAsync(JsonElement given, CancellationToken ended)
    {
        var page =
            await GetAsync("/v1/query", given, [("lens", given.Text("lens") ?? "skeptic"), ("explain", "true")], ended);
        if (page.Each("answers").FirstOrDefault() is not { ValueKind: JsonValueKind.Object } answer)
        {
            throw new ArgumentException(
                "there is no claim with this subject and predicate; find them with search_subjects");
        }

        var all = await GetAsync("/v1/query", given, [("lens", "all")], ended);
        var claims = all.Each("answers").SelectMany(each => each.Each("claims"));
        return await BoundedAsync(DefaultLimit, most => Task.FromResult(ResultJson.Explanation(answer, claims, most)));
    }

    private Task<JsonObject> SearchAsync(JsonElement given, CancellationToken ended) =>
        BoundedAsync(LimitOf(given), limit => SearchAsync(given, limit, ended));

    /// <summary>A page with too many matches is asked for again, shorter, so that the cursor skips none.</summary>
    private async Task<JsonObject> SearchAsync(JsonElement given, int limit, CancellationToken ended)
    {
        var (cursor, text) = (given.Text("cursor"), given.Said("contains"));
        var (found, size) = (new List<JsonElement>(), text.Length == 0 ? limit : SearchPage);
        for (var turn = 0; turn < SearchPages && found.Count < limit; turn++)
        {
            var page = await GetAsync(
                "/v1/query", given, [("prefix", given.Said("prefix")), ("limit", $"{size}"), ("cursor", cursor)],
                ended);
            var matches = page.Each("answers").Index().Where(each => each.Item.Said("candidates") != "0"
                && each.Item.Said("subject").Contains(text, StringComparison.OrdinalIgnoreCase)).ToList();
            if (found.Count + matches.Count > limit)
            {
                size = matches[limit - found.Count].Index;
                continue;
            }

            found.AddRange(matches.Select(each => each.Item));
            if ((cursor = page.Text("next")) is null)
            {
                break;
            }
        }

        var subjects = found.GroupBy(each => each.Said("subject"), each => JsonValue.Create(each.Said("predicate")))
            .Select(each => new JsonObject { ["subject"] = each.Key, ["predicates"] = new JsonArray([.. each]) });
        return new() { ["subjects"] = new JsonArray([.. subjects]), ["next_cursor"] = cursor };
    }

    private async Task<JsonObject> RecordAsync(JsonElement given, CancellationToken ended)
    {
        var (value, confidence) =
            (ValueOf(given.Member("value"), given.Text("type")), given.Member("confidence").GetDouble());
        var receipt = await client.PutAsync(
            new(given.Said("subject"), given.Said("predicate"), value, confidence)
            {
                SourceUri = given.Text("source"),
                SourceClass = given.Text("source_class"),
            },
            ended);
        return new() { ["id"] = receipt.Id, ["created"] = receipt.Created, ["retracted"] = receipt.Retracted };
    }

    private async Task<JsonObject> ActAsync(Act act, CancellationToken ended) =>
        new() { ["id"] = act.Id, ["changed"] = (await client.ActAsync(act, ended)).Flag("changed") };
}
