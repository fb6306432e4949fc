using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Cli.TimeSeries;

/// <summary>shards: shows one node's view of the shards' owners and states.</summary>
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

        var map = ShardRouter.Of(topology, NodeId.None)
            ?? (await ModelLook.FileAsync(session.Calls, session.Seed, cancellation) is { } file ? ShardRouter.Of(file) : null);
        if (map is null)
        {
            return CliFailure.Failed($"{session.Seed} has no time-series shards: time series are not in use yet.");
        }

        session.Output.Write(session.IsJson ? Json(map) + "\n" : $"{ShardMapText.Of(map.Placement.Strategy)}, {map.Mode}\n\n{ShardMapText.Of(map, isRunning: true)}");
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
        json.Objects("nodes", map.Nodes.OrderBy(node => node.Name, StringComparer.Ordinal), node =>
        {
            json.WriteString("name", node.Name);
            ClusterJson.Tags(json, node.Tags);
        });
    });
}
