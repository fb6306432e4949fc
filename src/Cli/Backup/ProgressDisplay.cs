using System.Collections.Concurrent;
using Spectre.Console;
using Spectre.Console.Rendering;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Assert;
using static Trefoil.Node.Overview.Picture.Say;

namespace Trefoil.Cli.Backup;

/// <summary>A bar per step on a terminal. Otherwise a line when a step begins, and one every few seconds.</summary>
/// <param name="lines">Takes messages, and the progress without a terminal.</param>
/// <param name="console">Null if there is no terminal.</param>
/// <param name="time">The clock.</param>
internal sealed class ProgressDisplay(TextWriter lines, IAnsiConsole? console, TimeProvider time)
{
    private const int BarWidth = 20;

    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _printedAt = [];
    private readonly Dictionary<string, ProgressTask> _bars = [];
    private readonly ConcurrentDictionary<int, string> _states = [];
    private ProgressContext? _context;

    public Task<T> RunAsync<T>(Func<Task<T>> work) => console is null ? work() : console.Progress().AutoClear(true)
        .Columns(
            new TextColumn(task => task.Description), new ProgressBarColumn { Width = BarWidth },
            new TextColumn(task => _states.GetValueOrDefault(task.Id, "")))
        .StartAsync(context =>
        {
            _context = context;
            return work();
        });

    public void Say(string message)
    {
        lock (_gate)
        {
            if (console is null)
            {
                lines.WriteLine(Screen.Safe(message));
            }
            else
            {
                console.Write(new Text(Screen.Safe(message) + "\n"));
            }
        }
    }

    public void Show(RunProgress progress) => Show(
        progress.Phase switch
        {
            RunPhase.Export => $"backing up {progress.Model}",
            RunPhase.Check => "checking the repository",
            RunPhase.Restore => $"restoring {progress.Model}",
            _ => $"comparing {progress.Model}",
        },
        progress.Items, progress.ExpectedItems, progress.Bytes);

    public void Show(VerifyProgress progress) => Show("verifying", progress.Objects, progress.ExpectedObjects, progress.Bytes);

    private void Show(string step, long done, long expected, long bytes)
    {
        lock (_gate)
        {
            if (_context is not null)
            {
                var bar = _bars.GetValueOrDefault(step) ?? (_bars[step] = BeginBar(_context, step));
                (bar.IsIndeterminate, bar.MaxValue) = (expected == 0, Math.Max(1, Math.Max(done, expected)));
                bar.Value = expected == 0 ? 0 : done;
                _states[bar.Id] = State();
            }
            else if (!_printedAt.TryGetValue(step, out var at) || time.GetElapsedTime(at) >= Quiet)
            {
                lines.WriteLine(Screen.Safe(_printedAt.ContainsKey(step) ? $"{step}: {State()}" : step));
                _printedAt[step] = time.GetTimestamp();
            }
        }

        string State() => (expected >= done && expected > 0 ? $"{done} of {expected}" : $"{done}")
            + (bytes > 0 ? $", {Bytes(bytes)}" : "");
    }

    /// <summary>Steps follow each other, so the earlier ones are complete.</summary>
    private ProgressTask BeginBar(ProgressContext context, string step)
    {
        foreach (var earlier in _bars.Values)
        {
            (earlier.IsIndeterminate, earlier.Value) = (false, earlier.MaxValue);
            _states[earlier.Id] = "done";
        }

        return context.AddTask(Screen.Safe(step));
    }

    /// <summary>Plain text: the library's own columns read brackets as markup.</summary>
    private sealed class TextColumn(Func<ProgressTask, string> text) : ProgressColumn
    {
        protected override bool NoWrap => true;

        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime) => new Text(text(task));
    }
}
