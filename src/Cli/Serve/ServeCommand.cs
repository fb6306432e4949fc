using System.CommandLine;
using Trefoil.Cli.Output;
using Trefoil.Node.Configuration;

namespace Trefoil.Cli.Serve;

/// <summary><c>trefoil start</c> and <c>serve</c>: one node in this process. They differ only in placement.</summary>
internal static class ServeCommand
{
    public static Command Start(TimeProvider time) => Build(
        new Command("start", "Run a node that joins its seeds and replicates automatically: use this in production."),
        NodeConfig.StartDefaults,
        time);

    public static Command Serve(TimeProvider time) => Build(
        new Command("serve", "Run a node whose slots and replicas you assign yourself, as in Redis Cluster."),
        new NodeConfig(),
        time);

    private static Command Build(Command command, NodeConfig defaults, TimeProvider time)
    {
        var stopWithStdin = new Option<bool>("--stop-with-stdin") { Description = "Stop when stdin closes.", Hidden = true };
        var flags = new ConfigFlags(command, ConfigKeys.All, defaults);
        command.Options.Add(stopWithStdin);
        command.Does((parsed, cancellation) => flags.RunAsync(
            parsed, config => ServeRun.RunAsync(config, parsed.GetValue(stopWithStdin), time, cancellation), cancellation));
        return command;
    }
}
