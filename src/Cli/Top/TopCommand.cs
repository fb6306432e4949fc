using System.CommandLine;
using System.Text;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Top;

/// <summary><c>trefoil top</c>: shows the cluster overview in a terminal.</summary>
internal static class TopCommand
{
    /// <summary>The width of the text for a file or a pipe.</summary>
    private const int PlainWidth = 160;

    public static Command Build(TimeProvider time, Terminal terminal)
    {
        var once = new Option<bool>("--once")
        {
            Description = "Print one view and exit. Implied by -o json, and when stdout is not a terminal.",
        };
        var command = new Command("top", "Watch the cluster's safety, nodes, load and events. Press q to quit.") { once };
        HttpPort.Api.Does(command, time, async (parsed, access, url, cancellation) =>
        {
            using var source = new OverviewSource(url, access, time);
            var output = parsed.InvocationConfiguration.Output;
            var (first, failure) = await source.AskAsync(Timeouts.Reply, cancellation);
            if (first is null)
            {
                return failure;
            }

            if (parsed.WantsJson())
            {
                output.WriteLine(Encoding.UTF8.GetString(source.Json).TrimEnd());
            }
            else if (parsed.GetValue(once) || !terminal.CanDraw || !LiveScreen.IsSupported)
            {
                var lines = TopText.Of(first, terminal.CanDraw ? LiveScreen.Size.Width : PlainWidth, height: null, time.LocalTimeZone);
                output.Write(string.Concat(lines.Select(line => line.Text + "\n")));
            }
            else
            {
                await new LiveScreen(output, terminal, time).RunAsync(source, first, cancellation);
            }

            return null;
        });
        return command;
    }
}
