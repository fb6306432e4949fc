using System.Globalization;
using System.Text;
using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>Formats lens results as text. Pure.</summary>
internal static class AnswerText
{
    public static readonly string[] Head = ["SUBJECT", "PREDICATE", "VALUE", "CONFIDENCE", "TIER", "CLAIMS", "CONFLICT", "NOTE", "ID"];

    public static readonly string[] ContestedHead = ["SUBJECT", "PREDICATE", "CONFLICT", "VALUES"];

    /// <summary>One row, with the first values and their shares.</summary>
    public static IEnumerable<string[]> ContestedRows(JsonElement answer)
    {
        const int Shown = 3;
        var groups = answer.Each("groups").ToList();
        var values = groups.Take(Shown)
            .Select(group => $"{Screen.Value(group.Member("object"))} ({Percent(group.Said("share"))})")
            .Concat(groups.Count > Shown ? [$"{groups.Count - Shown} more"] : []);
        string[] row = [answer.Said("subject"), answer.Said("predicate"), answer.Said("conflict")];
        return [[.. row.Select(Screen.Safe), groups.Count == 0 ? "too many claims" : string.Join(", ", values)]];
    }

    /// <summary>One row per result, then one per value group, tier or claim if the lens returns those.</summary>
    public static IEnumerable<string[]> Rows(JsonElement answer)
    {
        var rows = Below(answer).ToList();
        if (answer.Said("lens") != "all" || rows.Count == 0)
        {
            var winner = answer.Member("winner");
            var verdict = answer.Said("tooManyClaims") == "true" ? "too many claims"
                : answer.Said("noModel") == "true" ? "no model: run 'trefoil assert learn'"
                : answer.Said("latestOnly") == "true" ? "the latest of many"
                : answer.Said("verdict");
            yield return Row(answer, winner, answer.Said("confidence"), answer.Said("candidates"), answer.Said("conflict"), verdict);
        }

        foreach (var (row, index) in rows.Select((row, index) => (row, index)))
        {
            if (index == 0 && answer.Said("lens") == "all")
            {
                (row[0], row[1]) = (Screen.Safe(answer.Said("subject")), Screen.Safe(answer.Said("predicate")));
            }

            yield return row;
        }
    }

    /// <summary>Formats one claim and its status.</summary>
    public static string Claim(JsonElement claim)
    {
        var made = claim.Member("assertion");
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{Screen.Safe(made.Said("subject"))} {Screen.Safe(made.Said("predicate"))} {Screen.Value(made.Member("object"))}\n");
        var lines = new List<(string Name, string Value)> { ("id", made.Said("id")) };
        lines.AddRange(((string[])["confidence", "sourceUri", "sourceHash", "agent", "nonce", "setAt"]).Select(
            name => (name, made.Said(name))));
        lines.AddRange(((string[])["assertedAt", "validFrom", "validTo"]).Select(name => (name, Date(made.Said(name)))));
        lines.Add(("tier", claim.Said("tier")));
        lines.Add(("state", claim.Said("state")));
        lines.Add(("accepted", Date(claim.Member("ingested").Said("ms"))));
        lines.Add(("votes", claim.Member("votes").Said("count") is "" or "0" ? "" : $"{claim.Member("votes").Said("count")}, sum {claim.Member("votes").Said("sum")}"));
        lines.Add(("signed", claim.Said("signed") == "true" ? "yes" : ""));
        lines.Add(("retracted", claim.Said("retracted") == "true" ? "yes" : ""));
        lines.AddRange(made.Each("parents").Select(parent => (parent.Said("kind"), parent.Said("id"))));
        foreach (var (name, value) in lines.Where(line => line.Value.Length > 0))
        {
            text.Append(CultureInfo.InvariantCulture, $"  {Screen.Safe(name),-12}{Screen.Safe(value)}\n");
        }

        return text.ToString();
    }

    /// <summary>Formats Unix milliseconds as a UTC timestamp. Other input is returned unchanged.</summary>
    public static string Date(string ms) =>
        long.TryParse(ms, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number is > -62_135_596_800_000 and < 253_402_300_800_000
            ? DateTimeOffset.FromUnixTimeMilliseconds(number).ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture)
            : ms;

    /// <summary>Formats a fraction from 0 to 1 as a percentage; empty for invalid input.</summary>
    public static string Percent(string share) =>
        decimal.TryParse(share, CultureInfo.InvariantCulture, out var part) && Math.Abs(part) <= 1
            ? string.Create(CultureInfo.InvariantCulture, $"{100 * part:0.0} %")
            : "";

    /// <summary>A result's value: its estimate if it averages numbers, else its winner's value, else null.</summary>
    public static string? Result(JsonElement answer, JsonElement winner) =>
        answer.Said("estimate") is { Length: > 0 } estimate ? Screen.Safe(estimate)
        : winner.Member("assertion") is { ValueKind: JsonValueKind.Object } made ? Screen.Value(made.Member("object"))
        : null;

    private static IEnumerable<string[]> Below(JsonElement answer)
    {
        foreach (var group in answer.Each("groups"))
        {
            var share = group.Said("posterior") is { Length: > 0 } posterior
                ? $"posterior {Percent(posterior)}"
                : Percent(group.Said("share"));
            yield return ["", "  value", Screen.Value(group.Member("object")), group.Said("weight"), "", group.Said("claims"), "", $"{share}, agents {group.Said("agents")}", Screen.Safe(group.Said("speaker"))];
        }

        foreach (var tier in answer.Each("tiers"))
        {
            yield return Named(Row(default, tier.Member("winner"), tier.Said("confidence"), tier.Said("candidates"), tier.Said("conflict"), ""), "  tier");
        }

        foreach (var claim in answer.Each("claims"))
        {
            yield return Named(Row(default, claim, claim.Said("confidence"), "", "", claim.Said("state")), "  claim");
        }
    }

    private static string[] Named(string[] row, string name)
    {
        row[1] = name;
        return row;
    }

    private static string[] Row(JsonElement key, JsonElement claim, string confidence, string candidates, string conflict, string note)
    {
        var made = claim.Member("assertion");
        string[] row =
        [
            key.Said("subject"), key.Said("predicate"), Result(key, claim) ?? "-",
            confidence, claim.Said("tier"), candidates, conflict, note, made.Said("id"),
        ];
        return [.. row.Select(Screen.Safe)];
    }
}
