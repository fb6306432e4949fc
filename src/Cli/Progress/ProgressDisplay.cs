using System.Collections.Concurrent;
using Spectre.Console;
using Spectre.Console.Rendering;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Progress;

/// <summary>Shows progress as a bar per step within 80 columns. Without a terminal, <paramref name="console"/> is null
/// and a line goes to <paramref name="lines"/> every few seconds. That writer also receives messages.</summary>
internal sealed class ProgressDisplay(TextWriter lines, IAnsiConsole? console, TimeProvider time)
{
    private const int BarWidth = 20;
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<int, string> _states = [];
    private ProgressContext? _context;

    /// <summary>The bars are removed when the work ends.</summary>
    public bool Clears { get; init; }

    public bool HasBars => console is not null;

    public Task<T> RunAsync<T>(Func<Task<T>> work) => console is null ? work() : console.Progress().AutoClear(Clears)
        .Columns(
            new TextColumn(task => task.Description), new ProgressBarColumn { Width = BarWidth },
            new TextColumn(task => _states.GetValueOrDefault(task.Id, "waiting")))
        .StartAsync(context =>
        {
            _context = context;
            return work();
        });

    /// <summary>Adds a step, inside <see cref="RunAsync"/>.</summary>
    public ProgressStep Begin(string name) =>
        new(_context?.AddTask(Screen.Safe(name))) { PrintedAt = time.GetTimestamp() };

    /// <summary>Advances a step's bar, or prints the line if the step has printed none recently.</summary>
    /// <remarks>A <paramref name="total"/> of 0 is unknown. A milestone is always printed.</remarks>
    public void Show(ProgressStep step, long done, long total, string state, string? line, bool isMilestone = false)
    {
        lock (_gate)
        {
            if (step.Bar is { } bar)
            {
                (bar.IsIndeterminate, bar.MaxValue) = (total == 0, Math.Max(1, Math.Max(done, total)));
                (bar.Value, _states[bar.Id]) = (total == 0 ? 0 : done, state);
            }
            else if (line is not null && (isMilestone || time.GetElapsedTime(step.PrintedAt) >= Quiet))
            {
                step.PrintedAt = time.GetTimestamp();
                Say(line);
            }
        }
    }

    public void Say(string message)
    {
        lock (_gate)
        {
            if (console is null)
            {
                lines.WriteLine(Screen.Safe(message));
                lines.Flush();
            }
            else
            {
                console.Write(new Text(Screen.Safe(message) + "\n"));
            }
        }
    }

    /// <summary>Plain text: the library's own columns read brackets as markup.</summary>
    private sealed class TextColumn(Func<ProgressTask, string> text) : ProgressColumn
    {
        protected override bool NoWrap => true;

        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime) =>
            new Text(text(task));
    }
}

/// <summary>One step of a <see cref="ProgressDisplay"/>. It has no bar without a terminal.</summary>
internal sealed record ProgressStep(ProgressTask? Bar)
{
    public long PrintedAt { get; set; }
}
