using Spectre.Console;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Output;
using Trefoil.Cli.Progress;

namespace Trefoil.Cli.Input;

/// <summary>Reports a file's progress, rejected lines and warnings on stderr.</summary>
internal sealed class InputReport(InputFile file, TextWriter error, TimeProvider time)
{
    /// <summary>Maximum messages kept for JSON output or to print below the bar. The rest are counted.</summary>
    public const int MostKept = 1000;

    /// <summary>Maximum distinct warnings shown. The rest are counted.</summary>
    public const int MostWarnings = 20;

    private const int ShownChars = 100;

    private readonly HashSet<string> _warned = [];
    private readonly List<string> _held = [];
    private long _unshown;
    private long _unwarned;
    private ProgressDisplay? _display;
    private ProgressStep? _step;

    public long Refused { get; private set; }

    /// <summary>The first <see cref="MostKept"/> refusals.</summary>
    public List<string> Refusals { get; } = [];

    /// <summary>Quotes a value, truncating a long one.</summary>
    public static string Quote(string value) => $"'{(value.Length <= ShownChars ? value : value[..ShownChars] + "...")}'";

    /// <summary>Ends the reading of a file that is ambiguous or cannot be read further.</summary>
    public static IOException Stop(long line, string why) => new($"line {line}: {why}.");

    public void Refuse(long line, string why, int count = 1)
    {
        Refused += count;
        if (Refusals.Count < MostKept)
        {
            Refusals.Add($"line {line}: {why}");
        }

        Show($"{file.Name}:{line}: {why}");
    }

    /// <summary>Shows a warning, unless one of the same <paramref name="kind"/> was shown.</summary>
    public void Warn(long line, string kind, string text)
    {
        if (_warned.Count == MostWarnings)
        {
            _unwarned += _warned.Contains(kind) ? 0 : 1;
        }
        else if (_warned.Add(kind))
        {
            Show($"{file.Name}:{line}: warning: {text}");
        }
    }

    public void Note(string text) => Show($"{file.Name}: {text}");

    public void Progress(long bytes, string action = "written") => _display?.Show(
        _step!, _display.HasBars ? file.Position : 0, file.Length,
        _step!.Bar is { } bar ? $"{bar.Percentage:0} % {bar.RemainingTime:hh\\:mm\\:ss}" : "",
        $"{Say.Bytes(bytes)} {action}");

    /// <summary>Runs the work, with a progress bar if possible. A read error becomes a failure.</summary>
    public async Task<CliFailure?> RunAsync(string label, bool mayDraw, Func<Task<CliFailure?>> work)
    {
        try
        {
            var display = _display = new(error, mayDraw && file.Length > 0 ? AnsiConsole.Console : null, time);
            return await display.RunAsync(() =>
            {
                _step = display.Begin(label);
                return work();
            });
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return CliFailure.Failed(Screen.Safe($"{file.Name}: {unreadable.Message}"));
        }
        finally
        {
            _display = null;
            _held.ForEach(Show);
            if (_unshown > 0)
            {
                Note($"{_unshown} more messages: redirect stdout to a file to see all");
            }

            if (_unwarned > 0)
            {
                Note($"{_unwarned} more warnings are not shown");
            }
        }
    }

    private void Show(string message)
    {
        if (_display is not { HasBars: true })
        {
            error.WriteLine(Screen.Safe(message));
        }
        else if (_held.Count < MostKept)
        {
            _held.Add(message);
        }
        else
        {
            _unshown++;
        }
    }
}
