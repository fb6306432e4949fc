using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;
using Trefoil.Cli.Progress;
using Trefoil.Cli.TimeSeries.Moving;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>The progress, messages and result of <c>ts import</c>. Each message is shown once.</summary>
internal sealed class CopyReport(ProgressDisplay display, bool isDryRun)
{
    private readonly HashSet<string> _warnings = [];
    private readonly HashSet<string> _problems = [];
    private ProgressStep? _step;
    private (string Name, long Values, PolicyCounts Counts) _measurement;
    private long _done;

    public List<PolicyCounts> Policies { get; } = [];

    public int ContinuousQueries { get; set; }

    /// <summary>Strings or booleans were not sent because the target has as many. Their values may differ.</summary>
    public bool SkippedByCount { get; set; }

    public bool HasProblems => _problems.Count > 0;

    private ProgressStep Step => _step ??= display.Begin("import");

    public void Warn(string text)
    {
        if (_warnings.Add(text))
        {
            display.Say($"warning: {text}");
        }
    }

    /// <summary>Something is not copied. The import goes on, and fails at its end.</summary>
    public void Problem(string text)
    {
        if (_problems.Add(text))
        {
            display.Say($"error: {text}");
        }
    }

    public void Counting(MeasurementPath path) =>
        display.Show(Step, 0, 0, Screen.Safe($"counting {path}"), $"{path}: counting");

    public void Begin(MeasurementPath path, long values, PolicyCounts counts) =>
        (_measurement, _done) = ((Screen.Safe($"{path}"), values, counts), 0);

    public void Advance(long values, bool isSent)
    {
        var (name, total, counts) = _measurement;
        counts.Sent += isSent ? values : 0;
        _done = Math.Min(_done + values, total);
        display.Show(Step, _done, total, name, $"{name}: {_done} of {total} values");
    }

    public string Text()
    {
        var table = TextTable.Format(
            ["DATABASE", "POLICY", "SOURCE", "TARGET", "MISSING", isDryRun ? "TO-SEND" : "SENT", "EXPIRED"],
            [.. Policies.Select(Cells)]);
        var verdict = (isDryRun, HasProblems) switch
        {
            (true, _) => "Nothing was written.",
            (_, true) => "The copy is incomplete.",
            _ => "No value is missing.",
        };
        var caveat = SkippedByCount
            ? "\nStrings and booleans were compared only by count. If the source has overwritten some, pass --all."
            : "";
        return $"{table}Counts are field values. Continuous queries: {ContinuousQueries}. {verdict}{caveat}";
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
        json.Strings("warnings", _warnings);
        json.Strings("errors", _problems);
    });

    private static string[] Cells(PolicyCounts counts) =>
    [
        Screen.Safe(counts.Database), Screen.Safe(counts.Policy), $"{counts.Source}", $"{counts.Target}",
        $"{counts.Missing}", $"{counts.Sent}", $"{counts.Expired}",
    ];
}
