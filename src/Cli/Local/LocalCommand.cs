using System.CommandLine;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Local;

/// <summary>Defines <c>trefoil local</c>, its subcommands and their options.</summary>
internal static class LocalCommand
{
    public static Command Build(TimeProvider time) =>
        new("local", "Run a cluster in the background that keeps its data, for development and fault tests.")
        {
            Up(time), Status(time), Down(time), Kill(time), Restart(time),
        };

    private static Command Up(TimeProvider time)
    {
        var nodes = new Option<int?>("--nodes") { Description = "Number of nodes (1 to 99). Default: 3, or the directory's existing nodes.", HelpName = "N" };
        var replicas = new Option<int?>("--replicas") { Description = "Replicas per primary. N nodes give N/(R+1) primaries. Default: 2, or as many as N allows.", HelpName = "R" };
        var alone = new Option<bool>("--alone") { Description = "Start lone nodes without forming a cluster or assigning slots." };
        var directory = Dir();
        var basePort = new Option<int?>("--base-port") { Description = "Node i listens on B+i (RESP), B+300+i (RPC), B+400+i (SWIM). Default: a free one, printed.", HelpName = "B" };
        var set = new Option<string[]>("--set") { Description = "Set a key in every node's TOML file. replication_mode and replication_ack also change an existing cluster. Repeatable.", HelpName = "key=value" };
        var command = new Command("up", "Start a new cluster, or the directory's existing one, and wait until it is ready.")
        {
            nodes, replicas, alone, directory, basePort, set,
        };
        command.Does((parsed, cancellation) => LocalUp.RunAsync(
            new LocalUpRequest(
                parsed.GetValue(nodes), parsed.GetValue(replicas), parsed.GetValue(alone), parsed.GetRequiredValue(directory),
                parsed.GetValue(basePort), parsed.GetValue(set) ?? []),
            parsed.InvocationConfiguration.Output, time, cancellation));
        return command;
    }

    private static Command Status(TimeProvider time)
    {
        var directory = Dir();
        var command = new Command("status", "Show the state of every node. Exits 3 if one does not respond.") { directory, OutputOption.Create() };
        command.Does((parsed, cancellation) => WithClusterAsync(
            parsed.GetRequiredValue(directory), false, time, cluster => LocalVerbs.StatusAsync(cluster, parsed.WantsJson(), parsed.InvocationConfiguration.Output, time, cancellation)));
        return command;
    }

    private static Command Down(TimeProvider time)
    {
        var directory = Dir();
        var command = new Command("down", "Stop all nodes gracefully (SIGTERM, then SIGKILL after 10 s). Data is kept.") { directory };
        command.Does((parsed, cancellation) => WithClusterAsync(
            parsed.GetRequiredValue(directory), true, time, cluster => LocalVerbs.DownAsync(cluster, parsed.InvocationConfiguration.Output, cancellation)));
        return command;
    }

    private static Command Kill(TimeProvider time)
    {
        var (directory, index) = (Dir(), Index());
        var command = new Command("kill", "Kill one node with SIGKILL to simulate a crash.") { index, directory };
        command.Does((parsed, cancellation) => WithClusterAsync(
            parsed.GetRequiredValue(directory), true, time, cluster => LocalVerbs.KillAsync(cluster, parsed.GetValue(index), parsed.InvocationConfiguration.Output, cancellation)));
        return command;
    }

    private static Command Restart(TimeProvider time)
    {
        var (directory, index) = (Dir(), Index());
        var command = new Command("restart", "Restart one node and wait until it responds.") { index, directory };
        command.Does((parsed, cancellation) => WithClusterAsync(
            parsed.GetRequiredValue(directory), true, time, cluster => LocalVerbs.RestartAsync(cluster, parsed.GetValue(index), parsed.InvocationConfiguration.Output, cancellation)));
        return command;
    }

    private static Option<string> Dir() =>
        new("--dir") { Description = "The cluster's directory.", HelpName = "DIR", Required = true };

    private static Argument<int> Index() => new("i") { Description = "The node's number, from 1." };

    private static async Task<CliFailure?> WithClusterAsync(string path, bool exclusive, TimeProvider time, Func<LocalCluster, Task<CliFailure?>> work)
    {
        var (found, failure) = LocalDirectory.Read(path);
        if (found is null)
        {
            return failure ?? CliFailure.Usage($"there is no local cluster in {Path.GetFullPath(path)}. `trefoil local up --dir {path}` makes one.");
        }

        using var held = exclusive ? LocalDirectory.TryLock(found.Path) : null;
        return exclusive && held is null
            ? LocalDirectory.Busy(found.Path)
            : await work(new LocalCluster(found, attached: false, time));
    }
}
