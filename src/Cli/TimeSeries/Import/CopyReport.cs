using Trefoil.Cli.Output;
using Trefoil.Cli.Progress;
using Trefoil.Cli.TimeSeries.Moving;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>The progress and messages of an import or export of points. Each message is shown once.</summary>
internal sealed class CopyReport(ProgressDisplay display, string verb)
{
    private readonly HashSet<string> _warnings = [];
    private readonly HashSet<string> _problems = [];
    private ProgressStep? _step;
    private (string Name, long Values, PolicyCounts Counts) _measurement;
    private long _done;

    public IEnumerable<string> Warnings => _warnings;

    public IEnumerable<string> Problems => _problems;

    public bool HasProblems => _problems.Count > 0;

    private ProgressStep Step => _step ??= display.Begin(verb);

    public void Warn(string text)
    {
        if (_warnings.Add(text))
        {
            display.Say($"warning: {text}");
        }
    }

    /// <summary>Something is not copied. The verb goes on, and fails at its end.</summary>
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
}
