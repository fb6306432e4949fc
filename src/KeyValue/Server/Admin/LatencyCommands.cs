using System.Text;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>LATENCY: slow events and command latency histograms.</summary>
internal static class LatencyCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("latency|doctor", context => context.Reply.Verbatim("txt", LatencyReport.Doctor(context.Server))),
        new("latency|graph", Graph),
        new("latency|histogram", Histogram),
        new("latency|history", History),
        new("latency|latest", Latest),
        new("latency|reset", Reset),
        new("latency|help", HelpText.Subcommands),
    ];

    private static void Latest(CommandContext context)
    {
        var all = context.Server.Diagnostics.Latency.All();
        context.Reply.Array(all.Count);
        foreach (var (name, series) in all)
        {
            context.Reply.Array(6);
            context.Reply.Bulk(name);
            context.Reply.Integer(series.Samples[^1].AtSeconds);
            context.Reply.Integer(series.Samples[^1].Milliseconds);
            context.Reply.Integer(series.Worst);
            context.Reply.Integer(series.Total.Milliseconds);
            context.Reply.Integer(series.Total.Count);
        }
    }

    private static void History(CommandContext context)
    {
        var samples = context.Server.Diagnostics.Latency.Find(Name(context, 2))?.Samples ?? [];
        context.Reply.Array(samples.Count);
        foreach (var sample in samples)
        {
            context.Reply.Array(2);
            context.Reply.Integer(sample.AtSeconds);
            context.Reply.Integer(sample.Milliseconds);
        }
    }

    private static void Graph(CommandContext context)
    {
        if (context.Server.Diagnostics.Latency.Find(Name(context, 2)) is { } series)
        {
            context.Reply.Verbatim("txt", LatencyReport.Graph(Name(context, 2), series, context.NowMs / 1000));
        }
        else
        {
            context.Reply.Error([.. "ERR No samples available for event '"u8, .. context[2], .. "'"u8]);
        }
    }

    private static void Reset(CommandContext context)
    {
        if (context.Count == 2)
        {
            context.Reply.Integer(context.Server.Diagnostics.Latency.ForgetAll());
            return;
        }

        var forgotten = 0;
        for (var i = 2; i < context.Count; i++)
        {
            forgotten += context.Server.Diagnostics.Latency.Forget(Name(context, i)) ? 1 : 0;
        }

        context.Reply.Integer(forgotten);
    }

    /// <summary>For the named commands (a container means its subcommands), or all that were called.</summary>
    private static void Histogram(CommandContext context)
    {
        var specs = new List<CommandSpec>();
        if (context.Count == 2)
        {
            specs.AddRange(context.Server.Table.All);
        }

        HashSet<CommandSpec> named = [];
        for (var i = 2; i < context.Count; i++)
        {
            if (Find(context, i) is { } spec && named.Add(spec))
            {
                specs.Add(spec);
                specs.AddRange(spec.Subcommands);
            }
        }

        var (mark, count) = (context.Reply.Length, 0);
        foreach (var spec in specs)
        {
            if (context.Server.Statistics.LatenciesOf(spec) is not { } latencies)
            {
                continue;
            }

            count++;
            var steps = latencies.Doubling().ToList();
            context.Reply.Bulk(spec.Name);
            context.Reply.Map(2);
            context.Reply.Bulk("calls"u8);
            context.Reply.Integer(latencies.Total);
            context.Reply.Bulk("histogram_usec"u8);
            context.Reply.Map(steps.Count);
            foreach (var (micros, calls) in steps)
            {
                context.Reply.Integer(micros);
                context.Reply.Integer(calls);
            }
        }

        context.Reply.MapAt(mark, count);
    }

    private static CommandSpec? Find(CommandContext context, int index)
    {
        var name = Name(context, index).Split('|', 2);
        var spec = context.Server.Table.Find(Encoding.Latin1.GetBytes(name[0]));
        return spec is null || name.Length == 1 ? spec : CommandTable.Find(spec, Encoding.Latin1.GetBytes(name[1]));
    }

    private static string Name(CommandContext context, int index) => Encoding.Latin1.GetString(context[index]);
}
