using Trefoil.Cli.Cluster;
using Trefoil.Cli.Cluster.Calls;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Cli.TimeSeries;

/// <summary>shards: the map that the members of a cluster have agreed on, as one of them shows it.</summary>
internal static class ShardsVerb
{
    public static async Task<CliFailure?> RunAsync(ClusterSession session, CancellationToken cancellation)
    {
        string[] question = ["TREFOIL.TOPOLOGY", "0"];
        var reply = await session.Calls.LookAsync(session.Seed, cancellation, question);
        if (NodeCalls.FailureOf(reply, session.Seed, question) is { } failure)
        {
            return failure;
        }

        if (!Topology.TryDecode(reply.Bytes.GetValueOrDefault().Span, out var topology))
        {
            return CliFailure.Failed($"{session.Seed} answered with a topology that this version cannot read: it runs a newer one.");
        }

        if (ShardRouter.Of(topology, NodeId.None) is not { } map)
        {
            return CliFailure.Failed($"{session.Seed} has no time-series shards: it uses a cluster file (see `trefoil ts config check`), or time series are not in use yet.");
        }

        await session.Output.WriteAsync(session.IsJson ? Json(map) + "\n" : $"{ShardMapText.Of(map.Placement.Strategy)}, {map.Mode}\n\n{ShardMapText.Of(map, isRunning: true)}");
        return null;
    }

    private static string Json(ShardRouter map) => JsonText.Object(json =>
    {
        json.WriteString("strategy", ShardMapText.Of(map.Placement.Strategy));
        json.WriteString("replication_mode", map.Mode.ToString().ToLowerInvariant());
        json.Objects("shards", map.Shards, shard =>
        {
            json.WriteNumber("shard", shard.Id);
            json.WriteString("state", shard.State.ToString().ToLowerInvariant());
            json.Strings("owners", shard.Owners.Select(node => map.Find(node)!.Name));
            json.Strings("joining", shard.Joining.Select(node => map.Find(node)!.Name));
        });
    });
}
