using System.Globalization;
using System.Text;
using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Explains a lens result: each choice, what decided it, and between which claims. Pure.</summary>
internal static class ExplainText
{
    public static string Of(JsonElement answer)
    {
        if (answer.Said("tooManyClaims") == "true" || answer.Said("noModel") == "true")
        {
            var why = answer.Said("noModel") == "true" ? "no model: run 'trefoil assert learn'" : "too many claims to resolve";
            return $"{Screen.Safe(answer.Said("subject"))} {Screen.Safe(answer.Said("predicate"))}: {why}\n";
        }

        var text = new StringBuilder();
        var value = AnswerText.Result(answer, answer.Member("winner")) ?? "nothing";
        text.Append(CultureInfo.InvariantCulture, $"{Screen.Safe(answer.Said("subject"))} {Screen.Safe(answer.Said("predicate"))}: {value}\n");
        if (answer.Said("latestOnly") == "true")
        {
            return $"{text}  lens recency: it is the latest claim that counts; there are too many to compare\n";
        }

        text.Append(CultureInfo.InvariantCulture, $"  lens {Screen.Safe(answer.Said("lens"))}, {Claims(answer.Said("candidates"))}, confidence {answer.Said("confidence")}, conflict {answer.Said("conflict")}");
        text.Append(answer.Said("verdict") is { Length: > 0 } verdict ? $" ({Screen.Safe(verdict)})\n" : "\n");
        if (answer.Member("explain").Member("model") is { ValueKind: JsonValueKind.Object } model)
        {
            var (version, learned) = (model.Said("version"), AnswerText.Date(model.Said("learnedAt")));
            text.Append(Screen.Safe(
                $"  model of prefix '{model.Said("prefix")}', version {version}, learned {learned}")).Append('\n');
        }

        var values = Values(answer);
        foreach (var decision in answer.Member("explain").Each("decisions"))
        {
            Append(text, decision, values);
        }

        Section(text, "posteriors", answer.Each("groups").Where(group => group.Said("posterior") != "").Select(group =>
            $"{AnswerText.Percent(group.Said("posterior")),7}  {Screen.Value(group.Member("object"))}"));
        Section(text, "weights", answer.Member("explain").Each("weights").Select(Weight));
        Section(text, "not counted", answer.Member("explain").Each("excluded").Select(claim =>
            $"{claim.Said("id")}  {claim.Said("reason")}"));
        return text.ToString();
    }

    private static string Weight(JsonElement claim)
    {
        var accuracy = claim.Said("accuracy") is { Length: > 0 } share ? $"accuracy {AnswerText.Percent(share)}  " : "";
        return $"{claim.Said("agent")}  {claim.Said("weight"),9}  {accuracy}{Screen.Value(claim.Member("object"))}";
    }

    /// <summary>Lines under a title; nothing if there are none.</summary>
    private static void Section(StringBuilder text, string title, IEnumerable<string> lines)
    {
        foreach (var (index, line) in lines.Index())
        {
            text.Append(index == 0 ? $"  {title}\n    " : "    ").Append(Screen.Safe(line)).Append('\n');
        }
    }

    private static void Append(StringBuilder text, JsonElement decision, Dictionary<string, string> values)
    {
        var within = decision.Said("within") is { Length: > 0 } tier ? $" within {Screen.Safe(tier)}" : "";
        text.Append(CultureInfo.InvariantCulture, $"  winning {Screen.Safe(decision.Said("about"))}{within}: {Screen.Safe(decision.Said("because"))} (rule {Screen.Safe(decision.Said("rule"))})\n");
        var scores = decision.Each("scores").Select(score => score.GetRawText()).ToList();
        foreach (var (id, index) in decision.Each("ids").Select((id, index) => (id.ToString(), index)))
        {
            var score = index < scores.Count ? $"  {scores[index]}" : "";
            var value = values.TryGetValue(id, out var known) ? $"  {known}" : "";
            text.Append(CultureInfo.InvariantCulture,
                $"    {(index == 0 ? "winner     " : "runner-up  ")}{Screen.Safe(id)}{score}{value}\n");
        }
    }

    /// <summary>The values of the claims that the answer shows, by id.</summary>
    private static Dictionary<string, string> Values(JsonElement answer)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        var claims = answer.Each("claims").Concat(answer.Each("tiers").Select(tier => tier.Member("winner"))).Append(answer.Member("winner"));
        foreach (var made in claims.Select(claim => claim.Member("assertion")).Where(made => made.ValueKind == JsonValueKind.Object))
        {
            values[made.Said("id")] = Screen.Value(made.Member("object"));
        }

        foreach (var group in answer.Each("groups"))
        {
            foreach (var id in group.Each("ids"))
            {
                values[id.ToString()] = Screen.Value(group.Member("object"));
            }
        }

        return values;
    }

    private static string Claims(string count) => count == "1" ? "1 claim" : $"{count} claims";
}
