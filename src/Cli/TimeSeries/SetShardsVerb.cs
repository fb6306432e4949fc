using System.CommandLine;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Cluster.Verbs;
using Trefoil.Cli.Output;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Cli.TimeSeries;

/// <summary>set-shards: changes the state of shards in a cluster that runs Raft.</summary>
internal static class SetShardsVerb
{
    public static Command Build(ClusterOptions options)
    {
        var state = new Argument<string>("state") { Description = "active, readonly or offline." };
        var shards = new Argument<string>("shards") { Description = "Shard numbers, such as 0-3,7." };
        return options.Changing(
            "set-shards", "Set shards ReadOnly, Offline or back to Active. A static cluster takes that from its file.",
            [state, shards], (parsed, session, cancellation) =>
                RunAsync(session, parsed.GetRequiredValue(state), parsed.GetRequiredValue(shards), cancellation));
    }

    private static async Task<CliFailure?> RunAsync(
        ClusterSession session, string name, string list, CancellationToken cancellation)
    {
        if (ShardStates.ParseState(name) is not { } state || ShardStates.ParseShards(list) is not { } shards)
        {
            return CliFailure.Usage($"expected active, readonly or offline, and shards such as 0-3,7, not '{name}' and '{list}'.");
        }

        var (view, failure) = await session.LookWholeAsync(cancellation);
        if (view?.Topology is not { } topology)
        {
            return failure ?? CliFailure.Failed(
                "this cluster is static: set read_only_shards or offline_shards in the cluster file of every node. "
                + "The nodes apply that within a second, without a restart.");
        }

        if (topology.Placement is { ShardCount: var count } && shards.Max() >= count)
        {
            return CliFailure.Usage($"there is no shard {shards.Max()}: they go from 0 to {count - 1}.");
        }

        var wanted = ShardStates.Of(topology).With(shards, state);
        if (!session.DryRun)
        {
            var value = $"{ShardStates.Change}{state}:{list.Replace(" ", "", StringComparison.Ordinal)}";
            var setting = ShardStates.Key.Replace('_', '-');
            failure = await session.TellAsync(session.Seed, cancellation, "CONFIG", "SET", setting, value)
                ?? await Watch.UntilAsync(session, Lag, cancellation);
        }

        if (failure is null)
        {
            session.Output.WriteLine(session.IsJson
                ? JsonText.Object(json =>
                {
                    json.WriteBoolean("dry_run", session.DryRun);
                    json.WriteString("shard_states", $"{wanted}");
                })
                : $"{(session.DryRun ? "would set" : "done: set")} {Numbers.Runs(shards.Distinct().Order())} to {state}");
        }

        return failure;

        // Another call may have changed these shards since, so compare with the node that received the change.
        string? Lag(ClusterView seen)
        {
            var told = seen.Reports.FirstOrDefault(report => report.Asked == session.Seed)?.ShardStates ?? wanted;
            return seen.Reports.Where(report => shards.Exists(shard => report.ShardStates[shard] != told[shard]))
                .Select(behind => $"{behind.Asked} has not applied the change yet").FirstOrDefault();
        }
    }
}
