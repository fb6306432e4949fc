using Spectre.Console;
using Trefoil.Cli.Output;
using Trefoil.Node.Overview;

namespace Trefoil.Cli.Top;

/// <summary>Redraws the overview on the terminal's alternate screen until q or Ctrl-C.</summary>
internal sealed class LiveScreen(TextWriter output, Terminal terminal, TimeProvider time)
{
    // The alternate screen, no cursor, no wrapping of lines; and the reverse.
    private const string Enter = "\e[?1049h\e[?25l\e[?7l";
    private const string Leave = "\e[0m\e[?7h\e[?25h\e[?1049l";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan KeyInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A node takes a second to reply when another node is frozen.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(4);

    private readonly bool _hasColor = string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"));
    private volatile Shown _shown = null!;

    public static bool IsSupported => OperatingSystem.IsWindows()
        ? AnsiConsole.Profile.Capabilities.Ansi
        : Environment.GetEnvironmentVariable("TERM") != "dumb";

    /// <summary>A terminal of unknown size reports zeros.</summary>
    public static (int Width, int Height) Size =>
        (Console.WindowWidth is > 0 and var width ? width : 80, Console.WindowHeight is > 0 and var height ? height : 24);

    public async Task RunAsync(OverviewSource source, ClusterOverview first, CancellationToken cancellation)
    {
        _shown = new(first, null);
        using var quit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var following = FollowAsync(source, quit.Token);
        output.Write(Enter);
        try
        {
            for (var drawn = default((Shown?, (int, int))); !following.IsCompleted && !WantsToQuit();)
            {
                var (shown, size) = (_shown, Size);
                if (!ReferenceEquals(shown, drawn.Item1) || size != drawn.Item2)
                {
                    output.Write(Frame(shown, size.Width, size.Height));
                    drawn = (shown, size);
                }

                await Task.Delay(KeyInterval, time, CancellationToken.None);
            }
        }
        finally
        {
            output.Write(Leave);
            await quit.CancelAsync();
        }

        await following;
    }

    private async Task FollowAsync(OverviewSource source, CancellationToken quit)
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(quit))
            {
                var (overview, failure) = await source.AskAsync(AnswerWithin, quit);
                _shown = new(overview ?? _shown.Overview, failure?.Message);
            }
        }
        catch (OperationCanceledException) when (quit.IsCancellationRequested)
        {
            // Quitting is this verb's normal end.
        }
    }

    private bool WantsToQuit()
    {
        while (terminal.CanAsk && Console.KeyAvailable)
        {
            if (Console.ReadKey(intercept: true).KeyChar is 'q' or 'Q')
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Erases each line before writing it. Erasing afterwards would clip a full-width line.</summary>
    private string Frame(Shown shown, int width, int height) => "\e[H" + string.Join("\r\n",
        TopText.Of(shown.Overview, width, height, time.LocalTimeZone, shown.Failure)
            .Concat(Enumerable.Repeat(new TopLine(""), height)).Take(height)
            .Select(line => $"\e[2K\e[{(_hasColor || line.Tone == Tone.Heading ? (int)line.Tone : 0)}m{line.Text}\e[0m"));

    /// <summary>The last overview, and why there is no newer one.</summary>
    private sealed record Shown(ClusterOverview Overview, string? Failure);
}
