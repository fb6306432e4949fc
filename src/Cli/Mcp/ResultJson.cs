using System.Text.Json;
using System.Text.Json.Nodes;
using Trefoil.Claims;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Mcp;

/// <summary>Shortens a node's answers for a model. Stored text appears only in JSON strings.</summary>
internal static class ResultJson
{
    private const int MaxText = 500;
    private const int MaxValues = 5;
    private const int MaxIds = 3;

    /// <summary>The beginning of a text, without half a surrogate pair.</summary>
    public static string Cut(string text, int length) =>
        text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)] + "…";

    public static JsonObject Answer(JsonElement json)
    {
        var answer = Pick(
            json, "subject", "predicate", "estimate", "conflict", "verdict", "candidates", "tooManyClaims", "noModel",
            "latestOnly");
        AddDate(answer, "valid_at", json.Said("validAt"));
        answer["winner"] = json.Find("winner") is { } winner ? Claim(winner) : null;
        AddList(answer, "values", json.Each("groups"), MaxValues, group =>
        {
            var value = Value(Pick(group, "share", "posterior", "claims"), group.Member("object"));
            AddList(value, "ids", group.Each("ids"), MaxIds, id => id.GetString());
            return value;
        });
        return answer;
    }

    /// <summary>An answer with the rules that decided, and at most <paramref name="most"/> of its claims.</summary>
    public static JsonObject Explanation(JsonElement json, IEnumerable<JsonElement> claims, int most)
    {
        var (answer, explain) = (Answer(json), json.Member("explain"));
        AddList(answer, "decisions", explain.Each("decisions"), most, each =>
            Pick(each, "about", "because", "ids", "scores"));
        AddList(answer, "claims", claims, most, Claim);
        AddList(answer, "weights", explain.Each("weights"), most, each => Pick(each, "id", "weight", "accuracy"));
        AddList(answer, "excluded", explain.Each("excluded"), most, each => Pick(each, "id", "reason"));
        return answer;
    }

    private static JsonObject Claim(JsonElement json)
    {
        var made = json.Member("assertion");
        var claim = Value(Pick(made, "id", "confidence", "agent"), made.Member("object"));
        claim["source"] = made.Text("sourceUri") is { } source ? Cut(source, MaxText) : null;
        claim["source_class"] = json.Said("tier");
        claim["votes"] = McpJson.ToNode(json.Member("votes").Find("sum"));
        AddDate(claim, "valid_from", made.Said("validFrom"));
        AddDate(claim, "valid_to", made.Said("validTo"));
        AddDate(claim, "asserted_at", made.Said("assertedAt"));
        AddDate(claim, "recorded_at", json.Member("ingested").Said("ms"));
        return claim;
    }

    private static void AddDate(JsonObject into, string name, string ms)
    {
        if (ms.Length > 0)
        {
            into[name] = AnswerText.Date(ms);
        }
    }

    /// <summary>An integer that JavaScript would round is a string.</summary>
    private static JsonObject Value(JsonObject into, JsonElement json)
    {
        var value = ClaimJson.ReadValue(json);
        into["type"] = value.Type;
        into["value"] = value.Value switch
        {
            string text => Cut(text, MaxText),
            long and (> 1L << 53 or < -(1L << 53)) => value.ToString(),
            _ => McpJson.ToNode(json.Member("value")),
        };
        if (value.Value is string { Length: > MaxText })
        {
            into["truncated"] = true;
        }

        return into;
    }

    private static JsonObject Pick(JsonElement json, params string[] names) => new(
        from name in names
        where json.Find(name) is not null
        select KeyValuePair.Create(name, McpJson.ToNode(json.Member(name))));

    private static void AddList(
        JsonObject into, string name, IEnumerable<JsonElement> items, int most, Func<JsonElement, JsonNode?> convert)
    {
        var all = items.ToList();
        if (all.Count > 0)
        {
            into[name] = new JsonArray([.. all.Take(most).Select(convert)]);
        }

        if (all.Count > most)
        {
            into[$"{name}_omitted"] = all.Count - most;
        }
    }
}
