using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>What <c>ts import</c> prints at its end.</summary>
internal sealed class CopyResult(CopyReport report, bool isDryRun)
{
    public List<PolicyCounts> Policies { get; } = [];

    public int ContinuousQueries { get; set; }

    public string Text()
    {
        var table = TextTable.Format(
            ["DATABASE", "POLICY", "SOURCE", "TARGET", "MISSING", isDryRun ? "TO-SEND" : "SENT", "EXPIRED"],
            [.. Policies.Select(Cells)]);
        var verdict = isDryRun ? "Nothing was written."
            : report.HasProblems ? "The copy is incomplete."
            : "No value is missing.";
        return $"{table}Counts are field values. Continuous queries: {ContinuousQueries}. {verdict}";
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
        json.Strings("warnings", report.Warnings);
        json.Strings("errors", report.Problems);
    });

    private static string[] Cells(PolicyCounts counts) =>
    [
        Screen.Safe(counts.Database), Screen.Safe(counts.Policy), $"{counts.Source}", $"{counts.Target}",
        $"{counts.Missing}", $"{counts.Sent}", $"{counts.Expired}",
    ];
}
