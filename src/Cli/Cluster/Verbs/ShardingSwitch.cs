using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Sharding;

namespace Trefoil.Cli.Cluster.Verbs;

/// <summary>The part of <c>manage --sharded</c> that ends standalone mode.</summary>
internal static class ShardingSwitch
{
    public const string Notice =
        "This ends standalone mode for good: clients must then use Redis Cluster mode or a gateway, there is only "
        + "database 0, and the keys of a command, transaction or script must share a hash slot.\n";

    public const string NoWayBack =
        "Clients keep seeing a Redis Cluster. For standalone mode, restore a backup into a new cluster.\n";

    /// <summary>Refuses something that needs a second shard.</summary>
    public static CliFailure OneShard(string what) => CliFailure.Failed(
        $"a standalone cluster keeps all keys in one shard, so {what} cannot move slots. "
        + "`trefoil cluster manage --sharded` ends that mode. Nothing was changed.");

    /// <summary>Predicts the primary's refusal. Checking first avoids disturbing clients of other databases.</summary>
    public static CliFailure? Obstacle(ClusterView view) =>
        view.Primaries.FirstOrDefault(primary => primary.SlotCount > 0)?.Report?.OtherDatabases is [_, ..] used
            ? CliFailure.Failed($"{StandaloneRules.InUse(used)}. Nothing was changed.")
            : null;

    /// <summary>Begins the switch, or joins a running one, and waits for the primary's answer.</summary>
    public static async Task<CliFailure?> RunAsync(ClusterSession session, CancellationToken cancellation)
    {
        string[] command = ["CONFIG", "SET", PlacementSettings.ShardedKey, "yes"];
        var reply = await session.Calls.InsistAsync(session.Seed, command, cancellation);
        if (reply.Text != StandaloneRules.Unfinished)
        {
            return NodeCalls.FailureOf(reply, session.Seed, command.Take(3));
        }

        var last = Topology.Empty;
        return await Watch.UntilAsync(session, Missing, cancellation)
            ?? (last.ShardingProblem() is { } problem ? CliFailure.Failed($"{problem}.") : null);

        string? Missing(ClusterView seen) =>
            (last = seen.Topology!).ShardingRequest() > 0 ? "the primary has not confirmed the switch" : null;
    }
}
