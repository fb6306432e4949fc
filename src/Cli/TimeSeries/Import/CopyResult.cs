using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>What <c>ts import</c> prints at its end.</summary>
internal sealed class CopyResult(CopyReport report, bool isDryRun)
{
    private const string Summed = "Where a period was skipped, each series has the source's counts and sums, but its "
        + "numbers were not compared one by one. If the source has moved or exchanged some, pass --all.";

    public List<PolicyCounts> Policies { get; } = [];

    public int ContinuousQueries { get; set; }

    /// <summary>Numbers were not sent because their counts and sums are equal. Single points may differ.</summary>
    public bool SkippedByCount { get; set; }

    /// <summary>The source lists a measurement that its queries do not find. It may be empty.</summary>
    public bool HasUnread { get; set; }

    public string Text()
    {
        var table = TextTable.Format(
            ["DATABASE", "POLICY", "SOURCE", "TARGET", "MISSING", isDryRun ? "TO-SEND" : "SENT", "EXPIRED"],
            [.. Policies.Select(Cells)]);
        var verdict = (isDryRun, report.HasProblems, SkippedByCount) switch
        {
            (true, _, _) => " Nothing was written.",
            (_, true, _) => " The copy is incomplete.",
            _ when HasUnread => " Some measurements could not be compared: see the warnings.",
            (_, _, false) => " No value is missing.",
            _ => "",
        };
        var caveat = SkippedByCount ? $"\n{Summed}" : "";
        return $"{table}Counts are field values. Continuous queries: {ContinuousQueries}.{verdict}{caveat}";
    }

    public string Json() => JsonText.Object(json =>
    {
        json.WriteBoolean("dryRun", isDryRun);
        json.Objects("policies", Policies, counts =>
        {
            json.WriteString("database", counts.Database);
            json.WriteString("policy", counts.Policy);
            json.WriteNumber("source", counts.Source);
            json.WriteNumber("target", counts.Target);
            json.WriteNumber("missing", counts.Missing);
            json.WriteNumber("sent", counts.Sent);
            json.WriteNumber("expired", counts.Expired);
        });
        json.WriteNumber("continuousQueries", ContinuousQueries);
        json.WriteBoolean("skippedByCount", SkippedByCount);
        json.Strings("warnings", report.Warnings);
        json.Strings("errors", report.Problems);
    });

    private static string[] Cells(PolicyCounts counts) =>
    [
        Screen.Safe(counts.Database), Screen.Safe(counts.Policy), $"{counts.Source}", $"{counts.Target}",
        $"{counts.Missing}", $"{counts.Sent}", $"{counts.Expired}",
    ];
}
