using System.CommandLine;
using Trefoil.Cli.Output;
using Trefoil.Sharding;

namespace Trefoil.Cli.Demo;

/// <summary><c>trefoil demo</c>: a temporary cluster that is removed when the command ends.</summary>
internal static class DemoCommand
{
    private const int DefaultNodes = 3;

    public static Command Build(TimeProvider time)
    {
        var nodes = new Option<int>("--nodes") { Description = "Number of nodes (1 to 99).", HelpName = "N", DefaultValueFactory = _ => DefaultNodes };
        var check = new Option<bool>("--check") { Description = "Test all three data models, before and after a kill -9 of the primary, then stop. Exits 0 if all passed." };
        var shards = new Option<string?>("--shards")
        {
            Description = "Be a Redis Cluster with a shard on every node, instead of one plain Redis server.",
        }.AcceptOnlyFromAmong(KeyMembers.Auto);
        var command = new Command("demo", "Run a temporary cluster with sample data until Ctrl-C. It takes the default ports if they are free.") { nodes, shards, check };
        command.Does((parsed, cancellation) => DemoRun.RunAsync(
            parsed.GetValue(nodes), parsed.GetValue(shards) is not null, parsed.GetValue(check),
            parsed.InvocationConfiguration.Output, time, cancellation));
        return command;
    }
}
