using System.Text.Json;
using System.Text.Json.Nodes;
using Trefoil.Assertions.Lenses;
using Trefoil.Claims;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Mcp;

/// <summary>The tools of <c>trefoil mcp</c>. They have the rights of the client's login.</summary>
internal sealed class ClaimTools(ClaimClient client)
{
    /// <summary>A longer result is made again with half as many items.</summary>
    private const int MaxChars = 30_000;

    private const int DefaultLimit = 20, ListPage = 100;

    private static readonly ToolParameter
        Subject = new("subject", "A path of segments, such as drug/aspirin.") { IsRequired = true },
        Predicate = new("predicate", "A property of the subject, such as treats."),
        Prefix = new("prefix", "Only this subject and those below it, by whole segments. Default: all."),
        Id = new("id", "A claim's id: 64 hex digits, from ask, explain or record_claim.") { IsRequired = true },
        Limit = new("limit", $"The most results. Default: {DefaultLimit}.") { Type = "integer", Range = (1, 100) },
        Cursor = new("cursor", "The next_cursor of a call with the same other arguments, for more results."),
        ValidAt = ToolTime.Parameter(
            "valid_at", "Only claims that are true at this time; any for all. Default: as_of, or now."),
        AsOf = ToolTime.Parameter("as_of", "Answer from what was recorded by this time, before later changes."),
        Stale = new("stale", "If the cluster cannot confirm an answer, give it with a warning instead of failing.")
        {
            Type = "boolean",
        },
        Lens = new("lens", "Who wins. skeptic (default): the value with most confidence, and all its rivals. "
            + "consensus: most agents. authority: the best source. recency: the latest. vote: most votes. "
            + "reliability: by how accurate each agent has been. mean, median: for numbers.")
        {
            Choices = [.. LensKinds.Names.Where(name => name != "all")],
        };

    private readonly StatementTools _statements = new(client);

    public IReadOnlyList<ClaimTool> All =>
    [
        new("search_subjects", ToolEffect.Reads,
            "Find subjects and their predicates. Use it before record_claim, so that one thing keeps one name.",
            [Prefix, new("contains", "Only subjects that contain this text, in any case."), Limit, Cursor, Stale],
            SearchAsync),
        new("ask", ToolEffect.Reads,
            "What is believed about a subject now: for each predicate the winning claim, and a conflict from 0 to 1.",
            [Subject, Predicate, Lens, ValidAt, AsOf, Limit, Cursor, Stale],
            (given, ended) => BoundedAsync(LimitOf(given), limit => AskAsync(given, limit, ended))),
        new("explain", ToolEffect.Reads,
            "Why a claim wins: the rule that decided, the competing claims with their sources, and those left out.",
            [Subject, Predicate with { IsRequired = true }, Lens, ValidAt, AsOf, Stale], ExplainAsync),
        new("list_contested", ToolEffect.Reads,
            "The subjects and predicates that sources disagree about now, the most conflicting first.",
            [Prefix, Predicate, Limit, Cursor, Stale],
            (given, ended) => BoundedAsync(LimitOf(given), limit => ContestedAsync(given, limit, ended))),
        new("record_claim", ToolEffect.Adds,
            "Store a statement with its source, signed as you. It replaces nothing: contradicting claims are all kept. "
            + "If a value has changed, use set_claim.",
            [Subject, Predicate with { IsRequired = true }, .. StatementTools.Parameters], _statements.RecordAsync),
        new("set_claim", ToolEffect.Destroys,
            "Store the current value of something that changes. It replaces all that you said before about this subject "
            + "and predicate, which as_of still shows. The claims of others stay. "
            + "The value must be valid now; for another period use record_claim.",
            [Subject, Predicate with { IsRequired = true }, .. StatementTools.Parameters], _statements.SetAsync),
        new("vote", ToolEffect.Adds, "Support or oppose a claim. Your last vote on it counts.",
            [Id, new("value", "From -1 (wrong) to 1 (right).") { Type = "number", Range = (-1, 1), IsRequired = true }],
            (given, ended) => ActAsync(Act.Vote(given.Said("id"), given.Member("value").GetDouble()), ended)),
        new("retract", ToolEffect.Destroys, "Withdraw one of your own claims. This cannot be undone.", [Id],
            (given, ended) => ActAsync(Act.Retraction(given.Said("id")), ended)),
    ];

    private static string? TextOf(long? ms) => ms is null ? null : $"{ms}";

    private static JsonObject Page(IEnumerable<JsonElement> answers, string? next) =>
        new() { ["answers"] = new JsonArray([.. answers.Select(ResultJson.Answer)]), ["next_cursor"] = next };

    private static int LimitOf(JsonElement given) => (int)(given.Find("limit")?.GetDouble() ?? DefaultLimit);

    private static async Task<JsonObject> BoundedAsync(int limit, Func<int, Task<JsonObject>> make)
    {
        var result = await make(limit);
        return limit > 1 && ClaimTool.TextOf(result).Length > MaxChars ? await BoundedAsync(limit / 2, make) : result;
    }

    private Task<JsonElement> GetAsync(
        string route, JsonElement given, IEnumerable<(string, string?)> more, CancellationToken ended)
    {
        var query = NodeLink.Query(
        [
            ("subject", given.Text("subject")), ("predicate", given.Text("predicate")), .. more,
            ("stale", ClaimTool.AllowsStale ? "true" : null),
        ]);
        return client.CallAsync(route + query, null, ended);
    }

    /// <summary>The time at which claims must hold, in Unix milliseconds; null for any.</summary>
    private long? ValidAtOf(JsonElement given) => given.Text("valid_at") == LensQuery.AnyTime ? null
        : ToolTime.Read(given, "valid_at")
            ?? ToolTime.Read(given, "as_of") ?? client.Link.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Asks with normalized values.</summary>
    private async Task<JsonElement> ResolveAsync(
        JsonElement given, string? lens, long? validAt, (string, string?)[] more, CancellationToken ended)
    {
        more =
        [
            .. more, ("lens", lens ?? "skeptic"), ("validAt", TextOf(validAt) ?? LensQuery.AnyTime),
            ("asOf", TextOf(ToolTime.Read(given, "as_of"))),
        ];
        var page = await GetAsync("/v1/query", given, [.. more, ("normalize", "on")], ended);
        if (page.Flag("mayChange"))
        {
            ClaimTool.Warn(ReadVerbs.NotFinal);
        }

        return page;
    }

    /// <summary>A node's cursor belongs to one instant, so the tool's cursor carries that instant before a
    /// dot.</summary>
    private static (long? ValidAt, string? Cursor)? TimedCursor(JsonElement given) =>
        given.Said("cursor").Split('.') is [var time, var rest] && long.TryParse(time, out var ms)
            ? (ms, rest.Length == 0 ? null : rest)
            : null;

    private async Task<JsonObject> AskAsync(JsonElement given, int limit, CancellationToken ended)
    {
        var (validAt, cursor) = TimedCursor(given) ?? (ValidAtOf(given), given.Text("cursor"));
        var page =
            await ResolveAsync(given, given.Text("lens"), validAt, [("limit", $"{limit}"), ("cursor", cursor)], ended);
        var next = page.Text("next");
        return Page(page.Each("answers"), next is null || validAt is null ? next : $"{validAt}.{next}");
    }

    private static bool IsContested(JsonElement answer) => answer.Text("verdict") == "Contested";

    /// <summary>The node's list ignores spelling, so each entry is resolved again.</summary>
    private async Task<JsonObject> ContestedAsync(JsonElement given, int limit, CancellationToken ended)
    {
        (string, string?)[] list = [("prefix", given.Text("prefix")), ("latent", "true")];
        var (found, cursor) = await AnswerScan.RunAsync(
            paging => GetAsync("/v1/contested", given, [.. list, .. paging], ended),
            ResolvedAsync, limit, ListPage, given.Text("cursor"));
        return Page(found, cursor);

        async Task<JsonElement?> ResolvedAsync(JsonElement listed) => listed.Flag("tooManyClaims")
            ? listed
            : (await ResolveAsync(listed, "skeptic", ValidAtOf(given), [], ended)).Each("answers")
                .Where(IsContested).Cast<JsonElement?>().FirstOrDefault();
    }

    private async Task<JsonObject> ExplainAsync(JsonElement given, CancellationToken ended)
    {
        var validAt = ValidAtOf(given);
        var page = await ResolveAsync(given, given.Text("lens"), validAt, [("explain", "true")], ended);
        if (page.Each("answers").FirstOrDefault() is not { ValueKind: JsonValueKind.Object } answer)
        {
            throw new ArgumentException(
                "there is no claim with this subject and predicate; find them with search_subjects");
        }

        var all = answer.Flag("latestOnly") ? default : await ResolveAsync(given, "all", validAt, [], ended);
        var claims = all.Each("answers").SelectMany(each => each.Each("claims"));
        return await BoundedAsync(DefaultLimit, most => Task.FromResult(ResultJson.Explanation(answer, claims, most)));
    }

    private Task<JsonObject> SearchAsync(JsonElement given, CancellationToken ended) =>
        BoundedAsync(LimitOf(given), limit => SearchAsync(given, limit, ended));

    private async Task<JsonObject> SearchAsync(JsonElement given, int limit, CancellationToken ended)
    {
        var text = given.Said("contains");
        (string, string?)[] atAnyTime = [("prefix", given.Said("prefix")), ("validAt", LensQuery.AnyTime)];
        var (found, cursor) = await AnswerScan.RunAsync(
            paging => GetAsync("/v1/query", given, [.. atAnyTime, .. paging], ended),
            answer => Task.FromResult<JsonElement?>(answer.Said("candidates") != "0"
                && answer.Said("subject").Contains(text, StringComparison.OrdinalIgnoreCase) ? answer : null),
            limit, text.Length == 0 ? limit : AnswerScan.LargestPage, given.Text("cursor"));
        var subjects = found.GroupBy(each => each.Said("subject"), each => JsonValue.Create(each.Said("predicate")))
            .Select(each => new JsonObject { ["subject"] = each.Key, ["predicates"] = new JsonArray([.. each]) });
        return new() { ["subjects"] = new JsonArray([.. subjects]), ["next_cursor"] = cursor };
    }

    private async Task<JsonObject> ActAsync(Act act, CancellationToken ended) =>
        new() { ["id"] = act.Id, ["changed"] = (await client.ActAsync(act, ended)).Flag("changed") };
}
